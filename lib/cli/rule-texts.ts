/* Looks up checks, their rules and their kinds of violation. The manual describes each of them once, so this reads it. */

import { checkoutText } from "../host/runtime/self.ts";
import { builtTexts } from "../scenario/loader/declarations.ts";

export const RULES_PAGE = "reference/expectations";

/** The manual's text about a name. */
export interface RuleText {
  readonly name: string;
  /** The check that this name denotes or belongs to. */
  readonly check: string;
  readonly isCheck: boolean;
  /** The sentences of the name's table row, each prefixed with its column heading. */
  readonly lines: readonly string[];
}

/** The headings of the columns that introduce names. */
const NAMING = /^(Expectation|Rule|Violation|Kinds? of violation)$/;

/** Returns each name with its description. A kind of violation that several checks have appears once for each. */
export function ruleTexts(): readonly RuleText[] {
  const path = `docs/${RULES_PAGE}.md`;
  // A checkout may have no build, or an old one.
  return ruleTextsIn(checkoutText(path) ?? builtTexts("manual.br", "the pages of the manual").get(path) ?? "");
}

export function ruleTextsIn(page: string): readonly RuleText[] {
  const texts: RuleText[] = [];
  let section = "";
  let headings: readonly string[] | null = null;
  for (const line of page.split("\n")) {
    if (line.startsWith("## ")) section = line.slice(3);
    if (!line.startsWith("|")) headings = null;
    else if (headings) texts.push(...textsOfRow(cellsOf(line), headings, section));
    else headings = cellsOf(line);
  }
  return texts;
}

function cellsOf(row: string): readonly string[] {
  const withoutLinks = row.replaceAll(/\[([^\]]*)\]\([^)]*\)/g, "$1");
  return withoutLinks
    .split("|")
    .slice(1, -1)
    .map((cell) => cell.trim());
}

function textsOfRow(cells: readonly string[], headings: readonly string[], section: string): readonly RuleText[] {
  const columns = headings.map((heading, i) => ({
    heading,
    text: (cells[i] ?? "").replaceAll("`", ""),
    cell: cells[i] ?? "",
  }));
  const owner = columns.find(({ heading }) => heading === "Check");
  return columns
    .filter(({ heading }) => NAMING.test(heading))
    .flatMap((column) =>
      [...column.cell.matchAll(/`([a-z][a-z\d -]*)`/g)].map(([, name = ""]) => ({
        name,
        check: column.heading === "Expectation" ? name : (owner?.text ?? section),
        isCheck: column.heading === "Expectation",
        lines: columns
          .filter((other) => other !== column && other !== owner && other.text !== "")
          .map(({ heading, text }) => `${heading}: ${text}`),
      })),
    );
}
