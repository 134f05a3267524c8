import { sumBy } from "../core/statistics/sum.ts";
import { standingOf } from "../model/standing.ts";
import { isSteps } from "../model/steps.ts";
import { kindName } from "../model/traits.ts";
import type { JudgedExpectation } from "../runner/record/judged.ts";
import type { RunReport } from "../runner/record/run-report.ts";
import { markedEnd, markedText } from "../scenario/suite/outcome.ts";
import type { Skipped } from "../scenario/suite/test.ts";
import { type CommandResult, labelled, type Unfinished } from "./command-result.ts";
import { type Comparison, isOneSided, newlyFails } from "./comparison.ts";
import { changeSentence, doubtsOf, oneSidedText, regressionsOf } from "./comparison-text.ts";
import { remarksOf, remarkText } from "./remarks.ts";
import { type CallReporter, type RunHeader, SILENT } from "./reporter.ts";
import { type Site, type WatchedRun, watchRun } from "./watched-run.ts";

interface TestCase {
  readonly name: string;
  /** `passed`, `not judged`, another verdict, `unfinished`, or an error code. */
  readonly type: string;
  readonly message: string;
  readonly details: string;
  /** Warnings and known bugs, which a case has even if it passed. */
  readonly remarks?: readonly string[];
  readonly source?: Site | undefined;
}

interface Suite {
  readonly name: string;
  /** Absent for a run that didn't finish. */
  readonly timestamp?: string;
  readonly ms: number;
  readonly properties: Readonly<Record<string, string>>;
  readonly cases: readonly TestCase[];
}

/**
 * Creates the reporter for all runs of one command. `write` gets the whole document before the first run and after each.
 * @param now returns the real time in ms since 1970
 */
export function createJunitReporter(write: (document: string) => void, now: () => number): Omit<CallReporter, "close"> {
  const reports: WatchedRun[] = [];
  return {
    open(header) {
      const { event, completed } = watchRun(header);
      const end = (report: RunReport) => void reports.push(completed(forHistory(report, header, now())));
      return { ...SILENT, event, end };
    },
    progress: (unfinished) => write(junitDocument(reports, unfinished)),
    finish: (result) => write(junitDocument(reports, result.unfinished, result)),
  };
}

/** Gives a report the name and the times by which a build server compares it with earlier builds. */
function forHistory(report: RunReport, { title = report.name, begunAt }: RunHeader, now: number): RunReport {
  // A simulation's own times are virtual, and start in 1970.
  if (Date.parse(report.startedAt) !== 0 || begunAt === undefined) return { ...report, name: title };
  const [startedAt, endedAt] = [new Date(begunAt).toISOString(), new Date(Math.max(begunAt, now)).toISOString()];
  return { ...report, name: title, startedAt, endedAt };
}

/**
 * Renders runs as JUnit XML, with a suite per run and a case per expectation. Inconclusive expectations and unfinished
 * runs count as errors, so that they can't turn a build green. A workload gets a case if it went wrong. A run gets an
 * extra case if it had errors, or if no other case explains its verdict.
 */
export function junitDocument(
  reports: readonly WatchedRun[],
  unfinished: readonly Unfinished[] = [],
  result?: CommandResult,
): string {
  const suites = [
    ...reports.map(suiteOf),
    ...unfinished.map(unfinishedSuite),
    ...(result ? commandSuites(result) : []),
  ];
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<testsuites${attributes({ name: "nomos-run", ...totalsOf(suites) })}>`,
    ...suites.map(suiteXml),
    "</testsuites>",
    "",
  ].join("\n");
}

function suiteOf(report: WatchedRun): Suite {
  const { name, runId, verdict, seed, deployer, nodeKind, profile, build, startedAt, endedAt } = report;
  // Make the name of a retried run unique, because CI servers drop a suite whose name they have already seen.
  const suffix = markedEnd(report)?.state === "repeated" ? ` (repeated, ${runId}, ${startedAt})` : "";
  const tags = report.tags && { tags: report.tags.join(" ") };
  const clock = report.fastClockMs !== undefined && { clock: "fast" };
  const properties = {
    runId,
    verdict,
    seed,
    deployer,
    nodeKind: kindName(nodeKind),
    profile,
    build,
    ...clock,
    ...tags,
  };
  const ms = Date.parse(endedAt) - Date.parse(startedAt) || 0;
  return { name: name + suffix, timestamp: startedAt, ms, properties, cases: markedCases(report) };
}

/** JUnit has no expected failures. Like pytest, this reports them as skipped, and an unexpected pass as a failure. */
function markedCases(report: WatchedRun): readonly TestCase[] {
  const [cases, marked] = [casesOf(report), markedEnd(report)];
  if (!marked) return cases;
  if (marked.state === "passed unexpectedly") return [...cases, plainCase("run", "failed", markedText(marked))];
  return cases.map((one) =>
    one.type === "passed" || one.type === "not judged"
      ? one
      : { ...one, type: "not judged", message: `${markedText(marked)}; ${one.message}` },
  );
}

function unfinishedSuite({ title, runs }: Unfinished): Suite {
  const message = `the command ended before ${runs === 1 ? "this run" : `these ${runs} runs`} had a verdict`;
  return { name: title, ms: 0, properties: {}, cases: [{ name: "run", type: "unfinished", message, details: "" }] };
}

function plainCase(name: string, type: string, message = "", details = ""): TestCase {
  return { name, type, message, details };
}

function plainSuite(name: string, cases: readonly TestCase[]): Suite[] {
  return cases.length === 0 ? [] : [{ name, ms: 0, properties: {}, cases }];
}

/** Returns suites for the parts of a command's result that aren't runs. */
function commandSuites(result: CommandResult): Suite[] {
  const { absent, ended, error, unfinished, comparisons, searches, leftOut, skipped } = result;
  // Add the file to a skipped test's name if another test has the same name. CI servers keep only one suite per name,
  // so the skipped test could hide a failure.
  const byName = Map.groupBy([...ended.map(({ name }) => name), ...skipped.map(({ title }) => title)], (name) => name);
  const nameOf = ({ title, id }: Skipped) => (byName.get(title)?.[1] ? labelled(title, [["file", id]]) : title);
  // Add the command's error only if all runs finished. Otherwise the unfinished run already reports it.
  const errors = error && unfinished.length === 0 ? [plainCase("command", error.code, error.message)] : [];
  return [
    ...absent.flatMap((shard) => plainSuite(shard, [plainCase("run", "unfinished", `${shard} is missing`)])),
    ...plainSuite("nomos-run", errors),
    ...skipped.flatMap((test) => plainSuite(nameOf(test), [plainCase("run", "not judged", test.reason)])),
    ...baselineSuites(comparisons),
    ...searches.flatMap(({ name, verdict, why, failures }) =>
      plainSuite(`search ${name}`, [plainCase("search", verdict, why, failures.join("\n"))]),
    ),
    ...plainSuite(
      "left out",
      leftOut.map(({ path, why }) => plainCase(path, "not judged", why)),
    ),
  ];
}

/** Returns a suite for each plan that was compared, with a case for each metric that has a tolerance. */
function baselineSuites(comparisons: readonly Comparison[]): Suite[] {
  const suites = comparisons.flatMap((comparison) => {
    const cases = comparison.changes
      .filter(({ tolerance }) => tolerance !== null)
      .map((change) => {
        const type =
          change.outcome === "regressed"
            ? "failed"
            : change.outcome === "new" || change.runsToDecide
              ? "not judged"
              : "passed";
        return plainCase(change.name, type, changeSentence(change));
      });
    if (newlyFails(comparison)) cases.push(plainCase("verdicts", "failed", regressionsOf(comparison)[0]));
    if (isOneSided(comparison)) cases.push(plainCase("comparison", "not judged", oneSidedText(comparison)));
    return plainSuite(`${comparison.title} against the baseline`, cases);
  });
  return [
    ...plainSuite(
      "baseline",
      doubtsOf(comparisons).map((why) => plainCase("comparison", "inconclusive", why)),
    ),
    ...suites,
  ];
}

function totalsOf(suites: readonly Suite[]) {
  const types = suites.flatMap(({ cases }) => cases).map(({ type }) => type);
  return {
    tests: types.length,
    failures: types.filter((type) => type === "failed").length,
    errors: types.filter((type) => !["failed", "passed", "not judged"].includes(type)).length,
    time: secondsOf(sumBy(suites, ({ ms }) => ms)),
  };
}

function casesOf({ verdict, why, errors, expectations, step, workloads = [] }: WatchedRun): readonly TestCase[] {
  const judgedCases = expectations.map((judged): TestCase => {
    const plain = expectationCase(judged);
    if (!step || !isSteps(judged) || judged.outcome === "passed") return plain;
    const [message, ...seen] = step.lines;
    return { ...plain, message, details: [...seen, plain.details].join("\n"), source: step.source };
  });
  const workloadCases = workloads.map(({ workload, outcome, what, why, source }) => {
    return { name: `workload ${workload}`, type: outcome, message: `${what}: ${why}`, details: "", source };
  });
  const cases = [...judgedCases, ...workloadCases];
  const [error] = errors;
  if (error) {
    const texts = errors.map(({ code, stage, message, hint }) => `${code} in ${stage}: ${message}\n${hint ?? ""}`);
    return [...cases, { name: "run", type: error.code, message: error.message, details: texts.join("\n").trimEnd() }];
  }
  const isExplained = verdict === "passed" || cases.some(({ type }) => type === verdict);
  return isExplained ? cases : [...cases, { name: "run", type: verdict, message: why, details: "" }];
}

function expectationCase(judged: JudgedExpectation): TestCase {
  const { expectation, summary, findings, figures, limits } = judged;
  const lines = (prefix: string, values: typeof figures) =>
    Object.entries(values).map(([name, value]) => `${prefix}${name}: ${value ?? "none"}`);
  const details = [...findings, ...lines("", figures), ...lines("limit ", limits)].join("\n");
  const remarks = remarksOf([judged]).map(remarkText);
  return { name: expectation, type: standingOf(judged), message: summary, details, remarks };
}

function suiteXml(suite: Suite): string {
  const { name, timestamp, ms, cases } = suite;
  const properties = Object.entries(suite.properties).map(
    ([key, value]) => `      <property${attributes({ name: key, value })}/>`,
  );
  const skipped = cases.filter(({ type }) => type === "not judged").length;
  return [
    `  <testsuite${attributes({ name, ...totalsOf([suite]), skipped, ...(timestamp && { timestamp }) })}>`,
    ...(properties.length === 0 ? [] : ["    <properties>", ...properties, "    </properties>"]),
    // All expectations watch the same run, and build servers add up the cases' times, so each gets an equal share.
    ...cases.map((testCase) => caseXml(name, testCase, ms / cases.length)),
    "  </testsuite>",
  ].join("\n");
}

function caseXml(classname: string, testCase: TestCase, ms: number): string {
  const { name, type, message, details, remarks = [], source } = testCase;
  const open = `    <testcase${attributes({ classname, name, ...source, time: secondsOf(ms) })}>`;
  const output = `<system-out>${escapeXml([message, ...remarks].join("\n"))}</system-out>`;
  if (type === "passed") return `${open}${output}</testcase>`;
  if (type === "not judged") return `${open}<skipped${attributes({ message })}/>${output}</testcase>`;
  const element = type === "failed" ? "failure" : "error";
  // GitLab shows only the text, and not the attribute `message`.
  const text = escapeXml([message, ...(details === "" ? [] : [details]), ...remarks].join("\n"));
  return `${open}\n      <${element}${attributes({ type, message })}>${text}</${element}>\n    </testcase>`;
}

function secondsOf(ms: number): string {
  return (ms / 1_000).toFixed(3);
}

function attributes(values: Readonly<Record<string, string | number>>): string {
  return Object.entries(values)
    .map(([name, value]) => ` ${name}="${escapeXml(String(value)).replaceAll("\n", "&#10;").replaceAll("\t", "&#9;")}"`)
    .join("");
}

const ENTITIES: Readonly<Record<string, string>> = {
  "&": "&amp;",
  "<": "&lt;",
  ">": "&gt;",
  '"': "&quot;",
  "'": "&apos;",
};
/** Characters that XML 1.0 can't represent, lone surrogates included. */
const NO_CHARACTER = /[^\t\n\r\u{20}-\u{D7FF}\u{E000}-\u{FFFD}\u{10000}-\u{10FFFF}]/gu;

/**
 * These are written as numeric references, so that a CI log that prints the document can't read them as a command or as
 * a change of text direction.
 */
const BY_NUMBER = /[\r\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff]|:(?=:)|(?<=#)#/gu;

/** Escapes text for XML. Characters that XML can't hold become U+FFFD. */
function escapeXml(text: string): string {
  return text
    .replace(NO_CHARACTER, "\u{FFFD}")
    .replace(/[&<>"']/g, (character) => ENTITIES[character] ?? character)
    .replace(BY_NUMBER, (character) => `&#${character.charCodeAt(0)};`);
}
