import assert from "node:assert/strict";
import test from "node:test";
import { foldStakeAlive } from "../../../../lib/model/evidence/folds/reach.ts";
import { findWindow } from "../../../../lib/model/evidence/folds/window.ts";
import { planOf, Recording } from "../../../support/recording.ts";

const plan = planOf({ validators: 3, executors: 2 });

function alive(write: (recording: Recording) => void) {
  const recording = new Recording(plan).boot().opened(2, 1);
  write(recording);
  const search = findWindow(recording.closed(40, 1).events);
  assert.ok("window" in search);
  return foldStakeAlive(recording, search.window);
}

const counts = (write: (recording: Recording) => void, slots: readonly number[]) => {
  const fold = alive(write);
  return slots.map((slot) => fold.stakes(slot).length);
};

/** Returns the number of nodes that could extend the chain in each of these slots. */
const responsive = (write: (recording: Recording) => void, slots: readonly number[]) => {
  const fold = alive(write);
  return slots.map((slot) => plan.topology.nodes.filter(({ name }) => fold.counts(slot, name)).length);
};

test("all stake counts as online while no node is down", () => {
  assert.deepEqual(
    counts(() => undefined, [2, 3, 40]),
    [5, 5, 5],
  );
});

test("a restarted node's stake counts as online again once the node has been up for a full slot", () => {
  const restart = (recording: Recording) => {
    recording.at(10_100, "node.ended", { node: "validator-1", start: 1, expected: true, why: "" });
    recording.at(10_200, "node.started", { node: "validator-1", start: 2, handle: "", by: "fault" });
    recording.at(12_500, "node.answered", { node: "validator-1", start: 2 });
  };
  // The node was down in parts of slots 5 and 6, and gets slot 7 to catch up.
  assert.deepEqual(counts(restart, [4, 5, 6, 7, 8]), [5, 4, 4, 4, 5]);
  assert.equal(alive(restart).slotsWithout("validator-1"), 3);
});

test("an unresponsive node counts as offline from before its timeout was noticed", () => {
  const silence = (recording: Recording) => {
    recording.at(20_500, "node.reachable", { node: "executor-0", reachable: false, why: "timeout" });
    recording.at(24_500, "node.reachable", { node: "executor-0", reachable: true, why: "answers" });
  };
  assert.deepEqual(responsive(silence, [8, 9, 12, 13, 14]), [5, 4, 4, 4, 5]);
  assert.deepEqual(counts(silence, [8, 9, 12, 13, 14]), [5, 5, 5, 5, 5], "its blocks are still expected");
});

test("no blocks are expected from a node that is silent because it was paused", () => {
  const node = "executor-0";
  const slowToWake = (recording: Recording) => {
    recording.at(18_000, "node.paused", { node, paused: true });
    recording.at(20_000, "node.reachable", { node, reachable: false, why: "timeout" });
    recording.at(24_000, "node.paused", { node, paused: false });
    recording.at(40_500, "node.reachable", { node, reachable: true, why: "answers" });
  };
  assert.deepEqual(counts(slowToWake, [6, 10, 19, 22]), [5, 4, 4, 5]);
});

test("a node that never answered never counts as online", () => {
  const recording = new Recording(plan);
  recording.at(0, "chain.scheduled", { chainStart: 0, slotMs: 2_000 });
  for (const { name } of plan.topology.nodes.slice(1)) recording.at(100, "node.answered", { node: name, start: 1 });
  recording.opened(2, 1).closed(10, 1);
  const search = findWindow(recording.events);
  assert.ok("window" in search);
  const fold = foldStakeAlive(recording, search.window);
  assert.equal(fold.slotsWithout("validator-0"), 9);
});

test("only one node's stake counts as online when the hub of a star is down", () => {
  const ended = (recording: Recording) => {
    recording.at(10_100, "node.ended", { node: "validator-0", start: 1, expected: true, why: "" });
  };
  assert.deepEqual(counts(ended, [3, 5, 40]), [5, 1, 1]);
});

test("a node counts as online again only when all of its overlapping faults have ended", () => {
  const node = "validator-1";
  const clock = (recording: Recording, t: number, offsetMs: number) =>
    recording.at(t, "node.clock", { node, offsetMs });
  const pause = (recording: Recording, t: number, paused: boolean) => recording.at(t, "node.paused", { node, paused });
  const end = (recording: Recording, t: number) =>
    recording.at(t, "node.ended", { node, start: 1, expected: true, why: "" });
  const answer = (recording: Recording, t: number) => recording.at(t, "node.answered", { node, start: 2 });
  const within = (write: (recording: Recording) => void) => counts(write, [8, 20, 38]);
  assert.deepEqual(
    within((recording) => {
      clock(recording, 10_000, -5_000);
      answer(end(recording, 12_000), 14_000);
      clock(recording, 60_000, 0);
    }),
    [4, 4, 5],
    "restarted while its clock is off",
  );
  assert.deepEqual(
    within((recording) => {
      clock(recording, 10_000, -5_000);
      pause(pause(recording, 12_000, true), 14_000, false);
      clock(recording, 60_000, 0);
    }),
    [4, 4, 5],
    "paused while its clock is off",
  );
  assert.deepEqual(
    within((recording) => {
      pause(end(pause(recording, 10_000, true), 12_000), 12_010, false);
      answer(recording, 60_000);
    }),
    [4, 4, 5],
    "stopped while it is paused",
  );
});

test("an unresponsive node counts as online only if an API server outage explains all of its downtime", () => {
  const silentUntil = (t: number) => (recording: Recording) => {
    recording.at(20_000, "backend.away", { ms: 1_500 });
    recording.at(20_500, "node.reachable", { node: "executor-0", reachable: false, why: "timeout" });
    recording.at(30_000, "backend.away", { ms: 10_000 });
    recording.at(t, "node.reachable", { node: "executor-0", reachable: true, why: "answers" });
  };
  assert.deepEqual(responsive(silentUntil(31_000), [9, 12, 15]), [5, 5, 5]);
  assert.deepEqual(responsive(silentUntil(50_000), [20, 24]), [4, 4]);
});
