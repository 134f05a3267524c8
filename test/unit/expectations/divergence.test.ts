import assert from "node:assert/strict";
import test from "node:test";
import { divergence } from "../../../lib/expectations/divergence.ts";
import { optionsOf, planOf, Recording } from "../../support/recording.ts";

test("the divergence check finds nodes with different final blocks even in a long run", () => {
  const nodes = 30;
  const heights = 5_000;
  const plan = planOf({ validators: nodes, executors: 0 });
  const names = plan.topology.nodes.map(({ name }) => name);
  const recording = new Recording(plan).boot().opened(2, 1);
  for (let height = 1; height <= heights; height++) {
    recording.block(height, { on: names.slice(1) });
    recording.block(height, { branch: "x", on: names.slice(0, 1), ...(height === 1 && { parent: "b0" }) });
  }
  const judgement = divergence.judge(recording.closed(heights, heights).evidence(), optionsOf(divergence));
  assert.equal(judgement.outcome, "passed", judgement.summary);
  assert.equal(judgement.figures.highestFinal, heights - plan.consensus.k);
});
