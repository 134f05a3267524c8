import assert from "node:assert/strict";
import test from "node:test";
import { findDivergence } from "../../../../../lib/model/evidence/folds/finality.ts";
import { repeats } from "../../../../support/repeats.ts";
import { runChaos } from "../../../../unit/nodes/embedded/machine/support/chaos.ts";
import { assertHolds, CHAOS_SERIES } from "../../../../unit/nodes/embedded/machine/support/chaos-series.ts";
import { FinalityWatch } from "../../../../unit/nodes/embedded/machine/support/finality.ts";
import {
  createFixture,
  createNetwork,
  heal,
  partition,
  slotTime,
} from "../../../../unit/nodes/embedded/machine/support/network.ts";

for (const { title, fixture: options, chaos, seeds } of CHAOS_SERIES) {
  test(`${title}: nodes agree, conserve value and converge despite chaos`, () => {
    const fixture = createFixture(options);
    const runs = repeats({ few: 1, usual: Math.ceil(seeds / 3), thorough: seeds });
    for (let i = 0; i < runs; i++) assertHolds(runChaos(fixture, { ...chaos, seed: `agreement-${i}` }));
  });
}

test("a partition that outlasts finality breaks agreement, and the height of the fork is detected", () => {
  const fixture = createFixture({ nodes: 10 });
  const { network, clock } = createNetwork(fixture);
  const finality = new FinalityWatch(network, fixture.genesis.id, 10_000n);
  clock.runUntil(slotTime(20) - 1);
  const before = network.machine("validator-0").info();
  const left = fixture.names.slice(0, 5);
  const right = fixture.names.slice(5);
  partition(network, [left, right]);
  clock.runUntil(slotTime(60) - 1);
  heal(network);
  clock.runUntil(slotTime(80) - 1);
  finality.look();

  const divergence = finality.divergence();
  assert.ok(divergence, "each side finalised different blocks");
  assert.ok(
    divergence.height > before.height - 2 && divergence.height <= before.height + 1,
    `height ${divergence.height}`,
  );
  assert.equal(divergence.blocks.length, 2);
  const sides = divergence.blocks.map(({ nodes }) => nodes.toSorted((a, b) => a.localeCompare(b)).join(" "));
  assert.deepEqual(new Set(sides), new Set([left.join(" "), right.join(" ")]));
  for (const { id, nodes } of divergence.blocks) {
    for (const name of nodes) assert.ok(network.machine(name).block(id), `${name} has its own final block`);
  }
  const tips = new Set(network.running().map(([, machine]) => machine.info().tip));
  assert.equal(tips.size, 2, "each side keeps its own chain");
});

test("findDivergence returns the lowest height at which two nodes have different blocks", () => {
  const chain = (node: string, ids: Record<number, string>) => ({
    node,
    blocks: new Map(Object.entries(ids).map(([height, id]) => [Number(height), id])),
  });
  assert.equal(findDivergence([]), null);
  assert.equal(findDivergence([chain("a", { 0: "g", 1: "x" }), chain("b", { 0: "g" })]), null);
  assert.equal(findDivergence([chain("a", { 0: "g", 1: "x" }), chain("b", { 5: "y" })]), null);
  assert.deepEqual(
    findDivergence([
      chain("a", { 0: "g", 1: "x", 2: "p" }),
      chain("b", { 0: "g", 1: "y", 2: "q" }),
      chain("c", { 1: "y" }),
    ]),
    {
      height: 1,
      blocks: [
        { id: "y", nodes: ["b", "c"] },
        { id: "x", nodes: ["a"] },
      ],
    },
  );
});
