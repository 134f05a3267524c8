import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { formatDuration } from "../core/duration.ts";
import { marginText, tight } from "../diagnosis/margin.ts";
import { quoteWord } from "../host/programs/command-words.ts";
import type { Figure, Outcome, Verdict } from "../model/verdict.ts";
import { nodesText } from "../plan/check-program.ts";
import { fittedTexts } from "../plan/fit.ts";
import type { RunReport } from "../run/run-report.ts";
import { messageLines } from "./error-text.ts";
import { marginsIn } from "./explanation.ts";
import { printable } from "./printable.ts";
import { PAGE_FILE, type RunHeader } from "./reporter.ts";
import { paintFor, type Screen, wrap } from "./screen.ts";

const MARKS = { passed: "+", failed: "x", inconclusive: "?" } as const satisfies Record<Outcome, string>;
const STYLES = {
  passed: "green",
  failed: "red",
  inconclusive: "yellow",
  error: "red",
  interrupted: "yellow",
} as const satisfies Record<Verdict, string>;

/** Maximum number of findings shown for each expectation; the rest are in run.json. */
const FINDINGS_SHOWN = 5;

/**
 * Renders the final summary: the verdict, each expectation with its figures, the errors, and where to find out more.
 */
export function verdictBlock(written: RunReport, { folder, command }: RunHeader, screen: Screen): string {
  const report = { ...printable(written), errors: written.errors };
  const paint = paintFor(screen);
  const columns = screen.columns();
  const lines: string[] = [];
  const took = formatDuration(Math.round((Date.parse(report.endedAt) - Date.parse(report.startedAt)) / 100) * 100);
  lines.push("", paint(["bold", STYLES[report.verdict]], `${report.verdict.toUpperCase()}  ${report.name}, ${took}`));
  lines.push(wrap(report.why, columns, "  "), "");

  lines.push(...judgementLines(report.expectations, screen));
  if (report.expectations.length > 0) lines.push("");

  for (const { code, message, hint, stage } of report.errors) {
    const [first = "", ...quoted] = messageLines({ code, message });
    lines.push(wrap(paint("red", `error ${code} in ${stage}: ${first}`), columns, "  "));
    lines.push(...quoted.map((line) => `      ${line}`));
    if (hint !== null) lines.push(wrap(printable(hint), columns, "    "));
  }
  if (report.errors.length > 0) lines.push("");

  const { created, removed } = report.inventory;
  lines.push(`  tested      ${nodesText(report.nodeKind, report.nodeProgram)}`);
  for (const change of fittedTexts(report.fitted)) {
    lines.push(`  fitted      ${wrap(change, columns, " ".repeat(14)).trimStart()}`);
  }
  lines.push(`  resources   ${created} created, ${removed} removed`);
  if (report.kept) lines.push(`  kept        the nodes are up; take them down with: nomos-run down ${report.runId}`);
  lines.push(`  evidence    ${printable(folder)}`);
  const page = join(folder, PAGE_FILE);
  if (existsSync(page)) lines.push(`  report      ${printable(page)}`);
  const near = report.expectations.flatMap((judged) =>
    judged.outcome === "passed"
      ? tight(marginsIn(judged)).map((margin) => `${judged.expectation}: ${marginText(margin)}`)
      : [],
  );
  lines.push(...near.map((text) => `  near limit  ${text}`));
  if (report.verdict !== "passed" || near.length > 0) {
    const run = quoteWord(basename(printable(folder)));
    lines.push(`  look closer nomos-run why ${run} [ID]; nomos-run logs ${run} [NODE]`);
  }
  lines.push(`  again       ${printable(command) ?? `--seed ${quoteWord(report.seed)}`}`, "");
  return lines.join("\n");
}

/**
 * Renders each expectation's result with its figures and limits. Those that did not pass also get their first findings.
 */
export function judgementLines(judged: RunReport["expectations"], screen: Screen): string[] {
  const expectations = printable(judged);
  const paint = paintFor(screen);
  const columns = screen.columns();
  const lines: string[] = [];
  const width = Math.max(0, ...expectations.map(({ expectation }) => expectation.length));
  for (const { expectation, outcome, summary, figures, limits, findings } of expectations) {
    const mark = paint(STYLES[outcome], `${MARKS[outcome]} ${expectation.padEnd(width)}`);
    lines.push(`  ${mark}  ${wrap(summary, columns, " ".repeat(width + 6)).trimStart()}`);
    const detail = [figuresText("", figures), figuresText("limits ", limits)].filter((text) => text !== "").join("; ");
    if (detail !== "") lines.push(paint("dim", wrap(detail, columns, "      ")));
    if (outcome === "passed") continue;
    for (const finding of findings.slice(0, FINDINGS_SHOWN)) lines.push(wrap(`- ${finding}`, columns, "      "));
    if (findings.length > FINDINGS_SHOWN) lines.push(`      ... ${findings.length - FINDINGS_SHOWN} more in run.json`);
  }
  return lines;
}

function figuresText(prefix: string, figures: Readonly<Record<string, Figure>>): string {
  const entries = Object.entries(figures);
  if (entries.length === 0) return "";
  return prefix + entries.map(([name, value]) => `${name} ${figureText(value)}`).join(", ");
}

function figureText(value: Figure): string {
  if (value === null) return "none";
  if (typeof value !== "number" || Number.isInteger(value)) return String(value);
  return Math.abs(value) >= 0.001 ? String(Number(value.toFixed(3))) : value.toExponential(1);
}
