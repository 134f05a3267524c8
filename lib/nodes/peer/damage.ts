import type { Offer, PeerRules, TrueBlock } from "../../model/peer.ts";

/** Returns a copy with some bits of one byte inverted. */
export function flipped(bytes: Uint8Array, at: number, bits = 1): Uint8Array {
  return Uint8Array.from(bytes, (byte, i) => (i === at ? byte ^ bits : byte));
}

/** Returns the ways to corrupt a block that need no knowledge of its format. */
export function damagedForms(offerOf: (block: TrueBlock) => Offer): PeerRules["damages"] {
  const changing = (change: (hex: string) => string) => (block: TrueBlock) => {
    const { id, gossip, download } = offerOf(block);
    return { id, ...(gossip && { gossip: change(gossip) }), ...(download && { download: change(download) }) };
  };
  return { "trailing-bytes": changing((hex) => `${hex}00`), "cut-off": changing((hex) => hex.slice(0, -2)) };
}
