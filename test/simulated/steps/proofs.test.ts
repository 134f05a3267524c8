import assert from "node:assert/strict";
import test from "node:test";
import { must } from "../../../lib/core/errors.ts";
import { Excuses } from "../../../lib/model/evidence/judgement/excuses.ts";
import type { StepsFunction } from "../../../lib/workloads/steps/steps.ts";
import { simulateSteps } from "../../support/steps.ts";

/** Runs failing steps, and returns the outcome that they would get if the machine had stalled throughout the run. */
async function outcomeInTrouble(steps: StepsFunction) {
  const { events, report } = await simulateSteps(steps);
  const seq = events.findIndex(({ type }) => type === "window.opened");
  const stall = { v: 1, seq, t: 600_000, type: "machine.stalled", ms: 600_000, asleep: false } as const;
  const judged = must(
    report.expectations.find(({ kind }) => kind === "steps"),
    "the judgement of the steps",
  );
  return new Excuses([...events, stall]).weigh(judged, true).outcome;
}

test("a problem on the host machine excuses a step's missed deadline, but never a wrong value", async () => {
  assert.equal(
    await outcomeInTrouble(({ nodes, expect }) => expect(nodes).toReachHeight(99, { within: "2s" })),
    "inconclusive",
  );
  assert.equal(await outcomeInTrouble(async ({ expect }) => expect(10).toBe(11)), "failed");
  assert.equal(await outcomeInTrouble(async () => assert.equal(10, 11)), "failed");
});
