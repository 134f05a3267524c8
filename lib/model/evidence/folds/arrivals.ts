import { getOrMake } from "../../../core/get-or-make.ts";
import type { HeaderId } from "../../chain/types.ts";
import type { RunEvent } from "../../events/events.ts";
import type { Evidence } from "../../expectation.ts";
import { between, type Measured, pollGapMs, streamGapMs } from "../measured.ts";
import { foldApplied, timeMade } from "./applied.ts";
import type { ChainEvidence, SeenEvent } from "./chain.ts";
import { foldLeaders } from "./leaders.ts";
import { foldStakeAlive } from "./reach.ts";
import { slotStart, type Window } from "./window.ts";

/** The arrival of one block at one node. Times are on the run's clock. */
export interface Arrival {
  readonly block: SeenEvent;
  /** The nodes that made the block. If they are unknown, this has the node that reported the block first. */
  readonly from: readonly string[];
  readonly node: string;
  /** When the block was made: the time of the proposal in the leader's log, or else the start of the block's slot. */
  readonly madeAt: number;
  /** When the node first showed the block in its chain, or the end of the window if it never did. */
  readonly t: number;
  /** True if another block has the same height. The node may then have had this block long before it showed it. */
  readonly hasRival: boolean;
  /** True if the node's stream told when it had the block. */
  readonly isStreamed: boolean;
  /** The time from the block's making until the node had it. */
  readonly way: Measured;
}

/**
 * Returns when each canonical block of the judged window reached each node other than its leader. Skips nodes
 * that were down, paused or cut off.
 */
export function foldArrivals(
  { events, plan }: Pick<Evidence, "events" | "plan">,
  { blocks, canonical }: ChainEvidence,
  window: Window,
): readonly Arrival[] {
  const shown = firstShown(events, blocks, window.closedSeq);
  const made = foldLeaders(events);
  const alive = foldStakeAlive({ events, plan }, window);
  const byHeight = Map.groupBy(blocks.values(), ({ height }) => height);
  const isPresent = (node: string, fromSlot: number, to: number) => {
    for (let slot = fromSlot; slotStart(window, slot) <= to; slot++) if (!alive.counts(slot, node)) return false;
    return true;
  };
  const applied = foldApplied(events);
  return canonical.flatMap((block) => {
    const { slot, height } = block;
    if (slot < window.fromSlot || slot > window.toSlot) return [];
    const hasRival = byHeight.get(height)?.length !== 1;
    const { leaders: from = [block.node], at = null } = made.get(block.block) ?? {};
    if (!from.some((node) => alive.counts(slot, node))) return [];
    const start = slotStart(window, slot);
    // Use the logged time only if it lies between the slot's start and the block's first sighting. Any other time comes
    // from a machine whose clock differs from ours.
    const madeAt = at !== null && at >= start && at <= block.t ? at : start;
    const began = timeMade({ events, plan }, window, block);
    return plan.topology.nodes.flatMap(({ name: node }) => {
      const shownAt = shown.get(node)?.get(block.block);
      const t = Math.max(madeAt, shownAt ?? window.closedAt);
      const lineAt = applied.get(block.block)?.get(node)?.t ?? Infinity;
      const isStreamed = lineAt <= t;
      const end = Math.min(lineAt, t);
      if (from.includes(node) || !isPresent(node, slot, end)) return [];
      const since = (time: number, of: number) => Math.max(0, Math.round(time - of));
      const earliest = isStreamed ? end - streamGapMs(plan) : hasRival ? start : end - pollGapMs(plan);
      const latest = isStreamed ? end : (shownAt ?? Infinity);
      const blur = isStreamed ? (began.blur ?? "streamed") : "polled";
      const way = between(since(earliest, began.most), since(end, began.value), since(latest, began.least), blur);
      return [{ block, from, node, madeAt, t, hasRival, isStreamed, way }];
    });
  });
}

/** Returns, for each node, when each block was first in its chain. */
export function firstShown(events: readonly RunEvent[], blocks: ChainEvidence["blocks"], untilSeq: number) {
  const shown = new Map<string, Map<HeaderId, number>>();
  for (const event of events) {
    if (event.seq > untilSeq) break;
    if (event.type !== "chain.view") continue;
    const own = getOrMake(shown, event.node, () => new Map<HeaderId, number>());
    for (let block = blocks.get(event.tip); block && !own.has(block.block); block = blocks.get(block.parent)) {
      own.set(block.block, event.t);
    }
  }
  return shown;
}
