import assert from "node:assert/strict";
import test from "node:test";
import { whyNoClaim } from "../../../../lib/workloads/steps/nodes/claim-time.ts";

const at = (slot: number, tipSlot: number, epochSlots = 18) =>
  whyNoClaim({ slot, tipSlot, epochSlots, slotsToInclude: 30 });

test("a reward claim waits for the first block of a new epoch", () => {
  assert.equal(at(36, 35), "its chain has no block of epoch 2 yet");
  assert.equal(at(36, 36), null);
});

test("a reward claim is delayed near the end of an epoch, but by at most half an epoch", () => {
  assert.equal(at(45, 44), null);
  assert.equal(at(46, 44), "epoch 2 ends in 8 slots, and a claim would expire with it");
  assert.equal(at(470, 469, 500), null);
  assert.match(`${at(471, 469, 500)}`, /ends in 29 slots/);
});
