import assert from "node:assert/strict";
import test from "node:test";
import { builtIn } from "../../../lib/cli/registry.ts";
import { must } from "../../../lib/core/errors.ts";
import { epochSlots } from "../../../lib/model/node/chain-definition.ts";
import { type Manifest, networkOfPlan } from "../../../lib/model/snapshot.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import { startAfter } from "../../../lib/runner/snapshots/chain-start.ts";
import { scenario } from "../../../lib/scenario/builder/scenario.ts";

const START_MS = 1_800_000_000_000;
const SLOT = 20;

/** Returns the start of a run that begins `epochs` epochs after a snapshot of two nodes. */
function startOf(
  nodeKind: string,
  epochs: number,
  { saved = 2, skipsGap = true, chain = {}, keepsChainStart = false, settings = {} } = {},
) {
  const { registry } = builtIn();
  const written = scenario("later").topologyWith((t) => t.validators(2));
  const { plan } = resolve(written.build(), { drawnSeed: "1", nodeKind }, registry);
  const manifest: Manifest = {
    v: 1,
    name: "saved",
    nodeKind,
    version: "1",
    network: networkOfPlan(plan),
    chain: { id: "run", genesis: "", startMs: START_MS, slot: SLOT, ...chain },
    states: plan.topology.nodes.slice(0, saved).map(({ name }) => ({ node: name, height: 3, sha256: "" })),
  };
  const { slotMs } = plan.consensus;
  const nowMs = START_MS + (SLOT + 1 + epochs * epochSlots(plan)) * slotMs + 400;
  const later = { ...plan, chain: { settings }, snapshot: { path: "", digest: "", version: "1", skipsGap } };
  const kind = must(registry.nodeKinds.get(nodeKind), "the kind");
  const start = startAfter(manifest, later, kind, { nowMs, isSimulated: false, keepsChainStart });
  return { ...start, slot: Math.floor((nowMs - start.chainStartMs) / slotMs) };
}

test("a run from a snapshot keeps the chain's start time after a short break, or any break on embedded nodes", () => {
  for (const { chainStartMs, warning } of [startOf("logos", 0.9), startOf("reference", 1_000)]) {
    assert.deepEqual([chainStartMs, warning], [START_MS, undefined]);
  }
});

test("resuming a logos snapshot several epochs later moves the chain's start time, but keeps the genesis time", () => {
  const { chainStartMs, firstStartMs, slot, warning = "" } = startOf("logos", 5);
  assert.deepEqual([slot, chainStartMs % 1_000, firstStartMs], [SLOT + 1, 0, START_MS]);
  assert.match(warning, /no block for 5 epochs, so slot 0 was moved/);
  assert.equal(startOf("logos", 5, { chain: { firstStartMs: 7_000 } }).firstStartMs, 7_000);
});

test("resuming an old snapshot warns and keeps the chain's start time if asked to, or if a node has no saved state", () => {
  for (const options of [{ skipsGap: false }, { saved: 1 }]) {
    const { chainStartMs, warning = "" } = startOf("logos", 5, options);
    assert.equal(chainStartMs, START_MS);
    assert.match(warning, /may win far more slots/);
  }
  assert.throws(() => startOf("logos", 0, { saved: 1, chain: { firstStartMs: 7_000 } }), /no state of validator-1/);
});

test("resuming a snapshot keeps the chain's start time if the nodes would otherwise reject their saved state", () => {
  const { chainStartMs, firstStartMs, warning = "" } = startOf("logos", 5, { keepsChainStart: true });
  assert.deepEqual([chainStartMs, firstStartMs], [START_MS, undefined]);
  assert.match(warning, /learningRate: 0/);
});

test("resuming a snapshot keeps the chain's start time without a warning if the stake estimate never changes", () => {
  const { chainStartMs, warning } = startOf("logos", 5, { settings: { learningRate: 0 } });
  assert.deepEqual([chainStartMs, warning], [START_MS, undefined]);
});

test("a snapshot whose blocks lie in the future gets an earlier chain start time, or is refused", () => {
  assert.equal(startOf("logos", -0.5).slot, SLOT + 1);
  assert.throws(() => startOf("logos", -0.5, { keepsChainStart: true }), {
    code: "NR-SNAPSHOT-FIT",
    hint: /--clock fast/,
  });
});
