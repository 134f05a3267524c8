import assert from "node:assert/strict";
import test from "node:test";
import { XMLParser, XMLValidator } from "fast-xml-parser";
import { commandResult } from "../../../lib/report/command-result.ts";
import { createJunitReporter, junitDocument } from "../../../lib/report/junit.ts";
import { highlightsOf } from "../../../lib/report/summary.ts";
import { header, report } from "./fixture.ts";

const parser = new XMLParser({
  ignoreAttributes: false,
  attributeNamePrefix: "",
  isArray: (name) => name === "testcase",
});

test("JUnit XML has a suite per run, a case per expectation, and an extra case for an error", () => {
  const document = junitDocument([report]);
  assert.equal(XMLValidator.validate(document), true);
  const { testsuites } = parser.parse(document);
  assert.deepEqual(
    [testsuites.tests, testsuites.failures, testsuites.errors, testsuites.time],
    ["3", "1", "1", "90.040"],
  );
  const [liveness, exit, run] = testsuites.testsuite.testcase;
  assert.deepEqual(
    [liveness.name, liveness["system-out"]],
    ["liveness", "90 blocks in 100 slots, at least 70 were needed"],
  );
  assert.equal(exit.failure.message, "1 node ended although nobody asked it to");
  assert.match(
    exit.failure["#text"],
    /^1 node ended although nobody asked it to\nvalidator-2, start 1: SIGKILL, not by us\nmore 0\n[^]*\nended: 1\nlimit ended: 0$/,
  );
  assert.deepEqual([run.name, run.error.type, run.error.message], ["run", "NR-RUN-STAGE", "stage heal failed"]);
  assert.ok(
    testsuites.testsuite.properties.property.some(
      (p: { name: string; value: string }) => p.name === "seed" && p.value === "s33d",
    ),
  );
});

test("JUnit XML reports inconclusive and interrupted runs as errors", () => {
  const [expectation] = report.expectations;
  assert.ok(expectation);
  const undecided = {
    ...report,
    verdict: "inconclusive" as const,
    errors: [],
    expectations: [{ ...expectation, outcome: "inconclusive" as const }],
  };
  const interrupted = { ...report, verdict: "interrupted" as const, why: "by SIGINT", errors: [], expectations: [] };
  const { testsuites } = parser.parse(junitDocument([undecided, interrupted]));
  assert.deepEqual([testsuites.tests, testsuites.failures, testsuites.errors], ["2", "0", "2"]);
  assert.equal(testsuites.testsuite[0].testcase[0].error.type, "inconclusive");
  assert.deepEqual(testsuites.testsuite[1].testcase[0].error, {
    type: "interrupted",
    message: "by SIGINT",
    "#text": "by SIGINT",
  });
});

test("in JUnit XML, a skipped test doesn't share its suite's name with a run", () => {
  const ended = [{ ...highlightsOf(report), folder: "", fields: [], command: "" }];
  const skipped = [report.name, "other"].map((title) => ({ id: "b.ts", file: "b.ts", title, tags: [], reason: "no" }));
  const { testsuites } = parser.parse(junitDocument([report], [], commandResult({ ended, planned: 1, skipped })));
  assert.deepEqual(
    testsuites.testsuite.map(({ name }: { name: string }) => name),
    [report.name, `${report.name} [file=b.ts]`, "other"],
  );
});

test("JUnit XML escapes arbitrary text, and preserves every character that XML allows", () => {
  const nasty = `<b a="1">'&amp;' ]]> tab\t line\n carriage\r nul\u0000 bell\u0007 half\ud800 whole\u{1f600}`;
  const [expectation] = report.expectations;
  assert.ok(expectation);
  const failed = {
    ...expectation,
    outcome: "failed" as const,
    summary: nasty,
    findings: [nasty],
    figures: {},
    limits: {},
  };
  const document = junitDocument([{ ...report, name: nasty, errors: [], expectations: [failed] }]);
  assert.equal(XMLValidator.validate(document), true);
  assert.ok(document.split("").every((unit) => unit >= " " || "\n\t".includes(unit)));
  const exact = new XMLParser({
    ignoreAttributes: false,
    attributeNamePrefix: "",
    trimValues: false,
    htmlEntities: true,
  });
  const { failure } = exact.parse(document).testsuites.testsuite.testcase;
  const kept = ["\u0000", "\u0007", "\ud800"].reduce((text, lost) => text.replace(lost, "\ufffd"), nasty);
  assert.equal(failure.message, kept);
  assert.equal(failure["#text"], `${kept}\n${kept}`);
});

test("the JUnit file is rewritten after each run, with all runs so far and an error for each that is missing", () => {
  const documents: string[] = [];
  const reporter = createJunitReporter(
    (document) => documents.push(document),
    () => 0,
  );
  const two = [{ title: "two", runs: 3 }];
  reporter.open({ ...header, title: "one" }).end(report);
  reporter.progress(two);
  reporter.open(header).end(report);
  reporter.progress([]);
  const one = { ...report, name: "one" };
  assert.deepEqual(documents, [junitDocument([one], two), junitDocument([one, report])]);
  const { testsuites } = parser.parse(junitDocument([], two));
  assert.deepEqual([testsuites.tests, testsuites.errors], ["1", "1"]);
  assert.equal(testsuites.testsuite.testcase[0].error["#text"], "the command ended before these 3 runs had a verdict");
});

test("JUnit XML gives a simulated run its real date and duration, and its cases add up to that duration", () => {
  const begunAt = Date.parse("2026-11-23T10:00:00.000Z");
  let document = "";
  const write = (text: string) => {
    document = text;
  };
  const reporter = createJunitReporter(write, () => begunAt + 1_500);
  const virtual = { startedAt: "1970-01-01T00:00:00.000Z", endedAt: "1970-01-01T01:00:00.000Z" };
  reporter.open({ ...header, begunAt }).end({ ...report, ...virtual });
  reporter.progress([]);
  const { timestamp, time, testcase } = parser.parse(document).testsuites.testsuite;
  assert.deepEqual([timestamp, time], ["2026-11-23T10:00:00.000Z", "1.500"]);
  assert.deepEqual(
    testcase.map((one: { time: string }) => one.time),
    ["0.500", "0.500", "0.500"],
  );
});

/** Elements in the schema of Jenkins's xunit plugin (junit-10): required attributes, optional attributes, children. */
const ELEMENTS: Readonly<Record<string, readonly [readonly string[], readonly string[], readonly string[]]>> = {
  testsuites: [[], ["name", "time", "tests", "failures", "errors"], ["testsuite"]],
  testsuite: [
    ["name", "tests", "failures", "errors"],
    ["group", "time", "skipped", "timestamp", "hostname", "id", "package", "file", "log", "url"],
    ["testsuite", "properties", "testcase", "system-out", "system-err"],
  ],
  properties: [[], [], ["property"]],
  property: [["name", "value"], [], []],
  testcase: [["name"], ["time", "classname", "group"], ["skipped", "error", "failure", "system-out", "system-err"]],
  skipped: [[], ["type", "message"], ["#text"]],
  error: [[], ["type", "message"], ["#text"]],
  failure: [[], ["type", "message"], ["#text"]],
  "system-out": [[], [], ["#text"]],
};

type Node = { readonly ":@"?: Readonly<Record<string, string>> } & Readonly<Record<string, readonly Node[]>>;

/** Returns the schema violations in an element and its descendants. */
function faultsOf(node: Node): readonly string[] {
  const name = Object.keys(node).find((key) => key !== ":@") ?? "";
  if (name === "#text") return [];
  const rules = ELEMENTS[name];
  if (!rules) return [`an element ${name}`];
  const [required, optional, children] = rules;
  const given = Object.keys(node[":@"] ?? {});
  const below = node[name] ?? [];
  return [
    ...required.filter((key) => !given.includes(key)).map((key) => `${name} without ${key}`),
    ...given.filter((key) => ![...required, ...optional].includes(key)).map((key) => `${name} with ${key}`),
    ...below
      .flatMap((child) => Object.keys(child).filter((key) => key !== ":@" && !children.includes(key)))
      .map((key) => `${key} in ${name}`),
    ...below.flatMap(faultsOf),
  ];
}

test("the XML for every outcome matches Jenkins's JUnit schema", () => {
  const ordered = new XMLParser({ preserveOrder: true, ignoreAttributes: false, attributeNamePrefix: "" });
  const [passed] = report.expectations;
  assert.ok(passed);
  const undecided = { ...report, verdict: "inconclusive" as const, errors: [] };
  const runs = [
    report,
    {
      ...report,
      verdict: "passed" as const,
      errors: [],
      expectations: [passed, { ...passed, notJudged: true as const }],
    },
    { ...undecided, expectations: [{ ...passed, outcome: "inconclusive" as const }] },
    { ...report, verdict: "interrupted" as const, why: "by SIGINT", errors: [], expectations: [] },
    { ...report, startedAt: "2026-11-23T00:00:00.000Z", endedAt: "2026-11-23T01:00:00.000Z" },
  ];
  const document = junitDocument(runs, [{ title: "missing", runs: 1 }]);
  const [, suites, ...rest] = ordered.parse(document) as Node[];
  assert.ok(suites);
  assert.deepEqual([rest, faultsOf(suites)], [[], []]);
  const times = [...document.matchAll(/ time="([^"]*)"/g)].map(([, time]) => time ?? "");
  assert.ok(times.length > runs.length);
  // Digits with or without commas between thousands, but no exponent and no sign.
  for (const time of times) assert.match(time, /^(([0-9]{0,3},)*[0-9]{3}|[0-9]{0,3})*(\.[0-9]*)?$/);
});
