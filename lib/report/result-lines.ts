import { isAbsolute, relative, sep } from "node:path";
import { counted } from "../model/evidence/text.ts";
import type { Standing } from "../model/standing.ts";
import type { Metric, Verdict } from "../model/verdict.ts";
import { codeFrame } from "./code-frame.ts";
import type { KeyMetric } from "./metrics.ts";
import { printable, printableOutput } from "./printable.ts";
import type { Remark } from "./remarks.ts";
import type { Failure, Row } from "./results.ts";
import { fit, type Paint, widthOf } from "./screen.ts";
import { clamp, firstClauses, shortIds } from "./shorten.ts";

const MARKS = { passed: "+", failed: "x", inconclusive: "?", "not judged": "-" } as const satisfies Record<
  Standing,
  string
>;
export const STYLES = {
  passed: "green",
  failed: "red",
  inconclusive: "yellow",
  error: "red",
  interrupted: "yellow",
  "not judged": "dim",
} as const satisfies Record<Verdict | Standing, string>;

/** The settings for showing the results of one run. */
export interface View {
  readonly paint: Paint;
  readonly columns: number;
  /** True if nothing is cut, and raw metrics are shown. */
  readonly verbose: boolean;
  readonly cwd: string | undefined;
  /** The argument that identifies the run in commands. */
  readonly run: string;
}

export const ALL = Number.POSITIVE_INFINITY;
const MOST_FINDINGS = 3;

/** Returns a path relative to the working folder, if it is within it. */
export function shortPath(path: string, cwd: string | undefined): string {
  const within = cwd === undefined ? path : relative(cwd, path);
  return within === "" || within.split(sep)[0] === ".." || isAbsolute(within) ? path : within;
}

function prose(text: string, { verbose }: View): string {
  return printable(verbose ? text : shortIds(text));
}

/** A row that names several checks, on up to this many lines. */
export interface SharedRow extends Row {
  readonly mostLines: number;
}

/** Renders one line for each row. With `verbose`, the whole summary and the raw metrics follow. */
export function rowLines(rows: readonly (Row | SharedRow)[], view: View): string[] {
  const { paint, columns, verbose } = view;
  const nameOf = ({ name }: Row) => (verbose ? printable(name) : fit(printable(name), Math.floor(columns / 3)));
  const width = Math.max(0, ...rows.map((row) => widthOf(nameOf(row))));
  const room = columns - width - 6;
  return rows.flatMap((row) => {
    const { outcome, judged, isNear } = row;
    const mark = paint(STYLES[outcome], `${MARKS[outcome]} ${nameOf(row).padEnd(width)}`);
    const painted = (text: string) => (isNear ? paint("yellow", text) : isQuiet(row) ? paint("dim", text) : text);
    if ("mostLines" in row) {
      const lines = clamp(prose(row.text, view), room, row.mostLines).map(painted);
      return lines.map((line, i) => (i === 0 ? `  ${mark}  ` : " ".repeat(width + 6)) + line);
    }
    const prefix = outcome === "not judged" ? "not judged: " : "";
    if (!verbose) return `  ${mark}  ${painted(firstClauses(prefix + prose(row.text, view), room))}`;
    const [first, ...more] = clamp(prefix + printable(judged?.summary ?? row.text), room, ALL);
    const raw = [rawText("", judged?.figures), rawText("limits ", judged?.limits)].flat().join("; ");
    return [
      `  ${mark}  ${first}`,
      ...more.map((line) => " ".repeat(width + 6) + line),
      ...(raw === "" ? [] : clamp(printable(raw), columns - 6, ALL)).map((line) => paint("dim", `      ${line}`)),
    ];
  });
}

/** Returns true if a row needs no attention, so that it may share a line with others. */
export function isQuiet({ outcome, isNear }: Row): boolean {
  return (outcome === "passed" && !isNear) || outcome === "not judged";
}

/** Renders one line for each remark. If there are more than `most`, the last line counts the rest. */
export function remarkLines(remarks: readonly Remark[], most: number, view: View): string[] {
  const { paint, columns, verbose, run } = view;
  const shown = remarks.length > most ? remarks.slice(0, most - 1) : remarks;
  const lines = shown.flatMap(({ kind, expectation, text }) =>
    clamp(prose(kind === "known" ? text : `${expectation}: ${text}`, view), columns - 10, verbose ? ALL : 1).map(
      (line, i) => `  ${paint("yellow", (i === 0 ? kind : "").padEnd(8))}${line}`,
    ),
  );
  const left = Map.groupBy(remarks.slice(shown.length), ({ kind }) => (kind === "known" ? "known bug" : kind));
  const counts = [...left].map(([noun, { length }]) => counted(length, `more ${noun}`)).join(", ");
  return counts === "" ? lines : [...lines, paint("yellow", `  … ${counts}: nomos-run recheck ${run}`)];
}

function rawText(prefix: string, metrics: Readonly<Record<string, Metric>> = {}): string[] {
  const entries = Object.entries(metrics).map(([name, value]) => `${name} ${rawValue(value)}`);
  return entries.length === 0 ? [] : [prefix + entries.join(", ")];
}

function rawValue(value: Metric): string {
  if (value === null) return "none";
  if (typeof value !== "number" || Number.isInteger(value)) return String(value);
  return Math.abs(value) >= 0.001 ? String(Number(value.toFixed(3))) : value.toExponential(1);
}

/** Renders the key metrics as a table: names above, values below. A narrow screen gets several such pairs. */
export function metricLines(metrics: readonly KeyMetric[], { paint, columns }: View): string[] {
  const pairs: { names: string; values: string }[] = [];
  for (const { name, text } of metrics) {
    const last = pairs.at(-1);
    const start = Math.max(last?.names.length ?? 0, last?.values.length ?? 0) + 3;
    if (last && start + Math.max(name.length, text.length) <= columns - 2) {
      last.names = last.names.padEnd(start) + name;
      last.values = last.values.padEnd(start) + text;
    } else pairs.push({ names: name, values: text });
  }
  return pairs.flatMap(({ names, values }) => [`  ${paint("dim", names)}`, `  ${paint("bold", values)}`]);
}

/**
 * Renders a failure. What is left out is counted, with the command that shows it.
 * @param room about how many lines its findings or its diff may fill
 */
export function failureLines(failure: Failure, room: number, view: View): string[] {
  const { paint, columns } = view;
  const { outcome, title, facts = [], hint } = failure;
  const mark = MARKS[outcome === "error" ? "failed" : outcome];
  const most = room === ALL ? ALL : room > 2 ? 3 : 2;
  // Don't shorten the hashes in an error, because they may be checksums that the reader has to compare.
  const head = clamp(outcome === "error" ? printable(title) : prose(title, view), columns - 4, most);
  const factLines = facts.flatMap(([label, text]) =>
    clamp(prose(text, view), columns - 15, most).map((line, i) => paint("dim", (i > 0 ? "" : label).padEnd(11)) + line),
  );
  const body = [
    ...factLines,
    ...quotedLines(failure, room, view),
    ...findingLines(failure, room, view),
    ...frameLines(failure, room, view),
    ...(hint ? clamp(printable(hint), columns - 4, most + 1) : []),
  ];
  const isCut = [...head, ...factLines].some((line) => line.includes("…"));
  const rest =
    isCut && !body.some((line) => line.includes(view.run)) ? [restLine("the whole text", failure, view)] : [];
  return [
    ...head.map((line, i) => `  ${paint(["bold", STYLES[outcome]], `${i === 0 ? mark : " "} ${line}`)}`),
    ...[...body, ...rest].map((line) => `    ${line}`),
  ];
}

/** Says which command shows the omitted lines: `recheck` for diffs and source code, and `why` for everything else. */
function restLine(what: string, { source, quoted = [], outcome }: Failure, { paint, run }: View): string {
  const hasCode = outcome !== "error" && (source !== undefined || quoted.length > 0);
  return paint("dim", `… ${what}: nomos-run ${hasCode ? `recheck ${run} --verbose` : `why ${run}`}`);
}

function quotedLines(failure: Failure, room: number, view: View): string[] {
  const { quoted = [], outcome } = failure;
  // The indent sets a quoted log apart from the hint below it.
  const all = quoted.map((line) => (outcome === "error" ? "  " : "") + printableOutput(line));
  const isChange = (line: string) => outcome !== "error" && /^[+-] /.test(line);
  // Choose the most useful lines: the last ones of a log, or the changed ones of a diff.
  const ranked = [...all.entries()].toSorted(([i, a], [k, b]) =>
    outcome === "error" ? k - i : Number(isChange(b)) - Number(isChange(a)),
  );
  const kept = new Set(ranked.slice(0, all.length <= room + 1 ? ALL : room).map(([i]) => i));
  const lines = all.filter((_, i) => kept.has(i)).map((line) => (view.verbose ? line : fit(line, view.columns - 4)));
  const left = all.length - kept.size;
  const isCut = left > 0 || lines.some((line) => !all.includes(line));
  return [
    ...lines.map((line) => (isChange(line) ? view.paint(line.startsWith("+") ? "green" : "red", line) : line)),
    ...(isCut ? [restLine(left > 0 ? counted(left, "more line") : "the whole lines", failure, view)] : []),
  ];
}

function findingLines(failure: Failure, room: number, view: View): string[] {
  const { causes = [], findings: details = [] } = failure;
  const findings = view.verbose ? [...causes, ...details] : causes.length > 0 ? causes : details;
  const shown: string[][] = [];
  for (const finding of findings.slice(0, room === ALL ? ALL : MOST_FINDINGS)) {
    const lines = clamp(prose(finding, view), view.columns - 6, room === ALL ? ALL : Math.min(4, room));
    if (shown.length > 0 && shown.flat().length + lines.length > room) break;
    shown.push(lines.map((line, i) => `${i === 0 ? "-" : " "} ${line}`));
  }
  const left = findings.length - shown.length;
  if (left > 0) return [...shown.flat(), restLine(`${left} more`, failure, view)];
  const isCut = shown.some((lines) => lines.at(-1)?.endsWith("…"));
  return [...shown.flat(), ...(isCut ? [restLine("the whole text", failure, view)] : [])];
}

function frameLines({ source }: Failure, room: number, { paint, columns, cwd }: View): string[] {
  if (!source) return [];
  const place = printable(`${shortPath(source.file, cwd)}:${source.line}:${source.column}`);
  const around = room >= 12 ? 2 : room >= 5 ? 1 : 0;
  return [paint("cyan", `at ${place}`), ...codeFrame(source, around, columns - 4, paint)];
}
