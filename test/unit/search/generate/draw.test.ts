import assert from "node:assert/strict";
import { test } from "node:test";
import { type ExploreOptions, type ScenarioBuilder, scenario } from "../../../../lib/index.ts";
import { documentOf, faultsOf } from "../../../../lib/search/generate/document.ts";
import { drawScenario } from "../../../../lib/search/generate/draw.ts";
import { falseAlarmOf } from "../../../../lib/search/generate/false-alarms.ts";
import { spaceOf } from "../../../../lib/search/generate/space.ts";
import { FAULT_KINDS } from "../../../../lib/workloads/faults/kinds.ts";
import { SLOW } from "../../../support/marks.ts";
import { plannerOf, registry } from "../support.ts";

function five(bounds: ExploreOptions = {}) {
  return scenario("five")
    .topologyWith((t) => t.validators(5))
    .exploreWith(bounds);
}

function draws(builder: ScenarioBuilder, length: number, deployer = "sim", family?: string) {
  const written = builder.build();
  const planner = plannerOf(written, deployer);
  const resolved = planner.resolve(written.document);
  const space = spaceOf(
    documentOf(resolved.plan, written.document, registry),
    resolved,
    written.document.explore ?? {},
    true,
  );
  return Array.from({ length }, (_, i) => {
    const { document } = drawScenario(space, { family: family ?? `seed-${i}`, trial: `seed-${i}` }, planner);
    return { ...planner.resolve(document), faults: faultsOf(document) };
  });
}

test("randomly generated plans pass validation without a warning, and cover every kind of fault", SLOW, () => {
  // Containers don't support disk faults, and only a theme knows which nodes are Blend providers.
  const [ofDisks, ofThemes] = [
    ["disk-full", "power-cut"],
    ["declare", "withdraw"],
  ];
  const all = draws(
    five()
      .program("old")
      .program("new", { patch: { misbehave: { kind: "stall" } } }),
    40,
    "compose",
  );
  assert.deepEqual(
    all.flatMap(({ warnings }) => warnings),
    [],
  );
  assert.deepEqual(
    new Set(all.flatMap(({ faults }) => faults.map(({ kind }) => kind))),
    new Set(Object.keys(FAULT_KINDS).filter((kind) => ![...ofDisks, ...ofThemes].includes(kind))),
  );
  const simulated = draws(five({ faults: ["diskFull", "powerCut"] }), 6).flatMap(({ faults }) => faults);
  assert.deepEqual(new Set(simulated.map(({ kind }) => kind)), new Set(ofDisks));
  assert.deepEqual(new Set(all.map(({ plan }) => plan.topology.nodes.length)), new Set([3, 4, 5, 6, 7]));
});

test("search trials of the same family share their seed and stakes, but not their faults", () => {
  const all = draws(five({ stakes: [1, 900] }), 4, "sim", "shared");
  const distinct = (values: readonly unknown[]) => new Set(values.map((one) => JSON.stringify(one))).size;
  assert.equal(distinct(all.map(({ plan }) => [plan.seed, plan.topology.nodes.map(({ stake }) => stake)])), 1);
  assert.equal(distinct(all.map(({ faults }) => faults)), 4);
});

test("randomly generated plans stay within their bounds, and a seed repeats them", () => {
  const bounded = () =>
    five({ nodes: 4, layouts: ["chain"], stakes: [7, 9], load: 2, faults: ["pause"], faultCount: 3 })
      .wallets(20)
      .transactionsWith((txs) => txs.rate(1))
      .expectConvergence();
  const all = draws(bounded(), 4);
  for (const drawn of all) {
    const { topology, workloads } = drawn.plan;
    assert.deepEqual([topology.layout, topology.nodes.length, workloads[0]?.options["rate"]], ["chain", 4, 2]);
    assert.ok(topology.nodes.every(({ stake }) => stake >= 7 && stake <= 9));
    assert.deepEqual(
      drawn.faults.map(({ kind }) => kind),
      ["pause", "pause", "pause"],
    );
    assert.ok(falseAlarmOf(drawn, 3) < 1e-7);
  }
  assert.equal(draws(bounded(), 1)[0]?.digest, all[0]?.digest);
});

test("a search keeps a node that has its own patch in generated networks of every size", () => {
  const patched = five({ faultCount: 0 }).topologyWith((t) => t.nodeConfigPatch(4, { misbehave: { kind: "stall" } }));
  for (const { plan } of draws(patched, 10))
    assert.equal(plan.topology.nodes.filter((one) => one.configPatch).length, 1);
});

test("impossible search bounds are refused with their reason", SLOW, () => {
  assert.throws(() => five({ nodes: [7, 3], layouts: [] }).build(), /7 is more than 3.*the list is empty/s);
  assert.throws(() => draws(five({ faults: ["bandwidth"] }), 1), /bandwidth can't be drawn .* backend sim/);
  assert.throws(() => draws(five({ nodes: 2, stakes: 1, faults: ["pause"] }), 1), /NR-PLAN-QUORUM/);
  assert.throws(
    () =>
      draws(
        five().topologyWith((t) => t.tieBreak("first-seen").securityParam(3)),
        1,
      ),
    /would find just that/,
  );
});

test("a search adds faults to a scenario with steps only if the scenario asks for them", () => {
  const count = (bounds: ExploreOptions) =>
    draws(
      five(bounds).steps(async () => undefined),
      1,
    )[0]?.faults.length;
  assert.deepEqual([count({}), count({ faultCount: 2 })], [0, 2]);
});
