import type { Evidence } from "../../expectation.ts";
import { NOTICE_MS } from "../graces.ts";
import { LATE_SLOTS } from "../judgement/natural-conflict.ts";
import { type Behind, foldBehind } from "./climb.ts";
import { foldStakeAlive } from "./reach.ts";
import type { Window } from "./window.ts";

/** Maximum fraction of runs in which a healthy node falls behind by more than the limit. */
export const FALSE_ALARM = 1e-6;

/**
 * Returns how far a node may be behind the others, in ms, before chance no longer explains it. A healthy node falls
 * behind by the number of consecutive slots in which its blocks were late, plus the time until an observer sees it.
 * @param slots length of the judged window
 */
export function stalenessLimitMs(slots: number, slotMs: number, falseAlarm = FALSE_ALARM): number {
  const lateInARow = Math.ceil(Math.log(falseAlarm / Math.max(1, slots)) / Math.log(LATE_SLOTS));
  return lateInARow * slotMs + NOTICE_MS;
}

/**
 * Measures how far nodes lagged behind the network within the window. A lag counts only if no fault affected the node
 * from `graceMs` before the lag began until the node caught up or `limitMs` had passed.
 * @returns the nodes that lagged by more than the limit, and the greatest lag that counts
 */
export function foldStaleness(
  evidence: Evidence,
  window: Window,
  { limitMs, graceMs }: { readonly limitMs: number; readonly graceMs: number },
): { readonly stale: readonly Behind[]; readonly longestLagMs: number } {
  const { isUndisturbed } = foldStakeAlive(evidence, window);
  const worst = new Map<string, Behind>();
  let longestLagMs = 0;
  for (const behind of foldBehind(evidence.events, evidence.plan.topology.nodes, window)) {
    const { node, seenAt, lagMs } = behind;
    if (lagMs <= Math.min(longestLagMs, limitMs) || lagMs <= (worst.get(node)?.lagMs ?? 0)) continue;
    if (!isUndisturbed(node, seenAt - graceMs, seenAt + Math.min(limitMs, lagMs))) continue;
    longestLagMs = Math.max(longestLagMs, lagMs);
    if (lagMs > limitMs) worst.set(node, behind);
  }
  return { stale: [...worst.values()].sort((a, b) => b.lagMs - a.lagMs), longestLagMs };
}
