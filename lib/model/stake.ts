import { sumBy } from "../core/statistics/sum.ts";
import type { Evidence } from "./expectation.ts";

/** Returns the total stake of these nodes. */
export function stakeOf(nodes: readonly { readonly stake: number }[]): number {
  return sumBy(nodes, ({ stake }) => stake);
}

/** Returns the probability that a slot has a block while all nodes are up. */
export function fullOccupancy({ plan, occupancy }: Evidence): number {
  const stakes = plan.topology.nodes.map(({ stake }) => stake);
  return occupancy(stakes, stakeOf(plan.topology.nodes));
}
