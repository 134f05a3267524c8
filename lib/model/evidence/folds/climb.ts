import type { RunEvent } from "../../events/events.ts";
import type { PlannedNode } from "../../plan.ts";
import { smallestPassing } from "../judgement/bisect.ts";
import type { Window } from "./window.ts";

/** The times at which a node's height rose. It stores one entry per rise, because a node can report a huge height. */
export class Climb {
  readonly rises: { readonly height: number; readonly t: number }[] = [];

  /** Records a reported height. Call it in chronological order. */
  add(height: number, t: number): void {
    if (height > (this.rises.at(-1)?.height ?? -1)) this.rises.push({ height, t });
  }

  /** Returns when this height, or a greater one, was first reported. */
  reachedAt(height: number): number | undefined {
    const count = smallestPassing((n) => (this.rises[n - 1]?.height ?? Infinity) >= height);
    return this.rises[count - 1]?.t;
  }
}

/** A range of consecutive heights that no node reported separately, and the time at which the network reached them. */
export interface CommonRise {
  readonly lowest: number;
  readonly highest: number;
  readonly t: number;
}

/**
 * Returns when the network reached each height. With three or more nodes, that is when a second node reported the
 * height, so that one node that withholds its block doesn't make the others look slow.
 */
export function commonRises(reached: ReadonlyMap<string, Climb>): readonly CommonRise[] {
  const climbs = [...reached.values()];
  const heights = [...new Set(climbs.flatMap(({ rises }) => rises.map(({ height }) => height)))].sort((a, b) => a - b);
  return heights.flatMap((highest, i) => {
    const times = climbs.flatMap((climb) => climb.reachedAt(highest) ?? []).sort((a, b) => a - b);
    const t = times[climbs.length < 3 ? 0 : 1];
    return t === undefined ? [] : { lowest: (heights[i - 1] ?? -1) + 1, highest, t };
  });
}

/** A node that reached a height later than the network did. */
export interface Behind {
  readonly node: string;
  /** The height, and the time in ms at which the network reached it. */
  readonly height: number;
  readonly seenAt: number;
  /** Time when the node reached the height; null if it had not by the end of the window. */
  readonly reachedAt: number | null;
  /** The node's lag in ms. This is a lower bound if the node never reached the height. */
  readonly lagMs: number;
}

/** Yields each node's lag at each height in the window, regardless of what caused the lag. */
export function* foldBehind(
  events: readonly RunEvent[],
  nodes: readonly PlannedNode[],
  window: Window,
): Generator<Behind> {
  const reached = new Map(nodes.map(({ name }) => [name, new Climb()]));
  for (const event of events) {
    if (event.seq > window.closedSeq) break;
    if (event.type === "chain.view") reached.get(event.node)?.add(event.height, event.t);
  }
  for (const { lowest, highest, t: seenAt } of commonRises(reached)) {
    const height = Math.max(lowest, window.fromHeight + 1);
    if (height > highest || seenAt < window.openedAt) continue;
    for (const [node, climb] of reached) {
      const reachedAt = climb.reachedAt(height) ?? null;
      const lagMs = (reachedAt ?? window.closedAt) - seenAt;
      if (lagMs > 0) yield { node, height, seenAt, reachedAt, lagMs };
    }
  }
}
