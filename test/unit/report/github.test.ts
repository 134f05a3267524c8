import assert from "node:assert/strict";
import test from "node:test";
import { createGithubReporter } from "../../../lib/report/github.ts";
import type { RunReport } from "../../../lib/runner/record/run-report.ts";
import { report } from "./fixture.ts";

function told(runs: RunReport | readonly RunReport[], site?: string) {
  const said = { commands: "", summary: "", notice: "" };
  const write = (text: string) => {
    said.commands += text;
  };
  const reporter = createGithubReporter(write, {
    size: () => said.summary.length,
    append(markdown) {
      said.summary += markdown;
    },
    setNotice(markdown) {
      said.notice = markdown;
    },
  });
  for (const run of [runs].flat()) reporter.open({ siteOf: () => site }).end(run);
  reporter.close();
  return said;
}

test("GitHub annotations cover every error, and point to the source line of each failed expectation", () => {
  const { commands } = told(report, "scenarios/chaos.scenario.ts:12");
  assert.equal(
    commands,
    `::error file=scenarios/chaos.scenario.ts,line=12,title=conformance%3A no-unexpected-exit failed::1 node ended although nobody asked it to%0A- validator-2, start 1: SIGKILL, not by us%0A- more 0%0A- more 1%0A- more 2%0A- more 3
::error title=conformance%3A NR-RUN-STAGE in heal::stage heal failed%0ALook.
`,
  );
});

test("an inconclusive expectation becomes a GitHub warning, with special characters escaped", () => {
  const [expectation] = report.expectations;
  assert.ok(expectation);
  const undecided = {
    ...expectation,
    outcome: "inconclusive" as const,
    expectation: "a,b",
    summary: "50 %\r\n::error::x\u2028::error::y",
  };
  const run = { ...report, verdict: "inconclusive" as const, errors: [], expectations: [undecided] };
  const { commands } = told(run, "--set wallets.count=5");
  assert.equal(commands, "::warning title=conformance%3A a%2Cb inconclusive::50 %25%0D%0A::error::x%0A::error::y\n");
});

test("an interrupted run gets a GitHub annotation, but a passing run doesn't", () => {
  const passed = { ...report, verdict: "passed" as const, errors: [], expectations: report.expectations.slice(0, 1) };
  assert.equal(told(passed).commands, "");
  const interrupted = { ...passed, verdict: "interrupted" as const, why: "by SIGINT" };
  assert.equal(told(interrupted).commands, "::error title=conformance%3A interrupted::by SIGINT\n");
});

test("special characters in cells don't break the table in the GitHub step summary", () => {
  const [expectation] = report.expectations;
  assert.ok(expectation);
  const { summary } = told({
    ...report,
    errors: [],
    why: "a|b <i>\nc",
    expectations: [{ ...expectation, summary: "x | y\n`z`" }],
  });
  assert.equal(
    summary,
    `
### conformance: failed

a\\|b &lt;i> c

| Expectation | Outcome | Found |
|---|---|---|
| liveness | passed | x \\| y \\\`z\\\` |


Run run-1, seed \`s33d\`
`,
  );
});

test("the GitHub step summary stays below 1 MiB, keeps room for failures, and counts what it leaves out", () => {
  const passed = { ...report, verdict: "passed" as const, why: "x".repeat(900), errors: [], expectations: [] };
  assert.match(told(passed).summary, /^\n\*\*conformance: passed\.\*\* x+\. Run run-1, seed `s33d`\n$/);
  const failed = { ...report, why: "y".repeat(7_000) };
  const { summary, notice } = told([
    ...Array.from({ length: 1_200 }, () => passed),
    ...Array.from({ length: 100 }, () => failed),
  ]);
  assert.ok(Buffer.byteLength(summary + notice) < 2 ** 20);
  const [green, red] = [/: passed\./g, /: failed\n/g].map((pattern) => summary.match(pattern)?.length ?? 0);
  assert.ok(green && red);
  assert.ok(notice.includes(`Not listed: ${1_200 - green} passed, ${100 - red} failed`), notice);
});

test("the tenth GitHub error annotation counts the further errors that GitHub wouldn't show", () => {
  const lines = told(new Array(8).fill(report)).commands.trimEnd().split("\n");
  assert.deepEqual(lines.slice(9), ["::error title=nomos-run::The log has 7 more errors; GitHub shows only ten."]);
});
