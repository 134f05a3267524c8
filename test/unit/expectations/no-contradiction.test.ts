import assert from "node:assert/strict";
import test from "node:test";
import { noContradiction } from "../../../lib/expectations/no-contradiction.ts";
import { optionsOf, planOf, Recording } from "../../support/recording.ts";

const plan = planOf({ validators: 3, executors: 0 });
const judge = (recording: Recording) => noContradiction.judge(recording.evidence(), optionsOf(noContradiction));

/** Records ten blocks by alternating leaders. */
function run(): Recording {
  const recording = new Recording(plan).boot();
  for (let height = 1; height <= 10; height++) recording.block(height, { leader: `validator-${height % 3}` });
  return recording;
}

test("the no-contradiction check allows two leaders in one slot, and one leader in two slots", () => {
  const recording = run().block(11, { slot: 11, leader: "validator-0" });
  recording.block(11, { slot: 11, branch: "x", parent: "b10", leader: "validator-1", on: ["validator-1"] });
  const judgement = judge(recording);
  assert.equal(judgement.outcome, "passed");
  assert.match(judgement.summary, /^12 signed blocks and 34 status reports were checked, with no contradiction$/);
});

test("the no-contradiction check fails when a leader signs two blocks for one slot, and names both", () => {
  const recording = run().block(11, { slot: 11, leader: "validator-1" });
  recording.block(11, { slot: 11, branch: "x", parent: "b10", leader: "validator-1", on: ["validator-2"] });
  const judgement = judge(recording);
  assert.equal(judgement.outcome, "failed");
  assert.equal(judgement.summary, "validator-1 signed two blocks for one slot, 1 slot");
  assert.deepEqual(judgement.findings, [
    "validator-1 signed 2 blocks for slot 11: b11 at height 11, first seen on validator-0 at 22.5s; x11 at height 11, first seen on validator-2 at 22.5s",
  ]);
});

test("the no-contradiction check fails when a node's blocks contradict its reported height, and names both heights", () => {
  const recording = run().at(21_000, "node.contradiction", {
    node: "validator-2",
    about: "height",
    tip: "b10",
    said: "15",
    seen: "10",
  });
  const judgement = judge(recording);
  assert.equal(judgement.outcome, "failed");
  assert.match(judgement.summary, /^validator-2 made false statements about the chain, 1 time$/);
  assert.deepEqual(judgement.findings, [
    "validator-2 reported the height of its tip b10 as 15 at 21s, but its blocks show 10",
  ]);
});

test("the no-contradiction check is inconclusive when no node reported its chain", () => {
  assert.equal(judge(new Recording(plan).boot()).outcome, "inconclusive");
});

test("the no-contradiction check excuses a leader's two blocks for one slot only if its clock was shifted and its disk wiped beforehand", () => {
  const twice = (recording: Recording) =>
    recording
      .block(11, { slot: 11, leader: "validator-1" })
      .block(11, { slot: 11, branch: "x", parent: "b10", leader: "validator-1", on: ["validator-2"] });
  const wipe = (recording: Recording, t: number) =>
    recording
      .at(t, "fault.started", { fault: "f0", kind: "wipe", target: "validator-0, validator-1" })
      .at(t + 1_000, "fault.ended", { fault: "f0" });
  const shift = (recording: Recording, offsetMs: number) =>
    recording.at(20_000, "node.clock", { node: "validator-1", offsetMs });
  assert.equal(judge(twice(wipe(run(), 20_000))).outcome, "failed");
  assert.equal(judge(twice(shift(run(), 4_000))).outcome, "failed");
  assert.equal(judge(twice(wipe(shift(run(), 4_000), 20_000))).outcome, "passed");
  assert.equal(judge(twice(wipe(shift(run(), -4_000), 20_000))).outcome, "passed");
  assert.equal(judge(wipe(twice(shift(run(), 4_000)), 50_000)).outcome, "failed", "the wipe came afterwards");
});
