import assert from "node:assert/strict";
import test from "node:test";
import { createComposeDeployer } from "../../../lib/deployers/compose/compose.ts";
import { createLocalDeployer } from "../../../lib/deployers/local/local.ts";
import { createSimulationDeployer } from "../../../lib/deployers/simulation/simulation.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import { type CustomNodeKind, nodeKind } from "../../../lib/plan/topology/custom-node-kind.ts";
import { RefusedPlan } from "../../../lib/plan/written.ts";
import { type ScenarioBuilder, scenario } from "../../../lib/scenario/builder/scenario.ts";
import { leaders, one } from "../../../lib/workloads/faults/targets.ts";
import { registryOf } from "../../support/simulate.ts";

const kind = nodeKind({
  name: "own",
  capabilities: ["node.restart"],
  render: () => ({ files: [], program: "/bin/true", args: [], env: {} }),
  connect: () => null,
  lacks: async () => null,
});

const local = createLocalDeployer({ openTransport: () => assert.fail("nothing is started") });
const compose = createComposeDeployer({ env: {}, openTransport: () => assert.fail("nothing is started") });
const registry = registryOf([local, compose, createSimulationDeployer()]);

/** Returns the code and message of each problem in a plan that uses the custom node kind. */
function refusals(write: (own: ScenarioBuilder) => ScenarioBuilder, deployer = "local"): string[] {
  try {
    const own = scenario("own")
      .topologyWith((t) => t.nodes(3))
      .withNodeKind(kind);
    resolve(write(own).build(), { drawnSeed: "own", deployer }, registry);
    return [];
  } catch (error) {
    if (!(error instanceof RefusedPlan)) throw error;
    return error.problems.map(({ code, message }) => `${code} ${message}`);
  }
}

test("a plan for a custom node kind forecasts no blocks and adds no chain expectations", () => {
  const written = scenario("own")
    .topologyWith((t) => t.nodes(3))
    .withNodeKind(kind)
    .build();
  const { plan, forecast } = resolve(written, { drawnSeed: "own" }, registry);
  assert.deepEqual([plan.nodeKind, plan.customNodeKind, plan.da], ["own", true, null]);
  assert.deepEqual(
    plan.expectations.map(({ name }) => name),
    ["no-unexpected-exit", "keep-up"],
  );
  assert.deepEqual([forecast.p, forecast.expectedBlocks, forecast.settleSlots], [0, 0, 0]);
});

test("a custom node kind can't be used with chain features, the simulation or unsupported faults", () => {
  const chain = "a blockchain, but own nodes have none";
  assert.deepEqual(
    refusals((own) => own.wallets(10).transactionsWith((txs) => txs.rate(1))),
    [
      `NR-PLAN-NO-CHAIN the workload transactions needs ${chain}`,
      `NR-PLAN-NO-CHAIN the expectation transaction-inclusion needs ${chain}`,
      `NR-PLAN-NO-CHAIN wallets need ${chain}`,
    ],
  );
  assert.deepEqual(
    refusals((own) => own.expectConsensusLiveness()),
    [`NR-PLAN-NO-CHAIN the expectation liveness needs ${chain}`],
  );
  const byLeader = (own: ScenarioBuilder) =>
    own.enableNodeControl().chaosWith((chaos) => chaos.restart({ at: "5s", targets: leaders() }));
  assert.deepEqual(refusals(byLeader), [`NR-PLAN-NO-CHAIN leaders() needs ${chain}`]);
  const killed = (own: ScenarioBuilder) => own.enableNodeControl().chaosWith((chaos) => chaos.kill({ at: "5s" }));
  assert.deepEqual(refusals(killed), [
    "NR-PLAN-CAPABILITY the workload chaos needs node.kill, but the node kind own can't do that",
  ]);
  const cut = (own: ScenarioBuilder) =>
    own
      .withNodeKind({ ...kind, capabilities: ["node.restart", "link.partition"] })
      .enableNodeControl()
      .chaosWith((chaos) => chaos.partition({ at: "1s", for: "1s", targets: one() }));
  assert.deepEqual([refusals(cut), refusals(cut, "compose")], [[], []]);
  const slow = (own: ScenarioBuilder) =>
    own
      .withNodeKind({ ...kind, capabilities: ["node.restart", "link.delay"] })
      .enableNodeControl()
      .chaosWith((chaos) => chaos.delay({ at: "1s", for: "5s", delay: "3s" }));
  assert.deepEqual(refusals(slow), []);
  assert.deepEqual(refusals(slow, "compose"), [
    "NR-PLAN-CAPABILITY the workload chaos needs link.delay, which the backend compose leaves to the nodes, but own nodes can't do that",
  ]);
  assert.deepEqual(
    refusals((own) => own, "sim"),
    ["NR-SIM-NODE-KIND own nodes can't run on the backend sim, which only runs embedded nodes"],
  );
});

test("custom nodes are fully connected, so a fault can target the link between any two", () => {
  const lossy = (own: ScenarioBuilder) =>
    own
      .withNodeKind({ ...kind, capabilities: ["node.restart", "link.loss"] })
      .enableNodeControl()
      .chaosWith((chaos) =>
        chaos.loss({ at: "1s", for: "1s", loss: 0.5, links: [["validator-1", "validator-2"]], oneWay: true }),
      );
  assert.deepEqual(refusals(lossy, "compose"), []);
});

test("build() rejects an invalid node kind", () => {
  const build = (wrong: unknown) => () =>
    scenario("own")
      .topologyWith((t) => t.nodes(3))
      .withNodeKind(wrong as CustomNodeKind)
      .build();
  assert.throws(build({ name: "own" }), /NR-PLAN-VALUE\s+withNodeKind was given .* without render/);
  assert.throws(build({ ...kind, capabilities: ["clock.offset"] }), /"clock.offset" is not supported for custom nodes/);
  assert.throws(build({ ...kind, name: "a b" }), /NR-PLAN-NAME/);
});
