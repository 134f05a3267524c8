/**
 * Runs the agreement test's chaos with many seeds, then measures the speed of the virtual network.
 *
 *   node test/unit/nodes/embedded/machine/soak.ts [SEEDS]     default: 20 seeds per network
 */
import { argv } from "node:process";
import { runChaos } from "./support/chaos.ts";
import { assertHolds, CHAOS_SERIES } from "./support/chaos-series.ts";
import { createFixture, createNetwork, slotTime } from "./support/network.ts";

const seeds = Number(argv[2] ?? 20);

for (const { title, fixture: options, chaos } of CHAOS_SERIES) {
  const started = performance.now();
  for (let i = 0; i < seeds; i++) {
    // Every ten seeds, switch to a new network with different keys, leaders and links.
    const fixture = createFixture({ ...options, seed: `soak-${Math.floor(i / 10)}` });
    const result = runChaos(fixture, { ...chaos, seed: `soak-${i}` });
    try {
      assertHolds(result);
    } catch (error) {
      console.error(`${title}, seed soak-${i}:`, result);
      throw error;
    }
  }
  console.log(`${title}: ${seeds} seeds passed (${((performance.now() - started) / 1_000).toFixed(1)} s)`);
}

for (const [nodes, slots] of [
  [5, 100],
  [50, 40],
] as const) {
  const fixture = createFixture({ nodes, topology: "star" });
  for (const what of ["lottery computed", "lottery cached"]) {
    const { clock } = createNetwork(fixture);
    const started = performance.now();
    clock.runUntil(slotTime(slots));
    const perSecond = (1_000 * slots) / (performance.now() - started);
    console.log(`${nodes} nodes, ${what}: ${perSecond.toFixed(1)} slots/s`);
  }
}
