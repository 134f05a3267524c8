/* The page of a command with many runs, `summary.html`. */

import { relative, sep } from "node:path";
import { largest } from "../../core/statistics/extremes.ts";
import { sumBy } from "../../core/statistics/sum.ts";
import { counted, few, longDuration } from "../../model/evidence/text.ts";
import { countsAs, markedText, stateOf } from "../../scenario/suite/outcome.ts";
import type { CommandResult, Ended } from "../command-result.ts";
import { type Comparison, isOneSided } from "../comparison.ts";
import { changeRows, doubtsOf, oneSidedText, regressionsOf } from "../comparison-text.ts";
import { type Entry, FILTER_SCRIPT, filteredList } from "../page/filtered-list.ts";
import { htmlDocument } from "../page/html.ts";
import {
  type Content,
  type Dashboard,
  dashboard,
  html,
  list,
  type Section,
  state,
  type Tile,
  table,
} from "../page/markup.ts";
import { PAGE_FILE } from "../reporter.ts";
import { shortIds } from "../shorten.ts";
import { caveatGroups, tally } from "../summary.ts";
import { byState, rateText, TEST_STATES, type TestResult, testsOf } from "./tests.ts";

/** Returns a link to a run's report. */
type LinkTo = (run: Ended, text?: string) => Content;

/** Renders the tests, the worst first, a row for each run, and all else that decides the verdict. @param folder the page's folder */
export function summaryHtml(result: CommandResult, folder: string): string {
  const { verdict, ended, unfinished, error, comparisons, searches, leftOut, repeated } = result;
  const linkTo: LinkTo = (run, text = stateOf(run)) => {
    const path = relative(folder, run.folder).split(sep).map(encodeURIComponent).join("/") || ".";
    const colour = run.marked?.state === "repeated" ? run.verdict : countsAs(run);
    return html`<a class="${colour}" href="${path}/${PAGE_FILE}">${text}</a>`;
  };
  const tests = byState(testsOf(result)).flatMap(([, same]) => same);
  const others = [
    ...listed("The command broke off", error ? [`${error.code}: ${error.message}`] : [], true),
    ...listed(
      "No verdict",
      unfinished.map(({ title }) => title),
      result.stoppedBy === undefined,
    ),
    ...comparisons.filter((one) => !isOneSided(one)).map(comparisonSection),
    ...listed("Not compared", [...doubtsOf(comparisons), ...comparisons.filter(isOneSided).map(oneSidedText)]),
    ...searches.map((one) => ({
      title: `Search ${one.name}`,
      content: html`<p>${state(one.verdict)} ${one.why} ${one.link && html`<a href="${one.link}">page of the search</a>`}</p>${list(one.failures)}`,
      isBad: one.verdict !== "passed",
    })),
    ...listed(
      "Repeated",
      repeated.map((run) => html`${linkTo(run, "repeated")} ${run.name}: ${run.why}`),
    ),
    ...caveatGroups(result).flatMap(caveatSection),
    ...listed(
      "Left out",
      leftOut.map(({ path, why }) => `${path}: ${why}`),
    ),
  ];
  // Put other problems before the list of tests, so that a long list can't hide what decided the verdict.
  const sections = [
    ...others.filter(({ isBad }) => isBad),
    ...(tests.length > 0 ? [testsSection(tests, linkTo, searches)] : []),
    ...others.filter(({ isBad }) => !isBad),
    ...(ended.length > 0 ? [runsSection(ended, linkTo)] : []),
  ];
  const title = tally(result);
  const body = dashboard({
    verdict,
    title,
    sentence: sentenceOf(result, tests),
    description: descriptionOf(ended, tests),
    tiles: tilesOf(tests),
    sections,
  });
  return htmlDocument({ title: `${verdict}: ${title}`, body, script: FILTER_SCRIPT });
}

const isBad = (run: Ended) => countsAs(run) !== "passed";
const badFirst = (runs: readonly Ended[]) => runs.toSorted((a, b) => Number(isBad(b)) - Number(isBad(a)));
const msOf = (runs: readonly Ended[]) => sumBy(runs, ({ took }) => took.ms);

function timeText(runs: readonly Ended[]): string {
  const clock = runs.some(({ took }) => took.isOnFastClock) ? " on the fast clock" : "";
  return longDuration(msOf(runs)) + (runs.some(({ took }) => took.isVirtual) ? " virtual" : clock);
}

function whyOf(run: Ended): string {
  return shortIds(run.marked ? `${markedText(run.marked)}; ${run.why}` : run.why);
}

/** Names the worst problem, and counts the others. */
function sentenceOf(result: CommandResult, tests: readonly TestResult[]): string {
  const { error, absent, comparisons, searches, unfinished } = result;
  const problems = [
    ...tests.flatMap(({ title, runs }) =>
      runs
        .filter(isBad)
        .slice(0, 1)
        .map((run) => ({ verdict: countsAs(run), text: `${title}: ${whyOf(run)}` })),
    ),
    ...comparisons.flatMap((one) =>
      regressionsOf(one)
        .slice(0, 1)
        .map((text) => ({ verdict: "failed", text: `${one.title}: ${text}` })),
    ),
    ...searches
      .filter(({ verdict }) => verdict !== "passed")
      .map(({ verdict, name, why }) => ({ verdict, text: `search ${name}: ${why}` })),
    ...(error ? [{ verdict: "error", text: `the command broke off: ${error.message}` }] : []),
    ...absent.map((shard) => ({ verdict: "error", text: `${shard} is missing` })),
    ...(unfinished.length > 0
      ? [{ verdict: "error", text: `no verdict for ${few(unfinished.map(({ title }) => title))}` }]
      : []),
    ...doubtsOf(comparisons).map((text) => ({ verdict: "inconclusive", text })),
  ];
  const worst = problems.find(({ verdict }) => verdict === result.verdict) ?? problems[0];
  if (worst) return worst.text + (problems.length > 1 ? ` (and ${counted(problems.length - 1, "more problem")})` : "");
  const caveats = caveatGroups(result).map(({ label }) => label);
  return caveats.length === 0 ? "Nothing went wrong." : `Nothing went wrong, but there are ${few(caveats)}.`;
}

function descriptionOf(ended: readonly Ended[], tests: readonly TestResult[]): Dashboard["description"] {
  if (ended.length === 0) return [];
  const [began] = ended.flatMap(({ startedAt }) => startedAt ?? []).sort();
  return [
    { name: "Tests", text: counted(tests.length, "test"), detail: counted(ended.length, "run") },
    {
      name: "Software",
      text: few(ended.map(({ nodes }) => nodes)),
      detail: `on ${few(ended.map(({ deployer }) => deployer))}`,
    },
    ...(began ? [{ name: "When", text: began.slice(0, 10), detail: `from ${began.slice(11, 16)} UTC` }] : []),
  ];
}

function tilesOf(tests: readonly TestResult[]): readonly Tile[] {
  const counts = byState(tests).map(([name, { length }]) => ({
    name,
    text: String(length),
    detail: `of ${counted(tests.length, "test")}`,
    isBad: TEST_STATES[name] === "failed" || name === "error",
  }));
  const runs = tests.flatMap((test) => test.runs);
  const [slowest] = tests.toSorted((a, b) => msOf(b.runs) - msOf(a.runs));
  if (!slowest || runs.length === 0) return counts;
  return [
    ...counts,
    { name: "time", text: timeText(runs), detail: "of all runs together" },
    { name: "slowest test", text: timeText(slowest.runs), detail: slowest.title },
  ];
}

/** The details of more runs would push the other tests off the screen. */
const MOST_OPEN_RUNS = 3;

function testsSection(tests: readonly TestResult[], linkTo: LinkTo, searches: CommandResult["searches"]): Section {
  const longestMs = largest(
    tests.map(({ runs }) => msOf(runs)),
    1,
  );
  const entries = tests.map((test, place): Entry => {
    const { title, tags, runs, reason } = test;
    // Show no pass rate for a search, because it keeps only the runs that failed.
    const rate = searches.some(({ name }) => name === title) ? counted(runs.length, "kept run") : rateText(test);
    const facts = [test.place ?? [], tags, runs.length > 1 ? rate : [], reason ?? []].flat();
    const bad = runs.find(isBad);
    const glance = bad && html` <span class="glance">${whyOf(bad)}</span>`;
    const bar = html`<span class="gauge"><span style="width: ${Math.round((100 * msOf(runs)) / longestMs)}%"></span></span>`;
    const details = badFirst(runs).map(
      (run, i) =>
        html`<p>${linkTo(run, `report of seed ${run.seed}`)} ${whyOf(run)}</p>${(i === 0 || isBad(run)) && run.command !== "" && html`<pre>${run.command}</pre>`}`,
    );
    return {
      head: html`<span>${state(test.state, TEST_STATES[test.state])}</span> <span><b>${title}</b>${facts.map((fact) => html` <span class="dim">${fact}</span>`)}${glance}</span> <span class="dim whole">${runs.length > 0 && [timeText(runs), bar]}</span>`,
      details: runs.length > 0 ? details : html`<p>${reason}</p>`,
      isOpen: place === 0 && bad !== undefined && runs.length <= MOST_OPEN_RUNS,
      choices: { State: [test.state], Tag: tags },
    };
  });
  return { title: "Tests", content: filteredList("tests", entries) };
}

function runsSection(ended: readonly Ended[], linkTo: LinkTo): Section {
  const columns = (["fields", "headlines"] as const).flatMap((part) =>
    [...new Set(ended.flatMap((run) => run[part].map(([name]) => name)))].map((name) => ({ part, name })),
  );
  const rows = badFirst(ended).map((run) => [
    linkTo(run),
    run.name,
    ...columns.map(({ part, name }) => new Map(run[part]).get(name) ?? "-"),
    timeText([run]),
  ]);
  return {
    title: "All runs",
    content: table(["verdict", "scenario", ...columns.map(({ name }) => name), "time"], rows),
  };
}

function comparisonSection(comparison: Comparison): Section {
  const regressions = regressionsOf(comparison);
  return {
    title: `${comparison.title} against the baseline`,
    content: [list(regressions), table(["figure", "baseline", "now", "change", "outcome"], changeRows(comparison))],
    isBad: regressions.length > 0,
  };
}

/** Lists each caveat once, with the scenarios that have it. */
function caveatSection({ label, items }: ReturnType<typeof caveatGroups>[number]): readonly Section[] {
  const lines = [...Map.groupBy(items, ({ expectation, text }) => `${expectation}: ${text}`)].map(
    ([text, same]) => `${text} (${[...new Set(same.map(({ run }) => run.name))].join(", ")})`,
  );
  return listed(label.charAt(0).toUpperCase() + label.slice(1), lines);
}

function listed(title: string, items: readonly Content[], isBad = false): readonly Section[] {
  return items.length === 0 ? [] : [{ title, content: list(items), isBad }];
}
