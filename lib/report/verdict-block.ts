import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { BUILT_IN_EXPECTATIONS } from "../expectations/built-in.ts";
import { versionTexts } from "../expectations/diagnosis/versions.ts";
import { quoteWord } from "../host/programs/command-words.ts";
import type { RunEvent } from "../model/events/events.ts";
import { failedStep, stepName } from "../model/evidence/folds/steps.ts";
import { counted, longDuration, names, seconds } from "../model/evidence/text.ts";
import { isSteps } from "../model/steps.ts";
import { fieldLabel, fittedTexts } from "../plan/fit.ts";
import { kindText, nodesText } from "../plan/topology/check-program.ts";
import type { RunReport } from "../runner/record/run-report.ts";
import { countsAs, markedEnd, markedText } from "../scenario/suite/outcome.ts";
import { keptAddresses } from "./kept-addresses.ts";
import { keyMetrics, labelOf } from "./metrics.ts";
import { printable } from "./printable.ts";
import { PAGE_FILE, type RunHeader } from "./reporter.ts";
import {
  ALL,
  failureLines,
  isQuiet,
  metricLines,
  remarkLines,
  rowLines,
  STYLES,
  shortPath,
  type View,
} from "./result-lines.ts";
import { type Results, type Row, resultsOf } from "./results.ts";
import { paintFor, type Screen } from "./screen.ts";
import { clamp, heightOf, shortIds } from "./shorten.ts";

/** The block's maximum height in rows: for a run that passed without remarks or kept nodes, and for any other run. */
const PASSED_ROWS = 20;
const OTHER_ROWS = 32;
/** The verdict shrinks so that the run's earlier lines stay on the screen, but never below this many rows. */
const FEWEST_ROWS = 16;

/** One way to lay the block out. */
interface Layout {
  /** About how many lines the details of each failure may fill. */
  readonly room: number;
  /** True if the layout has blank lines between its parts. Otherwise it has them only above the failures. */
  readonly isSpaced: boolean;
  /** How many of the checks that passed or weren't judged get a line of their own. The others share lines. */
  readonly quiet: number;
  /** The number of failures that are explained. */
  readonly most: number;
}

/** The layouts from the most generous to the tightest. The first that fits is used. */
const LAYOUTS: readonly Layout[] = [
  ...[16, 12, 8].map((room) => ({ room, isSpaced: true, quiet: ALL, most: ALL })),
  ...Array.from({ length: PASSED_ROWS }, (_, i) => ({ room: 8, isSpaced: true, quiet: PASSED_ROWS - i, most: ALL })),
  ...[8, 6, 5, 4, 3].map((room) => ({ room, isSpaced: true, quiet: 0, most: ALL })),
  ...[ALL, 4, 3, 2].map((most) => ({ room: 3, isSpaced: false, quiet: 0, most })),
  ...[3, 2, 1].map((room) => ({ room, isSpaced: false, quiet: 0, most: 1 })),
];
const WHOLE: Layout = { room: ALL, isSpaced: true, quiet: ALL, most: ALL };

/** Returns how a run is shown on a screen. */
export function viewOf(
  { folder, cwd, verbose = false }: Pick<RunHeader, "folder" | "cwd" | "verbose">,
  screen: Screen,
): View {
  const path = shortPath(folder, cwd);
  // Name the run by its id only if it is in the default folder. Elsewhere, commands would need `--out` to find it.
  const run = quoteWord(printable(dirname(path) === join(".nomos-run", "runs") ? basename(path) : path));
  return { paint: paintFor(screen), columns: screen.columns(), verbose, cwd, run };
}

/**
 * Renders the end of a run so that it fits one screen: the failures, the other expectations, the key metrics, the
 * verdict, and the command to type next.
 * @param rowsAbove the rows that the run has printed on this screen so far
 */
export function verdictBlock(
  report: RunReport,
  header: RunHeader,
  events: readonly RunEvent[],
  screen: Screen,
  rowsAbove = 0,
): string {
  const view = viewOf(header, screen);
  const results = resultsOf(report, events);
  const metrics = metricLines(keyMetrics(report, events, header.plan), view);
  const verdict = verdictLines(report, results, events, view);
  const versions = versionTexts(events);
  const addresses = report.kept ? keptAddresses(header.folder, header.plan) : [];
  const isPlain = report.verdict === "passed" && results.remarks.length + addresses.length === 0;
  const rowsLeft = OTHER_ROWS - rowsAbove;
  const mostRows = Math.min(isPlain ? PASSED_ROWS : OTHER_ROWS, rowsLeft >= FEWEST_ROWS ? rowsLeft : ALL);
  let lines: readonly string[] = [];
  // Rendering many long failures takes seconds, so skip the layouts that have more failures than rows.
  const layouts = LAYOUTS.filter(({ most }) => Math.min(most, results.failures.length) <= mostRows);
  for (const layout of view.verbose ? [WHOLE] : layouts) {
    const failures = explanations(results, layout, view);
    const parts = [
      ...failures,
      [...overview(results, layout, view), ...remarkLines(results.remarks, mostRemarks(layout), view)],
      metrics,
      factLines(report, { versions, addresses }, header, layout, view),
      verdict,
    ].filter((part) => part.length > 0);
    const spare = view.verbose ? ALL : mostRows - heightOf(parts.flat(), view.columns);
    // If rows are scarce, drop the blank line above the verdict first, because its colour already sets it off.
    const needed = [...new Set([...parts.slice(0, 1), ...failures])];
    const spaced = [...new Set([...needed, ...parts])].slice(0, Math.max(0, spare));
    lines = parts.flatMap((part) => (spaced.includes(part) ? ["", ...part] : part));
    if (spare >= (layout.isSpaced ? parts.length - 1 : needed.length)) break;
  }
  return `${lines.join("\n")}\n`;
}

/**
 * Lists the checks whose failures aren't explained in detail above. After a failure, all passed checks share one line.
 */
function overview({ rows: all, failures }: Results, layout: Layout, view: View): string[] {
  const { most } = layout;
  const folds = failures.length > 0 && !view.verbose;
  const quiet = folds ? 0 : layout.quiet;
  const explained = new Set(view.verbose ? [] : failures.slice(0, most).map(({ row }) => row));
  const rows = all.filter(({ name }) => !explained.has(name));
  const worstFirst = rows
    .filter((row) => !isQuiet(row) && !(folds && row.outcome === "passed"))
    .toSorted((a, b) => Number(b.outcome === "failed") - Number(a.outcome === "failed"));
  const kept = new Set([
    ...worstFirst.slice(0, 2 * most + 2),
    ...rows
      .filter(isQuiet)
      .toSorted((a, b) => interestOf(b) - interestOf(a))
      .slice(0, quiet),
  ]);
  const shown = quiet === 0 ? [...kept] : rows.filter((row) => kept.has(row));
  const shared = (["failed", "inconclusive", "passed", "not judged"] as const).flatMap((outcome) => {
    const own = rows.filter((row) => row.outcome === outcome && !kept.has(row));
    const text = own.map(({ name }) => name).join(", ");
    const more = own.length < all.filter((row) => row.outcome === outcome).length ? " more" : "";
    const mostLines = most === ALL && !folds ? 3 : 1;
    return own.length === 0 ? [] : { name: `${own.length}${more} ${outcome}`, outcome, text, mostLines };
  });
  return rowLines([...shown, ...shared], view);
}

/**
 * Ranks a check by its interest to the reader. Checks that passed with findings come first, then checks that the
 * scenario asked for. Checks that examined nothing come last.
 */
function interestOf({ outcome, judged }: Row): number {
  const comes = BUILT_IN_EXPECTATIONS.get(judged?.kind ?? "")?.comes ?? "on-request";
  if (judged?.findings.length) return 3;
  return comes === "on-request" || comes === "with-workload" ? 2 : Number(outcome === "passed");
}

function mostRemarks({ room, most }: Layout): number {
  return room > 8 ? ALL : Math.min(room + 4, 2 * most);
}

function explanations({ failures }: Results, { room, most }: Layout, view: View): string[][] {
  const shown = failures.slice(0, most).map((failure) => failureLines(failure, room, view));
  const left = failures.length - shown.length;
  if (left === 0) return shown;
  return [...shown, [view.paint("dim", `  … ${counted(left, "more problem")}: nomos-run why ${view.run}`)]];
}

/** Says what was tested, what is left of the run, and how to repeat it. */
function factLines(
  report: RunReport,
  { versions, addresses }: { readonly versions: readonly string[]; readonly addresses: readonly string[][] },
  { folder, command }: RunHeader,
  { room }: Layout,
  view: View,
): string[] {
  const { paint, columns, verbose, cwd } = view;
  const line = (label: string, text: string) => `  ${paint("dim", label.padEnd(8))}${text}`;
  const fact = (label: string, text: string, most: number) =>
    clamp(printable(text), columns - 10, verbose ? ALL : most).map((part, i) => line(i === 0 ? label : "", part));
  const { created, removed } = report.inventory;
  const inWords = (path: string) =>
    fieldLabel(path)
      .split(".")
      .map((id) => labelOf(id).name)
      .join(".");
  const fitted = fittedTexts(report.fitted, verbose ? fieldLabel : inWords);
  const left = room > 4 ? 0 : fitted.length - 2;
  const changes = left > 0 ? [...fitted.slice(0, 1), `… ${left + 1} more: nomos-run report ${view.run}`] : fitted;
  const tested =
    versions.length > 0
      ? `${kindText(report.nodeKind, report.nodeProgram)}: ${versions.join("; ")}`
      : nodesText(report.nodeKind, report.nodeProgram);
  const page = join(folder, PAGE_FILE);
  const hasPage = existsSync(page);
  const path = (whole: string) => printable(verbose ? whole : shortPath(whole, cwd));
  return [
    ...fact("tested", tested, Math.max(2, versions.length + 1)),
    ...changes.flatMap((text) => fact("fitted", text, room > 4 ? 2 : 1)),
    ...(verbose || (created !== removed && !report.kept)
      ? [line("cleanup", `${counted(created, "resource")} created, ${removed} removed`)]
      : []),
    ...(report.kept ? [line("kept", `the nodes are up; take them down with: nomos-run down ${report.runId}`)] : []),
    ...addressRows(addresses, Math.min(room, verbose ? ALL : 5), columns - 10).map((text) => line("", text)),
    // The report is in the run folder, so one path names both.
    ...(verbose || !hasPage ? [line("folder", path(folder))] : []),
    ...(hasPage ? [line("report", path(page))] : []),
    line("again", printable(command) ?? `--seed ${quoteWord(printable(report.seed))}`),
  ];
}

/** Lays out addresses in as many columns as fit. If they need more than `most` rows, the last says where the rest is. */
function addressRows(addresses: readonly string[][], most: number, columns: number): string[] {
  const texts = printable(addresses).map((pair) => pair.join(" "));
  const width = texts.reduce((widest, { length }) => Math.max(widest, length), 0) + 3;
  const perRow = Math.max(1, Math.floor((columns + 3) / width));
  const shown = texts.length > most * perRow ? texts.slice(0, Math.max(1, most - 1) * perRow) : texts;
  const rows = [...Map.groupBy(shown, (_, i) => Math.floor(i / perRow)).values()];
  return [
    ...rows.map((row) => row.reduce((line, text, i) => line.padEnd(i * width) + text, "")),
    ...(shown.length < texts.length ? [`… ${texts.length - shown.length} more in the run folder's binding.json`] : []),
  ];
}

function verdictLines(report: RunReport, results: Results, events: readonly RunEvent[], view: View): string[] {
  const { paint, columns, verbose, run } = view;
  const { verdict, name, errors } = report;
  const realMs = Date.parse(report.endedAt) - Date.parse(report.startedAt);
  const took =
    report.fastClockMs === undefined
      ? seconds(realMs)
      : `${longDuration(report.fastClockMs)} in ${longDuration(realMs)} on the fast clock`;
  const reason = printable(reasonOf(report, results, events));
  // An unexpected pass fails the command, so it must not look green.
  const isUnexpected = markedEnd(report)?.state === "passed unexpectedly";
  const word = isUnexpected ? "PASSED UNEXPECTEDLY" : verdict.toUpperCase();
  const style = STYLES[isUnexpected ? "failed" : verdict];
  const indent = " ".repeat(word.length + 2);
  const text = `${printable(name)}, ${took}: ${verbose ? reason : shortIds(reason)}`;
  const [first, ...more] = clamp(text, columns - indent.length, verbose ? ALL : 3);
  const [error] = errors;
  const next =
    verdict === "passed"
      ? `report ${run} --open`
      : verdict === "error" && error
        ? `explain ${printable(error.code)}`
        : `why ${run}`;
  return [
    paint(["bold", style], `${word}  ${first}`),
    ...more.map((line) => indent + paint(style, line)),
    ...markedLines(report, view),
    `  ${paint("dim", "next    ")}${paint("bold", `nomos-run ${next}`)}`,
  ];
}

/** Says how a run counts if its test was expected to fail, or if it is repeated. */
function markedLines(report: RunReport, { paint, columns }: View): string[] {
  const marked = markedEnd(report);
  if (!marked && !report.expectedFailure) return [];
  const text = marked
    ? markedText(marked)
    : `this is not the failure that the test expects: ${report.expectedFailure?.reason}`;
  const style = STYLES[countsAs({ ...report, marked })];
  return clamp(printable(text), columns - 10, 3).map(
    (line, i) => `  ${paint("dim", (i === 0 ? "counts" : "").padEnd(8))}${paint(style, line)}`,
  );
}

/** Names what decided the verdict. Its details are already on the screen. */
function reasonOf({ verdict, why, errors }: RunReport, { rows }: Results, events: readonly RunEvent[]): string {
  const [error] = errors;
  const step = failedStep(events);
  const deciding = rows
    .filter(({ outcome }) => outcome === verdict)
    .map(({ name, judged }) => (step && judged && isSteps(judged) ? stepName(step) : name));
  const givenUp = events.flatMap((event) => (event.type === "warning" && event.gaveUp ? [event.text] : []));
  if (verdict === "error" && error) return [`${error.code} in ${error.stage}`, ...givenUp].join("; ");
  if (verdict === "passed" || deciding.length === 0) return why;
  const who = deciding.length > 3 ? `${deciding[0]} and ${deciding.length - 1} more` : names(deciding);
  return [`${who} ${verdict === "failed" ? "failed" : "could not be decided"}`, ...givenUp].join("; ");
}
