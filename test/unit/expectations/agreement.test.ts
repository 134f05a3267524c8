import assert from "node:assert/strict";
import test from "node:test";
import { agreement } from "../../../lib/expectations/agreement.ts";
import { optionsOf, planOf, Recording } from "../../support/recording.ts";

const plan = planOf({ validators: 3, executors: 0 });
const judge = (recording: Recording) => agreement.judge(recording.evidence(), optionsOf(agreement));

test("the agreement check passes when nodes finalise the same blocks", () => {
  const recording = new Recording(plan).boot().block(1).opened(2, 1);
  for (let height = 2; height <= 30; height++) recording.block(height);
  const judgement = judge(recording.closed(30, 30));
  assert.equal(judgement.outcome, "passed", judgement.summary);
  assert.equal(judgement.figures.highestFinal, 20);
});

test("the agreement check reports agreement only up to the final height that all nodes have reached", () => {
  const recording = new Recording(plan).boot().block(1).opened(2, 1);
  for (let height = 2; height <= 30; height++) {
    recording.block(height, height <= 14 ? {} : { on: ["validator-0", "validator-2"] });
  }
  assert.equal(
    judge(recording.closed(30, 30)).summary,
    "3 nodes agree on every final block, up to height 4 (validator-1 got no further, others to 20)",
  );
});

test("the agreement check accepts a short fork above the LIB", () => {
  const recording = new Recording(plan).boot().block(1).opened(2, 1);
  recording.block(2, { branch: "x", parent: "b1", on: ["validator-2"] });
  for (let height = 2; height <= 30; height++) recording.block(height);
  assert.equal(judge(recording.closed(30, 30)).outcome, "passed");
});

test("the agreement check fails on a conflict below the LIB, and names its height, blocks and nodes", () => {
  const recording = new Recording(plan).boot().block(1).block(2).opened(3, 2);
  for (let height = 3; height <= 30; height++) {
    recording.block(height, { on: ["validator-0", "validator-1"] });
    recording.block(height, { branch: "x", parent: height === 3 ? "b2" : `x${height - 1}`, on: ["validator-2"] });
  }
  const judgement = judge(recording.closed(30, 30));
  assert.equal(judgement.outcome, "failed");
  assert.equal(judgement.figures.firstConflict, 3);
  assert.match(
    judgement.summary,
    /b3 on validator-0 and validator-1, x3 on validator-2; in a healthy network .* 1\.6e-21$/,
  );
  assert.match(judgement.findings[0] ?? "", /block b3 .* is final at height 3 for validator-0 and validator-1/);
  assert.match(judgement.findings[1] ?? "", /block x3 .* is final at height 3 for validator-2/);
});

test("the agreement check fails when a node reverts a final block", () => {
  const recording = new Recording(plan).boot().block(1).block(2).opened(3, 2);
  for (let height = 3; height <= 20; height++)
    recording.block(height, { branch: "x", parent: height === 3 ? "b2" : `x${height - 1}`, on: ["validator-2"] });
  for (let height = 3; height <= 30; height++) recording.block(height, { on: ["validator-2"] });
  const judgement = judge(recording.closed(30, 30));
  assert.equal(judgement.outcome, "failed");
  assert.match(judgement.summary, /first at height 3: b3 on validator-2, x3 on validator-2/);
});

test("the agreement check is inconclusive when fewer than two nodes finalise a block", () => {
  const recording = new Recording(plan).boot().block(1).opened(2, 1);
  for (let height = 2; height <= 8; height++) recording.block(height);
  const judgement = judge(recording.closed(8, 8));
  assert.equal(judgement.outcome, "inconclusive");
  assert.match(judgement.summary, /finality takes 10 blocks/);
});

test("the agreement check is inconclusive when a node no longer answers at the end", () => {
  const judged = (silentAt: number, answersAgainAt: number | null = null) => {
    const recording = new Recording(plan).boot().block(1).opened(2, 1);
    for (let height = 2; height <= 30; height++) recording.block(height, { on: ["validator-1", "validator-2"] });
    recording.at(silentAt, "node.reachable", { node: "validator-0", reachable: false, why: "no answer in 2s" });
    if (answersAgainAt !== null)
      recording.at(answersAgainAt, "node.reachable", { node: "validator-0", reachable: true, why: "answers" });
    return judge(recording.closed(30, 30));
  };
  const judgement = judged(7_000);
  assert.equal(judgement.outcome, "inconclusive");
  assert.match(judgement.summary, /^validator-0 no longer answered at the end, .* 2 nodes agree up to height 20/);
  assert.deepEqual(judgement.findings, ["validator-0 has not answered since 7s: no answer in 2s"]);
  assert.equal(judged(7_000, 45_000).outcome, "passed");
  // The judged window closes at 64 s. On a busy machine, a healthy node may miss one or two requests.
  assert.equal(judged(59_000).outcome, "inconclusive");
  assert.equal(judged(60_000).outcome, "passed");
});

test("the agreement check ignores events after the judged window has closed", () => {
  const recording = new Recording(plan).boot().block(1).opened(2, 1);
  for (let height = 2; height <= 30; height++) recording.block(height);
  recording.closed(30, 30);
  for (let height = 2; height <= 45; height++)
    recording.block(height, { branch: "x", parent: height === 2 ? "b1" : `x${height - 1}`, on: ["validator-1"] });
  assert.equal(judge(recording).outcome, "passed");
});
