import assert from "node:assert/strict";
import test from "node:test";
import { EXPECTATIONS } from "../../../lib/expectations/built-in.ts";
import { LOGOS_KNOWN_FAULTS } from "../../../lib/nodes/logos/known-faults.ts";
import { optionsOf, planOf, Recording } from "../../support/recording.ts";

const { propagation } = EXPECTATIONS;
const star = planOf({ validators: 3, executors: 0 });
const NAMES = star.topology.nodes.map(({ name }) => name);
const nodes = star.topology.nodes.map((node) => ({ ...node, neighbours: NAMES.filter((name) => name !== node.name) }));
const consensus = { slotMs: 1_000, k: 30, f: 0.2, tieBreak: "first-seen" as const };
const plan = { ...star, topology: { ...star.topology, nodes }, consensus };
const SEEDS = [1, 2, 3, 4, 5];
const SLOTS = 1_500;

type IsDead = (from: string, to: string, slot: number) => boolean;
const downwards: IsDead = (from, to) => from > to;

/**
 * Records nodes that follow the longest chain. A node that gets no gossip still downloads that chain every 20 slots.
 */
function judged(seed: number, isDead: IsDead, before?: (recording: Recording, slot: number) => void) {
  let state = seed;
  const draw = () => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647;
  const recording = new Recording(plan).boot().opened(2, 0);
  let best = { tip: "b0", height: 0, slot: 0 };
  const tips = new Map(NAMES.map((node) => [node, best]));
  for (let slot = 3; slot <= SLOTS; slot++) {
    const show = (node: string, view: typeof best) => {
      if (view.height <= (tips.get(node)?.height ?? 0)) return;
      tips.set(node, view);
      recording.at(slot * 1_000 + 500, "chain.view", { node, ...view, lib: "genesis", libHeight: 0 });
    };
    before?.(recording, slot);
    for (const [node, parent] of [...tips].filter(() => draw() < 0.07)) {
      const [branch, height] = [`${node}-${slot}-`, parent.height + 1];
      const view = { tip: `${branch}${height}`, height, slot };
      recording.block(height, { slot, branch, parent: parent.tip, on: [], leader: node });
      for (const peer of NAMES) if (peer === node || !isDead(node, peer, slot)) show(peer, view);
      if (height > best.height) best = view;
    }
    if (slot % 20 === 0) for (const node of NAMES) show(node, best);
  }
  const evidence = { ...recording.closed(SLOTS, best.height).evidence(), knownFaults: LOGOS_KNOWN_FAULTS };
  return propagation.judge(evidence, optionsOf(propagation));
}

test("the propagation check fails if three of six link directions carry no blocks, and names only those", () => {
  for (const seed of SEEDS) {
    const { outcome, summary } = judged(seed, downwards);
    assert.equal(outcome, "failed", `seed ${seed}: ${summary}`);
    for (const [, from = "", to = ""] of summary.matchAll(/blocks of (\S+) don't reach (\S+):/g)) assert.ok(from > to);
  }
});

test("the propagation check names a link that carries no blocks in one direction", () => {
  const { summary } = judged(1, (from, to) => from === "validator-2" && to === "validator-0");
  assert.match(summary, /^the blocks of validator-2 don't reach validator-0: [^;]*; \.without/);
});

test("the propagation check lets a link lose a few blocks, and any number during a fault", () => {
  const pause = (recording: Recording, slot: number) => {
    if (slot % 80 > 1) return;
    for (const node of NAMES) recording.at(slot * 1_000, "node.paused", { node, paused: slot % 80 === 0 });
  };
  for (const seed of SEEDS) {
    assert.equal(judged(seed, (_from, _to, slot) => slot % 12 === 0).outcome, "passed");
    assert.equal(judged(seed, downwards, pause).outcome, "passed");
  }
});

test("a link that carries no blocks in one direction is a known bug only after a quick restart of its sender", () => {
  const afterRestart = (node: string, downSlots: number) => {
    const isDead: IsDead = (from, to, slot) => from === "validator-2" && to === "validator-0" && slot > 5;
    const { outcome, known } = judged(1, isDead, (recording, slot) => {
      if (slot === 5) recording.at(5_000, "node.ended", { node, start: 1, expected: true, why: "as asked" });
      if (slot !== 5 + downSlots) return;
      recording.at(slot * 1_000, "node.started", { node, start: 2, handle: "pid 1", by: "fault" });
      recording.at(slot * 1_000, "node.answered", { node, start: 2 });
    });
    return [outcome, known?.[0]?.id];
  };
  assert.deepEqual(afterRestart("validator-2", 1), ["passed", "dead-link-after-restart"]);
  assert.deepEqual(afterRestart("validator-2", 16), ["failed", undefined]);
  assert.deepEqual(afterRestart("validator-1", 1), ["failed", undefined]);
});
