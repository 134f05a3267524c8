import type { RunReport } from "../run/run-report.ts";
import type { JudgedExpectation } from "../run/stages/judge.ts";
import { type Reporter, SILENT } from "./reporter.ts";

interface TestCase {
  readonly name: string;
  /** `passed`, another verdict, or an error code. */
  readonly type: string;
  readonly message: string;
  readonly details: string;
}

/** Creates the reporter for all runs of one command. After each run, `write` gets the document of all runs so far. */
export function createJunitReporter(write: (document: string) => void): Reporter {
  const reports: RunReport[] = [];
  return {
    ...SILENT,
    end(report) {
      reports.push(report);
      write(junitDocument(reports));
    },
  };
}

/**
 * Renders runs as JUnit XML, with a suite per run and a case per expectation. An inconclusive expectation counts as an
 * error, so that it can't turn a build green. A run gets an extra case if it had errors, or if no expectation explains
 * its verdict.
 */
export function junitDocument(reports: readonly RunReport[]): string {
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<testsuites${attributes({ name: "nomos-run", ...countsOf(reports), time: timeOf(reports) })}>`,
    ...reports.map(suiteXml),
    "</testsuites>",
    "",
  ].join("\n");
}

function countsOf(reports: readonly RunReport[]) {
  const types = reports.flatMap(casesOf).map(({ type }) => type);
  return {
    tests: types.length,
    failures: types.filter((type) => type === "failed").length,
    errors: types.filter((type) => type !== "failed" && type !== "passed").length,
  };
}

function casesOf({ verdict, why, errors, expectations }: RunReport): readonly TestCase[] {
  const cases = expectations.map(expectationCase);
  const [error] = errors;
  if (error) {
    const texts = errors.map(({ code, stage, message, hint }) => `${code} in ${stage}: ${message}\n${hint ?? ""}`);
    return [...cases, { name: "run", type: error.code, message: error.message, details: texts.join("\n").trimEnd() }];
  }
  const isExplained = verdict === "passed" || expectations.some(({ outcome }) => outcome === verdict);
  return isExplained ? cases : [...cases, { name: "run", type: verdict, message: why, details: "" }];
}

function expectationCase({ expectation, outcome, summary, findings, figures, limits }: JudgedExpectation): TestCase {
  const lines = (prefix: string, values: typeof figures) =>
    Object.entries(values).map(([name, value]) => `${prefix}${name}: ${value ?? "none"}`);
  const details = [...findings, ...lines("", figures), ...lines("limit ", limits)].join("\n");
  return { name: expectation, type: outcome, message: summary, details };
}

function suiteXml(report: RunReport): string {
  const { name, runId, verdict, seed, deployer, nodeKind, profile, build, startedAt } = report;
  const properties = Object.entries({ runId, verdict, seed, deployer, nodeKind, profile, build });
  return [
    `  <testsuite${attributes({ name, ...countsOf([report]), skipped: 0, time: timeOf([report]), timestamp: startedAt })}>`,
    "    <properties>",
    ...properties.map(([key, value]) => `      <property${attributes({ name: key, value })}/>`),
    "    </properties>",
    ...casesOf(report).map((testCase) => caseXml(name, testCase)),
    "  </testsuite>",
  ].join("\n");
}

function caseXml(classname: string, { name, type, message, details }: TestCase): string {
  const open = `    <testcase${attributes({ classname, name, time: "0.000" })}>`;
  if (type === "passed") return `${open}<system-out>${escapeXml(message)}</system-out></testcase>`;
  const element = type === "failed" ? "failure" : "error";
  return `${open}\n      <${element}${attributes({ type, message })}>${escapeXml(details)}</${element}>\n    </testcase>`;
}

/** Returns the total duration of the runs in seconds. */
function timeOf(reports: readonly RunReport[]): string {
  const seconds = reports.map(({ startedAt, endedAt }) => (Date.parse(endedAt) - Date.parse(startedAt)) / 1_000 || 0);
  return seconds.reduce((total, each) => total + each, 0).toFixed(3);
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
