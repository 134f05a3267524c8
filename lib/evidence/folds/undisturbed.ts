import type { RunEvent } from "../../model/events.ts";
import type { PlannedNode } from "../../model/plan.ts";
import { overlap, type Span } from "./away.ts";
import { foldStakeAlive, linkFaults, type StakeAlive } from "./stake-alive.ts";
import type { Window } from "./window.ts";

/** Returns whether no fault affected a node between two times, in ms on the run's clock. */
export type Undisturbed = (node: string, from: number, to: number) => boolean;

/**
 * A node is undisturbed in a period if no link of the network is impaired, and if the node counts for liveness in every
 * slot that the period touches (see {@link foldStakeAlive}).
 */
export function foldUndisturbed(
  events: readonly RunEvent[],
  nodes: readonly PlannedNode[],
  window: Window,
): Undisturbed {
  let folded: { readonly alive: StakeAlive; readonly links: readonly Span[] } | undefined;
  const slotAt = (t: number) => Math.floor((t - window.chainStart) / window.slotMs);
  return (node, from, to) => {
    // Computed on demand, because judging a healthy run never needs it.
    folded ??= { alive: foldStakeAlive(events, nodes, window), links: linkFaults(events, window.closedSeq) };
    const { alive, links } = folded;
    if (links.some((span) => overlap(span, { from, to }))) return false;
    for (let slot = slotAt(from); slot <= slotAt(to); slot++) if (!alive.counts(slot, node)) return false;
    return true;
  };
}
