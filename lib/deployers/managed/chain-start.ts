import { wallNow } from "../../host/machine/system-clock.ts";
import { genesisOffsetMs } from "../../model/node/chain-definition.ts";
import type { NodeKind } from "../../model/node/node-kind.ts";
import type { Plan } from "../../model/plan.ts";

/**
 * Returns a time for slot 0 that is at least `ms` from now, or later if the plan says so. It is rounded to the
 * precision that the nodes support.
 */
export function chainStartAfter(ms: number, { chain }: NodeKind, plan: Plan, nowMs = wallNow()): number {
  const slotStepMs = chain?.slotStepMs ?? 1;
  return Math.ceil((nowMs + genesisOffsetMs(plan, ms)) / slotStepMs) * slotStepMs;
}
