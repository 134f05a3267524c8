import type { RunEvent } from "../../events/events.ts";
import type { PlannedNode } from "../../plan.ts";
import { overlap, type Span } from "./away.ts";
import { foldStakeAlive, linkFaults, type StakeAlive } from "./stake-alive.ts";
import type { Window } from "./window.ts";

/**
 * The network's state is assumed constant from this long after the last event, and until this long before the first.
 */
const STEADY_MS = 60_000;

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
  // Clamp the time, because it can come from a block's claimed slot, which may be far outside the run.
  const nearRun = (t: number) => Math.max(-STEADY_MS, Math.min(t, (events.at(-1)?.t ?? 0) + STEADY_MS));
  const slotAt = (t: number) => Math.floor((nearRun(t) - window.chainStart) / window.slotMs);
  return (node, from, to) => {
    // Computed on demand, because judging a healthy run never needs it.
    folded ??= { alive: foldStakeAlive(events, nodes, window), links: linkFaults(events, window.closedSeq) };
    const { alive, links } = folded;
    if (links.some((span) => overlap(span, { from, to }))) return false;
    for (let slot = slotAt(from); slot <= slotAt(to); slot++) if (!alive.counts(slot, node)) return false;
    return true;
  };
}
