import assert from "node:assert/strict";
import test from "node:test";
import { XMLParser } from "fast-xml-parser";
import { createGithubReporter } from "../../../lib/report/github.ts";
import { createJunitReporter } from "../../../lib/report/junit.ts";
import type { Reporter } from "../../../lib/report/reporter.ts";
import { event, header, report } from "./fixture.ts";

const TITLE = 'wait for "height" <5>';
const inCheckout = { ...header, pathOf: (file: string) => file.replace("/repo/", "") };

/** Reports a run in which a step fails inside another. */
function tell(reporter: Reporter): void {
  const source = (line: number) => ({ file: "/repo/tests/a.scenario.ts", line, column: 3 });
  const failure = { nodes: ["validator-1"], expected: "height 5", seen: "validator-1 is at 3" };
  reporter.event(event(1, "step.started", { step: 1, title: "outer", source: source(7), nodes: [] }));
  reporter.event(event(2, "step.started", { step: 2, parent: 1, title: TITLE, source: source(9), nodes: [] }));
  reporter.event(event(3, "step.ended", { step: 2, outcome: "failed", ms: 1, failure }));
  reporter.event(event(3, "step.ended", { step: 1, outcome: "failed", ms: 2 }));
  const judged = { outcome: "failed", summary: "a step failed", figures: {}, limits: {}, findings: [] } as const;
  reporter.end({ ...report, errors: [], expectations: [{ expectation: "steps", kind: "steps", ...judged }] });
}

test("JUnit names the innermost failed step, with its file and line", () => {
  let document = "";
  const junit = createJunitReporter((text) => (document = text), Date.now);
  tell(junit.open(inCheckout));
  junit.progress([]);
  const parser = new XMLParser({ ignoreAttributes: false, attributeNamePrefix: "" });
  const { name, file, line, failure } = parser.parse(document).testsuites.testsuite.testcase;
  assert.deepEqual([name, file, line], ["steps", "tests/a.scenario.ts", "9"]);
  assert.equal(failure.message, `the step "${TITLE}" failed at tests/a.scenario.ts:9`);
  assert.match(failure["#text"], /\nexpected: height 5\nseen: validator-1 is at 3$/);
});

test("GitHub's annotation is at the line of the failed step, and its summary names the step", () => {
  let [commands, summary] = ["", ""];
  const github = createGithubReporter((text) => (commands += text), {
    size: () => 0,
    append: (text) => (summary += text),
    setNotice: () => undefined,
  });
  tell(github.open({ ...inCheckout, siteOf: () => "tests/a.scenario.ts:2" }));
  assert.match(commands, /^::error file=tests\/a\.scenario\.ts,line=9,title=conformance%3A wait for "height" <5>::/);
  assert.match(commands, /%0Aexpected: height 5%0Aseen: validator-1 is at 3\n$/);
  assert.match(summary, /the step "wait for "height" &lt;5>" failed at tests\/a\.scenario\.ts:9/);
});
