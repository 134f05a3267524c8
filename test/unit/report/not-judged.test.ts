import assert from "node:assert/strict";
import test from "node:test";
import { foldHistory } from "../../../lib/expectations/diagnosis/fold-history.ts";
import { notJudged } from "../../../lib/expectations/judging/judgements.ts";
import type { RunEvent } from "../../../lib/model/events/events.ts";
import { excused } from "../../../lib/model/evidence/folds/machine-trouble.ts";
import { commandResult } from "../../../lib/report/command-result.ts";
import { reasonsFor } from "../../../lib/report/explanation.ts";
import { createGithubReporter } from "../../../lib/report/github.ts";
import { createJunitReporter } from "../../../lib/report/junit.ts";
import { shownExpectations } from "../../../lib/report/page/shown-metrics.ts";
import { recheckText } from "../../../lib/report/recheck-text.ts";
import { resultsOf } from "../../../lib/report/results.ts";
import { heightOf } from "../../../lib/report/shorten.ts";
import { summaryHtml } from "../../../lib/report/suite/summary-page.ts";
import { highlightsOf, resultText } from "../../../lib/report/summary.ts";
import { verdictBlock, viewOf } from "../../../lib/report/verdict-block.ts";
import type { JudgedExpectation } from "../../../lib/runner/record/judged.ts";
import type { RunReport } from "../../../lib/runner/record/run-report.ts";
import { verdictOf } from "../../../lib/runner/stages/judge.ts";
import { event, header, paper, report } from "./fixture.ts";

function judged(name: string, more: Partial<JudgedExpectation> = {}): JudgedExpectation {
  const judgement = { outcome: "passed", summary: "fine", figures: {}, limits: {}, findings: [] } as const;
  return { expectation: name, kind: name, ...judgement, ...more };
}

function resultOf(run: RunReport) {
  const ended = { ...run, folder: "/runs/a", fields: [], command: "", ...highlightsOf(run) };
  return commandResult({ ended: [ended], planned: 1 });
}

/** Returns what each output says about a run with these judgements. */
function outputsOf(expectations: readonly JudgedExpectation[], events: readonly RunEvent[] = []) {
  const run: RunReport = { ...report, errors: [], expectations, ...verdictOf(expectations, events) };
  const said = { junit: "", annotations: "", jobSummary: "" };
  const junit = createJunitReporter((text) => (said.junit = text), Date.now);
  const github = createGithubReporter((text) => (said.annotations += text), {
    size: () => 0,
    append: (text) => (said.jobSummary += text),
    setNotice: () => undefined,
  });
  for (const reporter of [junit.open(header), github.open(header)]) {
    for (const one of events) reporter.event(one);
    reporter.end(run);
  }
  junit.progress([]);
  return {
    ...said,
    summaryPage: summaryHtml(resultOf(run), "/runs"),
    run,
    terminal: verdictBlock(run, header, events, paper()),
    recheck: recheckText({ ...run, recorded: run, reasons: [], changed: [] }, events, viewOf(header, paper())),
    page: shownExpectations(resultsOf(run, events).rows),
  };
}

const EMPTY = judged("agreement", notJudged("no block was final"));

test("no output counts a check that examined nothing as passed", () => {
  const { run, terminal, recheck, junit, jobSummary, page, summaryPage } = outputsOf([EMPTY, judged("steps")]);
  assert.deepEqual([run.verdict, run.why], ["passed", "1 expectation passed, 1 not judged"]);
  for (const text of [terminal, recheck]) assert.match(text, /^ {2}- agreement +not judged: no block was final$/m);
  assert.match(junit, /errors="0" [^>]*skipped="1".*name="agreement"[^>]*><skipped message="no block was final"/s);
  assert.match(summaryPage, /Checks not judged in 1 run<\/h2><ul><li>agreement: no block was final/);
  assert.match(
    resultText(resultOf(run), paper(), { lists: true }),
    /\nchecks not judged in 1 run: agreement\n1 passed\n$/,
  );
  assert.match(jobSummary, /Not judged: agreement\./);
  assert.deepEqual(
    page.map(({ outcome }) => outcome),
    ["passed", "not judged"],
  );
});

test("a run in which nothing was judged is inconclusive", () => {
  for (const expectations of [[], [EMPTY]]) {
    const { run, terminal, junit, annotations } = outputsOf(expectations);
    assert.equal(run.verdict, "inconclusive");
    for (const text of [terminal, junit, annotations]) assert.match(text, /nothing was judged/);
    assert.match(junit, /errors="1"/);
  }
});

test("all outputs show warnings and known bugs, whether the check passed or failed", () => {
  const warnings = [{ kind: "slow-stop", text: "validator-1 took 9s to stop", fields: {} }];
  const known = [{ id: "lost-tip", title: "a restart forgets the tip", count: 3, unconfirmed: true as const }];
  for (const outcome of ["passed", "failed"] as const) {
    const { run, page, ...texts } = outputsOf([judged("own", { outcome, warnings, known })]);
    for (const text of [...Object.values(texts), JSON.stringify(page)]) {
      assert.ok(text.includes("validator-1 took 9s to stop"), text);
      assert.ok(text.includes("lost-tip (3 times, not confirmed for this build): a restart forgets the tip"), text);
    }
    if (outcome === "passed") assert.equal(run.why, "1 expectation passed, 1 known bug, 1 warning");
  }
});

test("to fit the screen, the verdict merges the lines of default checks before those of the scenario's own checks", () => {
  const standing = ["keep-up", "compatibility", "coverage", "no-contradiction", "no-unexpected-exit"];
  const empty = ["agreement", "leadership", "propagation"].map((name) => judged(name, notJudged("no evidence")));
  const own = Array.from({ length: 9 }, (_, i) => judged(`own-${i}`));
  const all = [...standing.map((name) => judged(name)), ...empty, ...own];
  const rowsOf = (text: string) => heightOf(text.trimEnd().split("\n"), 100);
  const { terminal } = outputsOf(all);
  assert.ok(rowsOf(terminal) <= 20, terminal);
  for (const { expectation } of all) assert.match(terminal, new RegExp(` ${expectation}[, \n]`));
  assert.match(terminal, /^ {2}\+ own-8 +fine$/m);
  assert.match(terminal, /^ {2}- 3 not judged +agreement, leadership, propagation$/m);

  const warnings = Array.from({ length: 60 }, (_, i) => ({
    kind: "odd",
    text: `${i} ${"long ".repeat(50)}`,
    fields: {},
  }));
  for (const outcome of ["passed", "failed"] as const) {
    const crowded = outputsOf([...all, judged("loud", { outcome, warnings })]).terminal;
    assert.ok(rowsOf(crowded) <= 32, crowded);
    assert.match(crowded, /… \d+ more warnings: nomos-run recheck /);
  }
});

test("reports distinguish findings by their kind, and not by their recorded text", () => {
  const [figure, said] = ["transaction-inclusion.inclusionP99Ms", " <= 1s: it was 2s"];
  const details = [{ kind: "result", text: "other words", figure, said }] as const;
  const failed = judged("thresholds", { outcome: "failed", summary: "more words", findings: ["other words"], details });
  const late = { ...failed, ...excused(failed, ["an earlier wording of the trouble"]) };
  const run = { verdict: "inconclusive", expectations: [late], errors: [] } as const;
  const [failure] = resultsOf(run, []).failures;
  assert.equal(failure?.title, "thresholds: the machine may have caused this: p99 latency <= 1s: it was 2s");
  assert.deepEqual(failure.findings, []);
  const history = foldHistory({ plan: header.plan, events: [], occupancy: () => 0.5 });
  assert.deepEqual(reasonsFor(run, [], history)[0]?.culprits, []);
});

test("CI reports include a workload's problem as well as an expectation's", () => {
  const source = { file: "a.scenario.ts", line: 7, column: 1 };
  const events = [
    event(1, "workload.ended", { workload: "reader", outcome: "failed", why: "it broke", figures: {}, source }),
    event(2, "workload.ended", { workload: "writer", outcome: "cancelled", why: "it went on", figures: {} }),
  ];
  for (const outcome of ["failed", "inconclusive"] as const) {
    const { junit, annotations, jobSummary } = outputsOf([judged("own", { outcome })], events);
    assert.match(junit, /name="workload reader" file="a.scenario.ts" line="7".*\n *<failure [^>]*it broke/);
    assert.match(junit, /name="workload writer".*\n *<error [^>]*was abandoned: it went on/);
    assert.match(annotations, /^::error file=a.scenario.ts,line=7,title=.*workload reader failed::it broke$/m);
    assert.match(annotations, /^::warning .*workload writer was abandoned::it went on$/m);
    assert.match(jobSummary, /\| workload writer \| inconclusive \|/);
  }
});
