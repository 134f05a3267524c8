import assert from "node:assert/strict";
import test from "node:test";
import { readSet } from "../../../lib/cli/planning/plan-flags.ts";
import { builtIn } from "../../../lib/cli/registry.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import { RefusedPlan } from "../../../lib/plan/written.ts";
import { scenario } from "../../../lib/scenario/builder/scenario.ts";

function planned(validators: number, executors: number, ...sets: string[]) {
  const written = scenario("sized")
    .topologyWith((t) => t.networkChain().validators(validators).executors(executors).stake(validators, 7))
    .build();
  return resolve(written, { drawnSeed: "s", sets: sets.map((set) => readSet(set)) }, builtIn().registry);
}

test("a flag for the number of nodes gives the plan that the scenario would give with that number", () => {
  for (const set of ["validators=5", "topology.validators=5", "nodes=6", "topology.nodes=6"]) {
    assert.deepEqual(planned(2, 1, set).plan, planned(5, 1).plan, set);
  }
  assert.deepEqual(planned(2, 1, "nodes=6", "executors=2").plan, planned(4, 2).plan);
});

test("flags can set fields of the nodes that a node-count flag has added", () => {
  const { plan } = planned(2, 1, "topology.nodes.validator-3.stake=9", "validators=4");
  assert.deepEqual(
    plan.topology.nodes.map(({ stake }) => stake),
    [1_000, 1_000, 1_000, 9, 7],
  );
});

test("an unusable number of nodes is refused with its flag", () => {
  for (const [set, message] of [
    ["nodes=0", /can't be "0"/],
    ["validators=2.5", /can't be "2\.5"/],
    ["validators=65001", /can't be "65001"/],
    ["executors=0", /calls stake\(\) for executor-0, which the network would no longer have/],
  ] as const) {
    assert.throws(
      () => planned(2, 1, set),
      (thrown) =>
        thrown instanceof RefusedPlan &&
        thrown.problems.some((problem) => problem.at === `--set ${set}` && message.test(problem.message)),
      set,
    );
  }
});
