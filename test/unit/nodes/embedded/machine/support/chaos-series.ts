import assert from "node:assert/strict";
import type { ChaosOptions, ChaosResult } from "./chaos.ts";
import type { FixtureOptions } from "./network.ts";

interface ChaosSeries {
  readonly title: string;
  readonly fixture: FixtureOptions;
  readonly chaos: Omit<ChaosOptions, "seed">;
  /** The number of seeds in the test suite. The soak test uses more. */
  readonly seeds: number;
}

/**
 * The networks that the chaos tests use. At k = 10, a partition of up to 6 slots is shorter than finality: the
 * probability that both sides finalise different blocks is below 1e-6.
 */
export const CHAOS_SERIES: readonly ChaosSeries[] = [
  {
    title: "50 nodes",
    fixture: { nodes: 50, topology: "sparse", wallets: 40 },
    chaos: { slots: 40, maxPartitionSlots: 6 },
    seeds: 3,
  },
  {
    title: "10 nodes around a hub",
    fixture: { nodes: 10, topology: "star", wallets: 20 },
    chaos: { slots: 40, maxPartitionSlots: 6 },
    seeds: 6,
  },
  {
    title: "4 fully connected nodes",
    fixture: { nodes: 4, topology: "full", wallets: 10 },
    chaos: { slots: 60, maxPartitionSlots: 6 },
    seeds: 8,
  },
];

/** Asserts that faults were injected and that they broke nothing. */
export function assertHolds(result: ChaosResult): void {
  assert.equal(result.divergence, null, "two nodes have different final blocks");
  assert.deepEqual(result.proposedTwice, []);
  assert.ok(result.converged, "the nodes have different tips at the end");
  assert.ok(result.kills > 0 && result.partitions > 0, "there were no kills or no partitions");
  assert.ok(result.finalHeight > 20, `only ${result.finalHeight} blocks are final`);
  const { included, accepted } = result;
  assert.ok(included > 0.5 * accepted, `${included} of ${accepted} transactions are included`);
}
