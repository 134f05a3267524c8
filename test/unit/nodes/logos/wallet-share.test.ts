import assert from "node:assert/strict";
import test from "node:test";
import { builtIn } from "../../../../lib/cli/registry.ts";
import { type Manifest, networkOfPlan } from "../../../../lib/model/snapshot.ts";
import { resolve } from "../../../../lib/plan/resolve.ts";
import { scenario } from "../../../../lib/scenario/builder/scenario.ts";

function planned(tokens: number) {
  const written = scenario("rich")
    .topologyWith((t) => t.validators(2).stake(1, 3_000))
    .initializeWallet(tokens, 4)
    .build();
  return resolve(written, { nodeKind: "logos", drawnSeed: "1" }, builtIn().registry).plan;
}

test("planning scales up the stakes of logos nodes, keeping their ratio, until the wallets' notes rarely win the leader lottery", () => {
  const stakes = (tokens: number) => planned(tokens).topology.nodes.map(({ stake }) => stake);
  assert.deepEqual(stakes(1e6), [1_000, 3_000]);
  assert.deepEqual(stakes(1e8), [250_000, 750_000]);
  assert.ok(planned(1e8).fitted?.some(({ path }) => path === "topology.stake"));
});

test("a plan is refused if its wallets outweigh even the largest allowed stakes", () => {
  assert.throws(() => planned(2e10), /weigh over 10 % of the stake/);
});

test("a run from a snapshot with rich wallets keeps the saved stakes, whether or not planning had scaled them up", () => {
  const { wallets } = planned(1e8);
  for (const saved of [planned(1e6), planned(1e8)]) {
    const manifest = { nodeKind: "logos", version: "0.3.6", network: networkOfPlan({ ...saved, wallets }) } as Manifest;
    const registry = { ...builtIn().registry, readSnapshot: (path: string) => ({ path, manifest }) };
    const written = scenario("later")
      .topologyWith((t) => t.validators(2).stake(1, 3_000))
      .build();
    const { plan } = resolve(written, { nodeKind: "logos", drawnSeed: "1", snapshot: "/saved" }, registry);
    assert.deepEqual(plan.topology.nodes, saved.topology.nodes);
  }
});
