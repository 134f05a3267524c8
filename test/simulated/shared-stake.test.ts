import assert from "node:assert/strict";
import test from "node:test";
import { createSimulationDeployer } from "../../lib/deployers/simulation/simulation.ts";
import { resolve } from "../../lib/plan/resolve.ts";
import { type ScenarioBuilder, scenario } from "../../lib/scenario/builder/scenario.ts";
import { registryOf, simulate } from "../support/simulate.ts";
import { assertPassed } from "../support/steps.ts";

const network = (validators = 4) => scenario("twins").topologyWith((t) => t.validators(validators).networkFull());
const shared = (written: ScenarioBuilder) => written.topologyWith((t) => t.sharedStake());
const resolved = (written: ScenarioBuilder) =>
  resolve(written.build(), { seed: "1", drawnSeed: "", deployer: "sim" }, registryOf([createSimulationDeployer({})]));

test("two nodes that share a key sign competing blocks on both sides of a partition, and the run passes", async () => {
  const groups = [["validator-1"], ["validator-0", "validator-2", "validator-3"]];
  const written = shared(network())
    .enableNodeControl()
    .chaosWith((chaos) => chaos.partition({ groups, at: "10s", for: "14s" }))
    .withRunDuration("60s");
  const run = await simulate(written.build(), { seed: "twins" });
  assertPassed(run);
  const ofTwins = run.events.filter((event) => event.type === "block.seen").filter(({ leader }) => !leader);
  assert.ok(
    new Set(ofTwins.map(({ slot }) => slot)).size < ofTwins.length,
    "some slot has two blocks of the shared key",
  );
});

test("the forecast counts a stake only once if two nodes share it, and expects longer forks from their competing blocks", () => {
  const firstSeen = (written: ScenarioBuilder) =>
    resolved(written.topologyWith((t) => t.tieBreak("first-seen").activeSlotCoeff(0.2)).withRunDuration("5m")).forecast;
  const [alone, twins] = [firstSeen(network(3)), firstSeen(shared(network(4)))];
  assert.ok(Math.abs(alone.p - twins.p) < 1e-9);
  assert.ok(
    twins.naturalConflict > 1_000 * alone.naturalConflict,
    `${twins.naturalConflict}, ${alone.naturalConflict}`,
  );
});

test("a shared stake is refused with only one node, if the second node has its own stake, or with expectFairShare", () => {
  assert.throws(() => resolved(shared(network(1))), /needs two nodes/);
  assert.throws(() => resolved(shared(network()).topologyWith((t) => t.stake(1, 500))), /can't have one of its own/);
  assert.throws(() => resolved(shared(network()).expectFairShare()), /have no fair shares/);
});
