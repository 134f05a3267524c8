/** Writes a finding as Markdown that can be pasted into an issue tracker. */

import { digestOf } from "../core/canonical-json.ts";
import { counted } from "../evidence/text.ts";
import { hasTrait } from "../expectations/built-in.ts";
import { bugOf, type Failure, identityOf } from "./failure.ts";
import type { Rate } from "./shrink.ts";

export interface FindingFacts {
  readonly failure: Failure;
  /** The nodes' kind, program and version. */
  readonly build: string;
  readonly size: string;
  readonly source: string;
  readonly file: string;
  readonly command: string;
  /** Null until the scenario is shrunk. */
  readonly rates: { readonly own: Rate; readonly overSeeds: Rate } | null;
  readonly folder: string | null;
  /** The folder of the snapshot from which the scenario starts. */
  readonly snapshot?: string | undefined;
  readonly logLines: readonly string[];
}

const PRIVATE = `> **This belongs in a private report.** A stranger may be able to use this fault to stop nodes or to make money. Send it
> to the node's team privately, and not to a public tracker, unless you are sure that nobody can.`;

export function findingPage(facts: FindingFacts): string {
  const { failure, build, size, source, file, command, rates, folder, snapshot, logLines } = facts;
  const isLocal = hasTrait("findsLocalHarm")({ kind: failure.expectation });
  const { node, began } = failure.trace ?? {};
  const parts = [
    `# ${code(bugOf(failure))}`,
    ...(isLocal ? [] : [PRIVATE]),
    [
      `- Build: ${code(build)}`,
      `- Check that failed: ${code(identityOf(failure))}`,
      `- Rate: ${rateText(rates)}`,
      ...(folder === null ? [] : [`- Run folder: ${code(folder)}`]),
    ].join("\n"),
    "## Symptom",
    block([failure.summary, ...(failure.trace?.details ?? [])].join("\n"), "text"),
    ...(began === undefined ? [] : [`Times count from the start of the run, at ${code(began)}.`]),
    "## To repeat it",
    `Save this scenario as ${code(file)}. It has ${code(size)}.`,
    ...(snapshot === undefined ? [] : [`It starts from the snapshot in ${code(snapshot)}, so attach that folder.`]),
    block(source, "ts"),
    block(command, "sh"),
    `## Log lines${node === undefined ? "" : ` of ${code(node)}`}`,
    logLines.length === 0
      ? "No unusual warning or error was logged near that time."
      : block(logLines.join("\n"), "text"),
  ];
  const text = `${parts.join("\n\n")}\n\n`;
  return text + sealOf(text);
}

function rateText(rates: FindingFacts["rates"]): string {
  if (!rates || rates.own.runs === 0) return "not measured yet";
  const text = ({ failed, runs }: Rate) => `${failed} of ${counted(runs, "run")}`;
  const others = rates.overSeeds.runs === 0 ? "" : `, and in ${text(rates.overSeeds)} with other seeds`;
  return `fails in ${text(rates.own)} with its seed${others}`;
}

function sealOf(text: string): string {
  const digest = digestOf(text).slice(-16);
  return `<!-- nomos-run updates this page until you edit it: ${digest} -->\n`;
}

/** Returns true if a page is exactly as a search wrote it. */
export function isUnedited(page: string): boolean {
  const text = page.slice(0, -sealOf("").length);
  return page === text + sealOf(text);
}

/** A node's words must stay text, whatever backticks they have. */
function fenceFor(text: string, least: number): string {
  return "`".repeat((text.match(/`+/g) ?? []).reduce((most, { length }) => Math.max(most, length + 1), least));
}

function code(text: string): string {
  const fence = fenceFor(text, 1);
  const pad = fence.length > 1 ? " " : "";
  return fence + pad + text.replace(/[\p{Cc}\u2028\u2029]+/gu, " ") + pad + fence;
}

function block(text: string, language: string): string {
  const fence = fenceFor(text, 3);
  return `${fence}${language}\n${text.replace(/[^\P{Cc}\n\t]/gu, " ").trimEnd()}\n${fence}`;
}
