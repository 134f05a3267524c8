/** Finds the sections of the manual that answer a question. */

import MiniSearch, { type SearchResult } from "minisearch";
import { SYNONYMS, WEAK_TERMS, weightOfPage } from "./question-words.ts";
import { isName, SHORTEST_INEXACT, termsOf } from "./terms.ts";

export interface Section {
  /** The path of the section's page. */
  readonly page: string;
  readonly anchor: string;
  /** The title of the page, followed by the section's own heading unless the section begins the page. */
  readonly headings: readonly string[];
  /** 1 for the title of a page, 2 for `##`, and so on. */
  readonly level: number;
  /** The section's lines, from its heading up to the next heading of any level. */
  readonly lines: readonly string[];
}

/** Leaves out the lines that mark generated text. A browser hides them, but a terminal would show them. */
export const withoutComments = (text: string) => text.replace(/^<!--.*-->\n/gm, "").trimStart();

/** Splits a page at its headings, and gives them the anchors that GitHub does. */
export function sectionsOf(page: string, text: string): Section[] {
  const sections: (Section & { lines: string[] })[] = [];
  const uses = new Map<string, number>();
  let isCode = false;
  for (const line of withoutComments(text).split("\n")) {
    if (line.startsWith("```")) isCode = !isCode;
    const [, marks, heading] = (!isCode && /^(#+) (.*)$/.exec(line)) || [];
    if (marks && heading) {
      const slug = heading
        .toLowerCase()
        .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
        .replaceAll(" ", "-");
      const earlier = uses.get(slug) ?? 0;
      uses.set(slug, earlier + 1);
      const headings = [...(sections[0]?.headings ?? []), heading];
      sections.push({
        page,
        anchor: earlier > 0 ? `${slug}-${earlier}` : slug,
        headings,
        level: marks.length,
        lines: [],
      });
    }
    sections.at(-1)?.lines.push(line);
  }
  return sections;
}

/** Returns a file's name for `docs`. Accepts a path as a link has it, which is relative to some page. */
export function shortName(path: string): string {
  return path.replace(/^(\.\.?\/)+(?=.)/, "").replace(/^docs\/|\.(md|scenario\.ts)$/g, "");
}

/** Returns the argument with which `docs` prints a section. */
export const addressOf = ({ page, anchor, level }: Section) => `${shortName(page)}${level > 1 ? `#${anchor}` : ""}`;

/** Returns a section with its subsections, or undefined if the page has no such anchor. */
export function sectionText(sections: readonly Section[], anchor: string): string | undefined {
  const [first, ...later] = sections.slice(sections.findIndex((one) => one.anchor === anchor));
  if (first?.anchor !== anchor) return undefined;
  const end = later.findIndex(({ level }) => level <= first.level);
  const lines = [first, ...later.slice(0, end < 0 ? undefined : end)].flatMap((section) => section.lines);
  return `${lines.join("\n").trimEnd()}\n`;
}

/** Leaves out the targets of links, whose paths would count as words. */
const withoutLinks = (text: string) => text.replace(/!?\[([^[\]]*)\]\([^)]*\)/g, "$1");

export interface Hit extends Section {
  /** The line that has most of the question's words; empty if the section is only a heading. */
  readonly excerpt: string;
}

/** An exact match of a name from the question weighs this many times as much as an ordinary word. */
const NAME_WEIGHT = 3;

function weightOfTerm(term: string): number {
  if (WEAK_TERMS.has(term)) return 0.25;
  return isName(term) ? NAME_WEIGHT : 1;
}

/** Returns the best sections first. */
export function searchSections(sections: readonly Section[], question: string, most: number): Hit[] {
  const index = new MiniSearch({
    fields: ["heading", "title", "text"],
    tokenize: termsOf,
    processTerm: (term) => term,
  });
  const documents = sections.map(({ page, headings, lines }, id) => {
    const text = withoutLinks(lines.join("\n"));
    // A plain word, such as a command, also counts as a name in sections that format it as code.
    const isCode = text.includes(`\`${question}\``) || text.includes(`\`${question} `);
    const weight = weightOfPage(page) * (isCode ? NAME_WEIGHT : 1);
    return { id, title: headings[0], heading: headings.at(-1), text, weight };
  });
  index.addAll(documents);
  const asked = [...new Set(termsOf(question).flatMap((term) => [term, SYNONYMS.get(term) ?? []].flat()))];
  const results = index.search(question, {
    tokenize: () => asked,
    // People shorten words, as in "config" and "reorg".
    prefix: (term) => term.length >= SHORTEST_INEXACT && !isName(term),
    weights: { prefix: 0.8, fuzzy: 0 },
    boost: { heading: 2 },
    boostDocument: (id: number) => documents[id]?.weight ?? 1,
    boostTerm: weightOfTerm,
  });
  // If the question is one name, the sections with that name come before those that have only its parts.
  const isExact = ({ terms }: SearchResult) => Number(isName(question) && terms.includes(question.toLowerCase()));
  return results
    .sort((a, b) => isExact(b) - isExact(a))
    .slice(0, most)
    .flatMap(({ id, terms }) => {
      const section = sections[id];
      return section ? { ...section, excerpt: excerptOf(section, terms) } : [];
    });
}

function excerptOf({ lines }: Section, terms: readonly string[]): string {
  const matchesIn = (line: string) => new Set(termsOf(line).filter((term) => terms.includes(term))).size;
  const texts = lines.slice(1).map((line) => withoutLinks(line).trim());
  const [best = ""] = texts.filter((line) => /^(?!```).*\w/.test(line)).sort((a, b) => matchesIn(b) - matchesIn(a));
  return best;
}

interface Mention extends Hit {
  /** True if the excerpt is the table row that describes the name. */
  readonly isRow: boolean;
}

/**
 * Returns the sections that have exactly this name, each with the line that has it. A plain word counts only as code.
 * Sections with a table row for the name come first, and then the guides.
 */
export function mentionsOf(name: string, sections: readonly Section[]): Mention[] {
  const exact = name.replace(/\W/g, "\\$&");
  const mention = new RegExp(isName(name) ? `(?<![\\w-])${exact}(?![\\w-])` : `\`${exact}\``);
  // The row "`NOMOS_WALLET_ALICE`, ..." describes the variable of every wallet.
  const family = /^NOMOS_[A-Z]+_/.exec(name)?.[0] ?? exact;
  const row = new RegExp(`^\\| \`(${exact}\`|${family}\\w+\`, \\.{3})`);
  const rank = ({ page, isRow }: Mention) => weightOfPage(page) + Number(isRow);
  return sections
    .flatMap((section) => {
      const lines = withoutLinks(section.lines.join("\n")).split("\n");
      const excerpt = lines.find((line) => row.test(line)) ?? lines.find((line) => mention.test(line));
      return excerpt === undefined ? [] : { ...section, excerpt, isRow: row.test(excerpt) };
    })
    .sort((a, b) => rank(b) - rank(a));
}
