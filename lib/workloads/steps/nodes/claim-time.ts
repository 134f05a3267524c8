import { counted } from "../../../model/evidence/text.ts";

/** A moment on a chain, in slots. */
interface Moment {
  readonly slot: number;
  readonly tipSlot: number;
  readonly epochSlots: number;
  /** The time in which a transaction is almost certainly included. */
  readonly slotsToInclude: number;
}

/**
 * Returns why a leader should not claim a reward now; null if it can. A claim is valid only in the epoch of the tip
 * that it was built on. The node builds a claim whenever it is asked, but silently drops the claim if the next block
 * begins a new epoch.
 */
export function whyNoClaim({ slot, tipSlot, epochSlots, slotsToInclude }: Moment): string | null {
  const epoch = Math.floor(slot / epochSlots);
  if (tipSlot < epoch * epochSlots) return `its chain has no block of epoch ${epoch} yet`;
  const left = (epoch + 1) * epochSlots - slot;
  if (left >= Math.min(slotsToInclude, epochSlots / 2)) return null;
  return `epoch ${epoch} ends in ${counted(left, "slot")}, and a claim would expire with it`;
}
