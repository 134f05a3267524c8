import type { NodeKind } from "../../model/node/node-kind.ts";
import type { Plan } from "../../model/plan.ts";
import { isExpectationThat } from "../../model/traits.ts";
import { occupancyOf, rareBlocksMs } from "../../plan/forecast.ts";

/**
 * Returns the extra time, beyond the usual limits, that this plan's nodes get to recover from a fault, in ms. It covers
 * the time in which a restarted node's blocks may not reach its peers, and the wait for blocks if blocks are rare.
 * Recovery shows after two blocks: the first tells a node what it missed, and the second resolves a tie.
 */
export function slownessMs(plan: Plan, nodeKind: NodeKind): number {
  if (!nodeKind.chain) return 0;
  const { nodes } = plan.topology;
  // If the scenario expects a permanent fork, a node may be alone on its branch, so it can rely only on its own stake
  // to make the blocks.
  const diverges = plan.expectations.some(isExpectationThat("expectsForks"));
  const makers = diverges
    ? nodes
        .filter(({ stake }) => stake > 0)
        .toSorted((a, b) => a.stake - b.stake)
        .slice(0, 1)
    : nodes;
  return (nodeKind.chain.unheardMs ?? 0) + rareBlocksMs(plan, occupancyOf(makers, plan, nodeKind));
}
