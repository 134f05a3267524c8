import type { NodeKind } from "../../model/node/node-kind.ts";
import type { Plan } from "../../model/plan.ts";
import { isExpectationThat } from "../../model/traits.ts";
import { occupancyOf, rareBlocksMs } from "../../plan/forecast.ts";

/**
 * Returns the time that this plan's nodes get to recover from a fault on top of the usual limits, in ms: the time for
 * which their kind may stay unheard, and the wait for blocks if these are rare. A node is seen to recover after two
 * blocks: one tells it what it missed, and one ends a tie.
 */
export function slownessMs(plan: Plan, nodeKind: NodeKind): number {
  if (!nodeKind.chain) return 0;
  const { nodes } = plan.topology;
  // A node that has diverged for good may have to make its blocks alone.
  const diverges = plan.expectations.some(isExpectationThat("expectsForks"));
  const makers = diverges
    ? nodes
        .filter(({ stake }) => stake > 0)
        .toSorted((a, b) => a.stake - b.stake)
        .slice(0, 1)
    : nodes;
  return (nodeKind.chain.unheardMs ?? 0) + rareBlocksMs(plan, occupancyOf(makers, plan, nodeKind));
}
