import type { Plan } from "./plan.ts";

/**
 * The position and stake of the twin: the node that makes blocks with the first node's key when two nodes share a
 * stake. The twin's own stake is the smallest possible.
 */
export const TWIN = { index: 1, stake: 1 } as const;

/**
 * Returns the node whose stake a node uses in the lottery. That is the node itself, unless it shares the first node's
 * stake.
 */
export function stakeOwnerOf({ topology: { nodes, sharedStake } }: Pick<Plan, "topology">, name: string): string {
  return (sharedStake && name === nodes[TWIN.index]?.name && nodes[0]?.name) || name;
}
