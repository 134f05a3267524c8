import { lastsMs, RETURN_MS } from "./checks/cuts.ts";
import { kindOf } from "./kinds.ts";
import type { PlannedFault } from "./schedule.ts";

/**
 * Returns the minimum time from an instant fault, such as a restart, to the end of the run's duration, in ms. This lets
 * the process restart, even on a busy machine, and leaves five slots to show that its chain grows.
 */
export function healAllowanceMs(slotMs: number): number {
  return RETURN_MS + 5 * slotMs;
}

/** Returns the time from a fault's start until the network must have recovered. */
export function spanMs(fault: PlannedFault, slotMs: number): number {
  const backlog = kindOf(fault).backlogMs?.(fault.options) ?? 0;
  return lastsMs(fault) + backlog + healAllowanceMs(slotMs);
}
