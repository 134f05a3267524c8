import assert from "node:assert/strict";
import test from "node:test";
import { builtIn } from "../../../../lib/cli/registry.ts";
import { must } from "../../../../lib/core/errors.ts";
import { resolve } from "../../../../lib/plan/resolve.ts";
import { stageDeadlines } from "../../../../lib/runner/stage-runner.ts";
import type { ChaosBuilder } from "../../../../lib/scenario/builder/chaos.ts";
import { type ScenarioBuilder, scenario } from "../../../../lib/scenario/builder/scenario.ts";
import { slownessMs } from "../../../../lib/workloads/faults/slowness.ts";
import { all } from "../../../../lib/workloads/faults/targets.ts";

const { registry } = builtIn();
const at = "30s";

const network = (faults: (chaos: ChaosBuilder) => ChaosBuilder) =>
  scenario("faults")
    .topologyWith((t) => t.networkFull().validators(4))
    .enableNodeControl()
    .chaosWith(faults)
    .withRunDuration("4m");
const killed = () => network((chaos) => chaos.kill({ at }));

function planned(written: ScenarioBuilder, nodeKind: string, set: Readonly<Record<string, string>> = {}) {
  const sets = Object.entries(set).map(([path, value]) => ({ path, value, at: `--set ${path}=${value}` }));
  return resolve(written.build(), { drawnSeed: "1", nodeKind, sets }, registry);
}

test("the recovery time and the heal stage's deadline depend on the node kind and the block rate", () => {
  const limits = (name: string, set?: Readonly<Record<string, string>>) => {
    const { plan, forecast } = planned(killed(), name, set);
    const kind = must(registry.nodeKinds.get(name), name);
    return [slownessMs(plan, kind), stageDeadlines(plan, forecast, kind).heal];
  };
  assert.deepEqual(limits("reference"), [0, 180_000]);
  assert.deepEqual(limits("reference", { "consensus.f": "0.2" }), [140_000, 320_000]);
  assert.deepEqual(limits("logos"), [130_000, 250_000]);
});

test("the heal stage waits for new pods only if faults remove pods", () => {
  const healMs = (outages: "process" | "pod") => {
    const written = killed().withKubernetes({ outages }).build();
    const { plan, forecast } = resolve(written, { drawnSeed: "1", deployer: "k8s" }, registry);
    return stageDeadlines(plan, forecast, must(registry.nodeKinds.get(plan.nodeKind), "the kind")).heal;
  };
  assert.deepEqual([healMs("process"), healMs("pod")], [180_000, 362_000]);
});

test("the convergence check is allowed on logos nodes, where it gets a higher default limit but keeps an explicit one", () => {
  const withinMs = (written: ScenarioBuilder, name: string, set?: Readonly<Record<string, string>>) =>
    planned(written, name, set).plan.expectations.find(({ kind }) => kind === "convergence")?.options["withinMs"];
  assert.equal(withinMs(killed().expectConvergence(), "reference"), 10_000);
  assert.equal(withinMs(killed().expectConvergence(), "logos"), 140_000);
  assert.equal(withinMs(killed().expectConvergence({ within: "10s" }), "logos"), 10_000);
  const set = { "expectations.convergence.options.withinMs": "20s" };
  assert.equal(withinMs(killed().expectConvergence(), "logos", set), 20_000);
});

test("all nodes may be stopped at once, unless they would lose their chain", () => {
  const targets = all();
  for (const kind of ["restart", "stop", "kill"] as const) {
    const written = () => network((chaos) => chaos.maxUnavailable(4)[kind]({ at, targets }));
    for (const name of ["reference", "logos"]) planned(written(), name);
    assert.throws(() => planned(written(), "nomos"), /would lose the chain: nomos nodes start again at the genesis/);
  }
  assert.throws(() => network((chaos) => chaos.restart({ at, targets })).build(), /Call maxUnavailable\(4\)/);
  assert.throws(() => network((chaos) => chaos.maxUnavailable(4).wipe({ at, targets })).build(), /more than half/);
  const most = ["validator-0", "validator-1", "validator-2"];
  assert.throws(() => network((c) => c.maxUnavailable(4).restart({ at, targets: most })).build(), /more than half/);
});
