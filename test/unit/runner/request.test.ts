import assert from "node:assert/strict";
import test from "node:test";
import { findUntested } from "../../../lib/runner/stages/request.ts";
import { planOf, Recording } from "../../support/recording.ts";

const NODES = { validators: 1, executors: 0 };
const untested = (run: Recording) => findUntested(run.evidence().plan, run.evidence().events).map(({ why }) => why);

test("an era is untested until a block of it has been seen", () => {
  const epoch = { stakeStabilization: 1, nonceBuffer: 1, nonceStabilization: 1 };
  const consensus = { slotMs: 1_000, k: 2, f: 0.5, tieBreak: "first-seen" } as const;
  const run = new Recording(planOf(NODES, { consensus, chain: { epoch, eras: [{ epoch: 1 }] } })).boot();
  assert.deepEqual(untested(run.block(1, { slot: 11 })), ["the run saw no block of the era that begins at slot 12"]);
  assert.deepEqual(untested(run.block(2, { slot: 12 })), []);
});

test("an operation that the build lacks is untested only if the scenario names it", () => {
  const run = new Recording(planOf(NODES)).boot().at(100, "operation.unsupported", { names: ["claim"] });
  assert.deepEqual(untested(run), []);
  run.at(200, "operation.unsupported", { names: ["claim", "deposit"], asked: ["deposit"] });
  assert.deepEqual(untested(run), ["this build can't carry deposit"]);
});
