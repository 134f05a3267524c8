import { basename } from "node:path";
import { counted } from "../model/evidence/text.ts";
import { VERDICTS_WORST_FIRST, type Verdict } from "../model/verdict.ts";
import { nodesText } from "../plan/topology/check-program.ts";
import type { RunReport } from "../runner/record/run-report.ts";
import { markedEnd, type State, stateOf } from "../scenario/suite/outcome.ts";
import { type CommandResult, countRuns, type Ended, fieldsText, verdictOfRuns } from "./command-result.ts";
import { judgeComparisons } from "./comparison.ts";
import { comparisonTables, comparisonVerdict, doubtsOf, regressionsOf } from "./comparison-text.ts";
import { printable } from "./printable.ts";
import { caveatsOf } from "./remarks.ts";
import { STYLES } from "./result-lines.ts";
import { fit, paintFor, type Screen, tableText } from "./screen.ts";
import { testCounts, testsOf } from "./suite/tests.ts";

/** The key metrics that the summary shows for each run: title, expectation kind, metric name and unit. */
const HEADLINES = [
  ["blocks", "liveness", "blocks", ""],
  ["longest gap", "liveness", "longestGap", ""],
  ["included", "transaction-inclusion", "included", ""],
  ["p99", "transaction-inclusion", "inclusionP99Ms", "ms"],
  ["blobs", "data-availability", "included", ""],
] as const;

/** Returns what a summary shows of a run. */
export function highlightsOf(report: RunReport): Omit<Ended, "test" | "folder" | "fields" | "command"> {
  const { expectations, name, title = name, tags, verdict, why, seed } = report;
  const headlines = HEADLINES.flatMap(([title, kind, metric, unit]) => {
    const value = expectations.find((one) => one.kind === kind)?.figures[metric];
    return typeof value === "number" ? [[title, `${value}${unit}`] as const] : [];
  });
  // A start at the Unix epoch means that the run was simulated.
  const isVirtual = Date.parse(report.startedAt) === 0;
  return {
    name: title,
    tags,
    verdict,
    why,
    seed,
    marked: markedEnd(report),
    nodes: nodesText(
      report.nodeKind,
      report.nodeProgram && { ...report.nodeProgram, program: basename(report.nodeProgram.program) },
    ),
    deployer: report.deployer,
    startedAt: isVirtual ? undefined : report.startedAt,
    took: {
      ms: Date.parse(report.endedAt) - Date.parse(report.startedAt) || 0,
      isVirtual,
      ...(report.fastClockMs !== undefined && { isOnFastClock: true }),
    },
    headlines,
    caveats: caveatsOf(expectations),
  };
}

/**
 * Formats the end of a command for the terminal. The last line is always the command's verdict.
 * @param shown `lists` is true if each run gets a line, and `counts` if the tests already have their lines;
 *   `searches` has the text of each search, with its verdict
 */
export function resultText(
  result: CommandResult,
  screen: Omit<Screen, "write">,
  shown: { readonly lists: boolean | "counts"; readonly searches?: readonly string[] },
): string {
  const { verdict, comparisons, searches, leftOut, skipped } = result;
  const table = shown.lists === true ? runsTable(result) : "";
  const compared = () => `\n${comparisonTables(comparisons)}\n${comparisonVerdict(comparisons, screen)}`;
  const parts: { readonly text: string; readonly verdict: Verdict }[] = [
    ...(shown.lists
      ? [{ text: table + countsText(result, screen, shown.lists === "counts"), verdict: verdictOfRuns(result) }]
      : []),
    ...(comparisons.length > 0 ? [{ text: compared(), verdict: judgeComparisons(comparisons).verdict }] : []),
    ...searches.map((search, i) => ({ text: shown.searches?.[i] ?? "", verdict: search.verdict })),
  ];
  const word = paintFor(screen)(["bold", STYLES[verdict]], verdict.toUpperCase());
  const isSaid = (parts.at(-1)?.verdict ?? verdict) === verdict;
  return [
    ...printable(leftOut).map(({ path, why }) => `left out: ${path}: ${why}\n`),
    ...printable(shown.lists === "counts" ? [] : skipped).map(({ title, reason }) => `skipped: ${title}: ${reason}\n`),
    ...parts.map(({ text }) => text),
    isSaid ? "" : `\n${word}  ${tally(result)}\n`,
  ].join("");
}

function runsTable(result: CommandResult): string {
  const rows = result.ended.map(({ name, fields, seed, folder, headlines, ...run }) => [
    stateOf(run),
    name,
    fieldsText(fields.filter(([field]) => field !== "seed")),
    `--seed ${seed}`,
    basename(folder),
    headlines.map((headline) => headline.join(" ")).join(", "),
  ]);
  return tableText(rows.some((row) => row[2] !== "") ? rows : rows.map((row) => row.toSpliced(2, 1)));
}

/** Formats the caveats, and the number of runs per verdict. @param byTest true to count tests too, if they were repeated */
function countsText(result: CommandResult, screen: Omit<Screen, "write">, byTest: boolean): string {
  const caveats = caveatGroups(result).map(({ label, items }) => {
    const names = printable(items.map(({ expectation }) => expectation));
    return `${fit(`${label}: ${[...new Set(names)].join(", ")}`, screen.columns())}\n`;
  });
  const runs = runCounts(result).join(", ");
  if (!byTest) return `${caveats.join("")}${runs}\n`;
  const tests = testsOf(result);
  const painted = (text: string) => paintFor(screen)(["bold", STYLES[verdictOfRuns(result)]], text);
  const isRepeated = tests.some((test) => test.runs.length > 1);
  return `${caveats.join("")}${isRepeated ? `runs: ${runs}\n${painted(`tests: ${testCounts(tests)}`)}` : painted(runs)}\n`;
}

const CAVEAT_LABELS = [
  ["known", "known bugs"],
  ["warning", "warnings"],
  ["not judged", "checks not judged"],
] as const;

/** Groups the caveats of all runs by their kind. The label counts the runs that have one. */
export function caveatGroups({ ended }: CommandResult) {
  return CAVEAT_LABELS.flatMap(([kind, label]) => {
    const items = ended.flatMap((run) =>
      run.caveats.filter((one) => one.kind === kind).map((one) => ({ ...one, run })),
    );
    const runs = new Set(items.map(({ run }) => run)).size;
    return runs === 0 ? [] : [{ label: `${label} in ${counted(runs, "run")}`, items }];
  });
}

function runCounts({ ended, planned, absent, unfinished, stoppedBy, skipped, repeated }: CommandResult): string[] {
  const states: readonly State[] = ["passed unexpectedly", ...VERDICTS_WORST_FIRST, "failed as expected"];
  const counts = states.map((each) => [ended.filter((run) => stateOf(run) === each).length, each] as const);
  // An endless command has no planned number of runs, so only the runs that it left unfinished count as not run.
  const lost = stoppedBy === undefined ? countRuns(unfinished) : 0;
  const notRun = Number.isFinite(planned) ? planned - ended.length : lost;
  return [
    ...counts,
    [skipped.length, "skipped"] as const,
    [notRun, "not run"] as const,
    [repeated.length, "inconclusive and repeated"] as const,
  ]
    .filter(([count]) => count > 0)
    .map((each) => each.join(" "))
    .concat(absent.map((shard) => `${shard} is missing`));
}

/** Summarises the counts that decide a command's verdict. */
export function tally(result: CommandResult): string {
  const { comparisons, searches } = result;
  const regressed = comparisons.filter((comparison) => regressionsOf(comparison).length > 0).length;
  return [
    ...runCounts(result),
    ...(regressed > 0 ? [`${counted(regressed, "plan")} regressed`] : []),
    ...(doubtsOf(comparisons).length > 0 ? ["the comparison with the baseline is inconclusive"] : []),
    ...searches.map(({ name, verdict }) => `search ${printable(name)}: ${verdict}`),
  ].join(", ");
}
