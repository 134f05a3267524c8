import type { RunEvent } from "../../events/events.ts";
import type { Evidence } from "../../expectation.ts";
import type { PlannedNode } from "../../plan.ts";
import { LATE_SLOTS } from "../judgement/natural-conflict.ts";
import { NOTICE_MS } from "./away.ts";
import { Climb, commonRises } from "./climb.ts";
import { foldUndisturbed } from "./undisturbed.ts";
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

/** A node that reached a height long after others did. */
export interface Stale {
  readonly node: string;
  /** The height at which the lag was greatest, and the time in ms at which the network reached that height. */
  readonly height: number;
  readonly seenAt: number;
  /** Time when the node reached the height; null if it had not by the end of the window. */
  readonly reachedAt: number | null;
  /** The node's lag in ms. This is a lower bound if the node never reached the height. */
  readonly lagMs: number;
}

/**
 * Measures how far nodes lagged behind the network within the window. A lag counts only if no fault affected the node
 * from `graceMs` before the lag began until the node caught up or `limitMs` had passed.
 * @returns the nodes that lagged by more than the limit, and the greatest lag that counts
 */
export function foldStaleness(
  { events, plan }: Evidence,
  window: Window,
  { limitMs, graceMs }: { readonly limitMs: number; readonly graceMs: number },
): { readonly stale: readonly Stale[]; readonly longestLagMs: number } {
  const { nodes } = plan.topology;
  const reached = reachedTimes(events, nodes, window.closedSeq);
  const isUndisturbed = foldUndisturbed(events, nodes, window);
  const worst = new Map<string, Stale>();
  let longestLagMs = 0;
  for (const { lowest, highest, t: seenAt } of commonRises(reached)) {
    const height = Math.max(lowest, window.fromHeight + 1);
    if (height > highest || seenAt < window.openedAt) continue;
    for (const { name } of nodes) {
      const reachedAt = reached.get(name)?.reachedAt(height) ?? null;
      const lagMs = (reachedAt ?? window.closedAt) - seenAt;
      if (lagMs <= Math.min(longestLagMs, limitMs) || lagMs <= (worst.get(name)?.lagMs ?? 0)) continue;
      if (!isUndisturbed(name, seenAt - graceMs, seenAt + Math.min(limitMs, lagMs))) continue;
      longestLagMs = Math.max(longestLagMs, lagMs);
      if (lagMs > limitMs) worst.set(name, { node: name, height, seenAt, reachedAt, lagMs });
    }
  }
  return { stale: [...worst.values()].sort((a, b) => b.lagMs - a.lagMs), longestLagMs };
}

/** Returns when each node first reached each height. */
export function reachedTimes(
  events: readonly RunEvent[],
  nodes: readonly PlannedNode[],
  untilSeq: number,
): ReadonlyMap<string, Climb> {
  const reached = new Map(nodes.map(({ name }) => [name, new Climb()]));
  for (const event of events) {
    if (event.seq > untilSeq) break;
    if (event.type === "chain.view") reached.get(event.node)?.add(event.height, event.t);
  }
  return reached;
}
