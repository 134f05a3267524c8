import { basename, relative, sep } from "node:path";
import { counted } from "../model/evidence/text.ts";
import { VERDICTS_WORST_FIRST, type Verdict } from "../model/verdict.ts";
import type { RunReport } from "../runner/run-report.ts";
import { countsAs, markedEnd, type State, stateOf } from "../scenario/suite/outcome.ts";
import { type CommandResult, countRuns, type Ended, fieldsText, verdictOfRuns } from "./command-result.ts";
import { type Comparison, isOneSided, outcomeOf } from "./comparison.ts";
import {
  changeRows,
  comparisonTables,
  comparisonVerdict,
  NOTHING_COMPARED,
  oneSidedText,
  regressionsOf,
} from "./comparison-text.ts";
import { escapeHtml, htmlDocument } from "./page/html.ts";
import { printable } from "./printable.ts";
import { caveatsOf } from "./remarks.ts";
import { PAGE_FILE } from "./reporter.ts";
import { STYLES } from "./result-lines.ts";
import { fit, paintFor, type Screen, tableText } from "./screen.ts";
import { testCounts, testsOf } from "./suite/tests.ts";
import { testsHtml } from "./suite/tests-html.ts";

/** The key figures that the summary shows for each run: title, expectation kind, figure name and unit. */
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
  const headlines = HEADLINES.flatMap(([title, kind, figure, unit]) => {
    const value = expectations.find((one) => one.kind === kind)?.figures[figure];
    return typeof value === "number" ? [[title, `${value}${unit}`] as const] : [];
  });
  return {
    name: title,
    tags,
    verdict,
    why,
    seed,
    marked: markedEnd(report),
    headlines,
    caveats: caveatsOf(expectations),
  };
}

/**
 * Formats the end of a command for the terminal. Its last line never says anything but the command's verdict.
 * @param shown `lists` is true if each run gets a line, and `counts` if the tests have had theirs;
 *   `searches` has the text of each search, which ends with its verdict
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
    ...(comparisons.length > 0 ? [{ text: compared(), verdict: outcomeOf(comparisons) }] : []),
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
function caveatGroups({ ended }: CommandResult) {
  return CAVEAT_LABELS.flatMap(([kind, label]) => {
    const items = ended.flatMap((run) =>
      run.caveats.filter((one) => one.kind === kind).map((one) => ({ ...one, run })),
    );
    const runs = new Set(items.map(({ run }) => run)).size;
    return runs === 0 ? [] : [{ label: `${label} in ${counted(runs, "run")}`, items }];
  });
}

/** Lists each caveat once, with the scenarios that have it. */
function caveatsHtml({ label, items }: ReturnType<typeof caveatGroups>[number]): string {
  const lines = [...Map.groupBy(items, ({ expectation, text }) => `${expectation}: ${text}`)].map(
    ([text, same]) => `${text} (${[...new Set(same.map(({ run }) => run.name))].join(", ")})`,
  );
  return listHtml(label.charAt(0).toUpperCase() + label.slice(1), lines);
}

function runCounts({ ended, planned, absent, unfinished, stoppedBy, skipped, repeated }: CommandResult): string[] {
  const states: readonly State[] = ["passed unexpectedly", ...VERDICTS_WORST_FIRST, "failed as expected"];
  const counts = states.map((each) => [ended.filter((run) => stateOf(run) === each).length, each] as const);
  // An endless command plans no number of runs, but it can lose some.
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

/** Counts all that decides a command's verdict. */
function tally(result: CommandResult): string {
  const { comparisons, searches } = result;
  const regressed = comparisons.filter((comparison) => regressionsOf(comparison).length > 0).length;
  const isOpen = comparisons.length > 0 && outcomeOf(comparisons) === "inconclusive";
  return [
    ...runCounts(result),
    ...(regressed > 0 ? [`${counted(regressed, "plan")} regressed`] : []),
    ...(isOpen ? ["nothing compared with the baseline"] : []),
    ...searches.map(({ name, verdict }) => `search ${printable(name)}: ${verdict}`),
  ].join(", ");
}

/** Renders a page with the tests, a row for each run, and all else that decides the verdict. @param folder the page's folder */
export function summaryHtml(result: CommandResult, folder: string): string {
  const { verdict, ended, unfinished, error, comparisons, searches, leftOut } = result;
  const pathTo = (run: string) => relative(folder, run).split(sep).map(encodeURIComponent).join("/") || ".";
  const columns = (["fields", "headlines"] as const).flatMap((part) =>
    [...new Set(ended.flatMap((run) => run[part].map(([name]) => name)))].map((name) => ({ part, name })),
  );
  const link = (run: Ended, text: string) =>
    `<a class="${run.marked?.state === "repeated" ? run.verdict : countsAs(run)}" href="${pathTo(run.folder)}/${PAGE_FILE}">${text}</a>`;
  const rows = ended.map((run) => [
    link(run, stateOf(run)),
    ...[run.name, ...columns.map(({ part, name }) => new Map(run[part]).get(name) ?? "-")].map(escapeHtml),
  ]);
  const title = tally(result);
  const parts = [
    `<h1>${escapeHtml(title)}</h1>`,
    `<p>The verdict is ${stateHtml(verdict)}.</p>`,
    testsHtml(testsOf(result), link),
    listHtml("The command broke off", error ? [`${error.code}: ${error.message}`] : []),
    listHtml(
      "No verdict",
      unfinished.map((one) => one.title),
    ),
    ...comparisons.filter((comparison) => !isOneSided(comparison)).map(comparisonHtml),
    listHtml("Not compared", [
      ...(comparisons.length > 0 && outcomeOf(comparisons) === "inconclusive" ? [NOTHING_COMPARED] : []),
      ...comparisons.filter(isOneSided).map(oneSidedText),
    ]),
    ...searches.map(
      (one) =>
        `<h2>${stateHtml(one.verdict)} search ${escapeHtml(one.name)}</h2>${itemsHtml([one.why, ...one.failures])}`,
    ),
    ...result.repeated.map((run) => `<h2>${link(run, "repeated")} ${escapeHtml(run.name)}</h2>${itemsHtml([run.why])}`),
    ...caveatGroups(result).map(caveatsHtml),
    listHtml(
      "Left out",
      leftOut.map(({ path, why }) => `${path}: ${why}`),
    ),
    ended.length === 0
      ? ""
      : `<h2>All runs</h2>${tableHtml(["verdict", "scenario", ...columns.map(({ name }) => name)], rows)}`,
  ];
  return htmlDocument(title, `<main>${parts.filter((part) => part !== "").join("\n")}</main>`);
}

function comparisonHtml(comparison: Comparison): string {
  const regressions = regressionsOf(comparison);
  const state = regressions.length > 0 ? `${stateHtml("failed", "regressed")} ` : "";
  const rows = changeRows(comparison).map((row) => row.map(escapeHtml));
  const table = tableHtml(["figure", "baseline", "now", "change", "outcome"], rows);
  return `<h2>${state}${escapeHtml(comparison.title)} against the baseline</h2>${itemsHtml(regressions)}${table}`;
}

function stateHtml(verdict: Verdict, word: string = verdict): string {
  return `<strong class="${verdict}">${word}</strong>`;
}

/** @param rows cells that are HTML already */
function tableHtml(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const top = head.map((name) => `<th scope="col">${escapeHtml(name)}</th>`).join("");
  const body = rows.map((row) => `<tr>${row.map((cell) => `<td>${cell}</td>`).join("")}</tr>`).join("\n");
  return `<div class="scroll" tabindex="0"><table><thead><tr>${top}</tr></thead><tbody>${body}</tbody></table></div>`;
}

function listHtml(title: string, items: readonly string[]): string {
  return items.length === 0 ? "" : `<h2>${title}</h2>${itemsHtml(items)}`;
}

function itemsHtml(items: readonly string[]): string {
  return items.length === 0 ? "" : `<ul>${items.map((item) => `<li>${escapeHtml(item)}</li>`).join("")}</ul>`;
}
