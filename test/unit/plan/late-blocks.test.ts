import assert from "node:assert/strict";
import test from "node:test";
import { createSimulationDeployer } from "../../../lib/deployers/simulation/simulation.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import type { ChaosBuilder, Delay } from "../../../lib/scenario/builder/chaos.ts";
import { type ScenarioBuilder, scenario } from "../../../lib/scenario/builder/scenario.ts";
import { leaders } from "../../../lib/workloads/faults/targets.ts";
import { registryOf } from "../../support/simulate.ts";

type Layout = "networkChain" | "networkStar" | "networkFull";
const registry = registryOf([createSimulationDeployer()]);

const resolved = (plan: ScenarioBuilder) =>
  resolve(plan.build(), { seed: "1", drawnSeed: "", deployer: "sim", profile: undefined }, registry);
const forks = (plan: ScenarioBuilder) => resolved(plan).warnings.filter(({ code }) => code === "NR-PLAN-FORKS");

function network(layout: Layout, nodes: number, faults: (chaos: ChaosBuilder) => ChaosBuilder, f = 0.9) {
  return scenario("late-blocks")
    .topologyWith((t) => t[layout]().validators(nodes).activeSlotCoeff(f))
    .enableNodeControl()
    .chaosWith(faults)
    .withRunDuration("140s");
}

const delayed = (layout: Layout, nodes: number, delay: Delay, f?: number) =>
  network(layout, nodes, (chaos) => chaos.delay({ at: "10s", for: "110s", ...delay }), f);

test("plan warns that delays add up over the hops of a chain topology, and names a delay that is safe", () => {
  const [warning] = forks(delayed("networkChain", 10, { delay: "1800ms" }));
  assert.match(warning?.message ?? "", /^a block takes up to 16.* over the 9 links from validator-0 to validator-9/);
  assert.match(warning?.hint ?? "", /below 202ms/);
  assert.deepEqual(forks(delayed("networkChain", 10, { delay: "201ms" })), []);
});

const WARNED: Readonly<Record<string, ScenarioBuilder>> = {
  "a delay below half a slot in a long chain": delayed("networkChain", 20, { delay: "900ms" }),
  "the two hops of a star": delayed("networkStar", 5, { delay: "1200ms" }),
  jitter: delayed("networkChain", 6, { delay: "100ms", jitter: "900ms" }),
  "one direction": delayed("networkChain", 6, { delay: "900ms", oneWay: true }),
  "a target that the run chooses": delayed("networkChain", 6, { delay: "1500ms", targets: leaders() }),
  "short delays with hardly a break": delayed("networkChain", 10, { delay: "1800ms", for: "4s", every: "5s" }),
  "two delays of different links": network("networkChain", 6, (chaos) =>
    chaos
      .delay({ at: "10s", for: "100s", delay: "1200ms", links: [["validator-0", "validator-1"]] })
      .delay({ at: "20s", for: "100s", delay: "1200ms", links: [["validator-4", "validator-5"]] }),
  ),
  "a hundred simulated hops without any fault": scenario("long").topologyWith((t) =>
    t.networkChain().validators(100).slotDuration("1s"),
  ),
};

for (const [name, plan] of Object.entries(WARNED)) {
  test(`plan warns of late blocks: ${name}`, () => assert.equal(forks(plan).length, 1));
}

const HARMLESS: Readonly<Record<string, ScenarioBuilder>> = {
  "a full mesh": delayed("networkFull", 10, { delay: "1800ms" }),
  "one slow link of a chain": delayed("networkChain", 6, { delay: "1500ms", targets: "validator-0" }),
  "a delay that ends before blocks are final": delayed("networkChain", 10, { delay: "1800ms", for: "8s" }),
  "blocks that are much rarer than late": delayed("networkStar", 5, { delay: "1200ms" }, 0.05),
  "a scenario that expects divergence": delayed("networkChain", 10, { delay: "1800ms" }).expectDivergence(),
};

for (const [name, plan] of Object.entries(HARMLESS)) {
  test(`plan doesn't warn of late blocks: ${name}`, () => assert.deepEqual(forks(plan), []));
}

test("plan warns that losses add up over the hops of a chain topology, and names a loss that is safe", () => {
  const warnings = (layout: Layout, loss: number, more = {}) =>
    resolved(network(layout, 20, (chaos) => chaos.loss({ at: "10s", for: "110s", loss, ...more }))).warnings;
  const [warning] = warnings("networkChain", 0.3);
  assert.equal(warning?.code, "NR-PLAN-PARTITION");
  assert.match(warning.message, /losses add up over the 19 links of the chain/);
  const safe = Number(/at most (0\.\d+)/.exec(warning.hint ?? "")?.[1]);
  assert.ok(safe >= 0.03 && safe < 0.1, warning.hint);
  assert.deepEqual(warnings("networkChain", safe), []);
  assert.deepEqual(warnings("networkChain", 0.3, { for: "10s" }), []);
  assert.deepEqual(warnings("networkChain", 0.3, { targets: leaders() }), []);
  assert.deepEqual(warnings("networkFull", 0.3), []);
});

test("the convergence check's default limit depends on the slot length, the block rate and the faults", () => {
  const limit = (plan: ScenarioBuilder) =>
    resolved(plan.expectConvergence()).plan.expectations.find(({ kind }) => kind === "convergence")?.options[
      "withinMs"
    ];
  const restart = (chaos: ChaosBuilder) => chaos.restart({ at: "10s" });
  assert.equal(limit(network("networkFull", 4, restart)), 10_000);
  assert.equal(limit(network("networkFull", 4, restart).mapTopology((t) => t.slotDuration("20s"))), 100_000);
  assert.equal(limit(network("networkFull", 4, restart, 0.3)), 90_000);
  assert.equal(limit(network("networkFull", 4, (chaos) => chaos.loss({ at: "10s", loss: 0.1 }))), 40_000);
  const ahead = (chaos: ChaosBuilder) => chaos.clockOffset({ at: "10s", for: "4s", offset: "6s" });
  assert.equal(limit(network("networkFull", 4, ahead)), 46_000);
});
