import type { Plan } from "./plan.ts";

/** The node that leads with the first node's key if the stake is shared. Its own note is the smallest possible. */
export const TWIN = { index: 1, stake: 1 } as const;

/** Returns the node with whose stake a node leads: itself, unless it is the twin. */
export function stakeOwnerOf({ topology: { nodes, sharedStake } }: Pick<Plan, "topology">, name: string): string {
  return (sharedStake && name === nodes[TWIN.index]?.name && nodes[0]?.name) || name;
}
