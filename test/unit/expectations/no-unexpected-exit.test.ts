import assert from "node:assert/strict";
import test from "node:test";
import { noUnexpectedExit } from "../../../lib/expectations/no-unexpected-exit.ts";
import { optionsOf, planOf, Recording } from "../../support/recording.ts";

const plan = planOf({ validators: 2, executors: 0 });
const judge = (recording: Recording) => noUnexpectedExit.judge(recording.evidence(), optionsOf(noUnexpectedExit));

test("the no-unexpected-exit check passes when every node exit was caused by the runner", () => {
  const recording = new Recording(plan).boot();
  recording.at(9_000, "node.ended", { node: "validator-1", start: 1, expected: true, why: "SIGTERM, as asked" });
  assert.equal(judge(recording).outcome, "passed");
});

test("the no-unexpected-exit check fails on an unexpected exit, and names the node, time and cause", () => {
  const recording = new Recording(plan).boot();
  recording.at(9_000, "node.ended", { node: "validator-1", start: 1, expected: false, why: "SIGSEGV, not by us" });
  const judgement = judge(recording);
  assert.equal(judgement.outcome, "failed");
  assert.match(judgement.summary, /^validator-1 ended unexpectedly/);
  assert.deepEqual(judgement.findings, ["validator-1, start 1, ended at 9s: SIGSEGV, not by us"]);
});

test("the no-unexpected-exit check is inconclusive when no node was started", () => {
  assert.equal(judge(new Recording(plan)).outcome, "inconclusive");
});
