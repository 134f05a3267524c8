import assert from "node:assert/strict";
import test from "node:test";
import type { VirtualNetwork } from "../../../../../lib/deployers/simulation/virtual-network.ts";
import { FinalityWatch } from "../../../../unit/nodes/embedded/machine/support/finality.ts";
import {
  createFixture,
  createNetwork,
  type FixtureOptions,
  slotTime,
} from "../../../../unit/nodes/embedded/machine/support/network.ts";

/** The time within a slot by which its blocks have reached every node. */
const MID_SLOT = 900;

interface Disruption {
  readonly from: number;
  readonly slots: number;
  begin(network: VirtualNetwork): void;
  end(network: VirtualNetwork): void;
}

/**
 * Returns the slots from the end of the disruption until all tips are equal, or -1 after 20 slots. Asserts that no two
 * nodes ever finalise different blocks.
 */
function slotsToHeal(options: FixtureOptions, seed: string, disruption: Disruption): number {
  const fixture = createFixture(options);
  const { network, clock } = createNetwork(fixture, { seed });
  const finality = new FinalityWatch(network, fixture.genesis.id, 1_000n * BigInt(fixture.names.length));
  const end = disruption.from + disruption.slots;
  let healed = -1;
  for (let slot = 1; slot < end + 20; slot++) {
    if (slot === disruption.from) disruption.begin(network);
    if (slot === end) disruption.end(network);
    clock.runUntil(slotTime(slot) + MID_SLOT);
    finality.look();
    const tips = new Set(network.running().map(([, machine]) => machine.info().tip));
    if (slot >= end && healed < 0 && tips.size === 1) healed = slot - end;
  }
  assert.equal(finality.divergence(), null, "two nodes have different final blocks");
  assert.ok(finality.heights().most > 0, "nothing is final");
  return healed;
}

function setLoss(network: VirtualNetwork, loss: number): void {
  network.links.common = { ...network.links.common, loss };
}

const HALF_LOST: Disruption = {
  from: 5,
  slots: 30,
  begin: (network) => setLoss(network, 0.5),
  end: (network) => setLoss(network, 0),
};

const LOSSY: readonly [string, FixtureOptions][] = [
  ["two nodes", { nodes: 2 }],
  ["five fully connected nodes", { nodes: 5 }],
  ["five nodes around a hub, k = 20", { nodes: 5, topology: "star", consensus: { k: 20 } }],
];

for (const [title, options] of LOSSY) {
  test(`${title} agree on final blocks during 50 % message loss, and agree on the tip two slots after the loss ends`, () => {
    const healed = slotsToHeal(options, "lossy", HALF_LOST);
    assert.ok(healed >= 0 && healed <= 2, `healed after ${healed} slots`);
  });
}

const DEAD_HUB = [
  { k: 10, slots: 8 },
  { k: 40, slots: 40 },
];

for (const { k, slots } of DEAD_HUB) {
  test(`nodes agree within two slots after their hub was down for ${slots} slots, at k = ${k}`, () => {
    const healed = slotsToHeal({ nodes: 5, topology: "star", consensus: { k } }, "hub", {
      from: 8,
      slots,
      begin: (network) => network.kill("validator-0"),
      end: (network) => network.start("validator-0"),
    });
    assert.ok(healed >= 0 && healed <= 2, `healed after ${healed} slots`);
  });
}

test("a single node without neighbours produces and finalises blocks", () => {
  const healed = slotsToHeal({ nodes: 1 }, "one", { from: 15, slots: 1, begin: () => undefined, end: () => undefined });
  assert.equal(healed, 0);
});
