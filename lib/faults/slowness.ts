import type { NodeKind } from "../model/node-kind.ts";
import type { Plan } from "../model/plan.ts";
import { healthyNetwork } from "../plan/forecast.ts";

/**
 * A node is seen to recover after two blocks: one tells it what it missed, and one ends a tie. In the mean time of this
 * many blocks, the lottery makes fewer than two with a probability below one in a million.
 */
const BLOCKS = 18;
/** The slots that these blocks take on the embedded node's default chain. The usual limits include them. */
const USUAL_SLOTS = 20;

/**
 * Returns the time that this plan's nodes get to recover from a fault on top of the usual limits, in ms: the time for
 * which their kind may stay unheard, and the wait for blocks if these are rare.
 */
export function slownessMs(plan: Plan, nodeKind: NodeKind): number {
  if (!nodeKind.chain) return 0;
  const slots = Math.round(BLOCKS / healthyNetwork(plan, nodeKind).occupancy);
  const rare = Number.isFinite(slots) ? Math.max(0, slots - USUAL_SLOTS) : 0;
  return (nodeKind.chain.unheardMs ?? 0) + rare * plan.consensus.slotMs;
}
