import type { HeaderId } from "../../chain/types.ts";
import type { RunEvent } from "../../events/events.ts";
import type { ChainEvidence, SeenEvent } from "./chain.ts";
import { foldLeaders } from "./leaders.ts";
import type { Window } from "./window.ts";
import { slotAt } from "./window.ts";

/** The fate of a block that a known node made in the window. */
export interface BlockFate {
  readonly id: HeaderId;
  readonly leaders: readonly string[];
  readonly slot: number;
  /** Null if the block is in the canonical chain. */
  readonly loss: {
    /**
     * The canonical block that won against the lost block, which is the one at the same height. If no observer saw the
     * lost block, it is the canonical block nearest to the lost block's slot.
     */
    readonly rival: SeenEvent;
    /** The canonical child of `rival`. Null if there is none, or if no observer saw the lost block. */
    readonly successor: SeenEvent | null;
    /** The slot of the last block that both branches share. */
    readonly forkSlot: number;
  } | null;
}

/** Returns the fate of each block in the window with a known leader. Skips blocks whose fate is still undecided. */
export function foldBlockFates(
  events: readonly RunEvent[],
  { blocks, canonical, isCanonical }: ChainEvidence,
  window: Window,
): readonly BlockFate[] {
  const lowest = canonical[0]?.height ?? 0;
  const forkSlots = new Map<HeaderId, number>();
  // Parents are seen before their children.
  for (const { block, parent, slot } of blocks.values()) {
    forkSlots.set(block, isCanonical(block) ? slot : (forkSlots.get(parent) ?? 0));
  }
  return [...foldLeaders(events)].flatMap(([id, { leaders, at }]): BlockFate[] => {
    const block = blocks.get(id);
    const slot = block?.slot ?? (at === null ? null : slotAt(window, at));
    if (slot === null || slot < window.fromSlot || slot > window.toSlot) return [];
    if (isCanonical(id)) return [{ id, leaders, slot, loss: null }];
    const rival = block ? canonical[block.height - lowest] : nearest(canonical, slot);
    const successor = (block && canonical[block.height - lowest + 1]) ?? null;
    return rival ? [{ id, leaders, slot, loss: { rival, successor, forkSlot: forkSlots.get(id) ?? slot } }] : [];
  });
}

function nearest(canonical: readonly SeenEvent[], slot: number): SeenEvent | undefined {
  const next = canonical.findIndex((block) => block.slot >= slot);
  const [before, after] = [canonical[next - 1], canonical[next]];
  return before && after && slot - before.slot < after.slot - slot ? before : after;
}
