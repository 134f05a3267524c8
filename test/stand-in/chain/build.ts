import { BLOCK_FORMAT } from "../command/formats.ts";
import { fromHex, hash, text, u64 } from "../crypto/bytes.ts";
import type { Entry } from "./entry.ts";
import { bodyRoot, headerId } from "./hashes.ts";
import type { Block, Transaction } from "./types.ts";

/**
 * Builds the block for a note that won the slot. The proof is all zeros by default; the other leadership fields
 * depend on the note.
 */
export function buildBlock(parent: Entry, slot: number, note: string, transactions: Transaction[]): Block {
  const part = (name: string) => hash(text(name), fromHex(note), u64(slot));
  const header = {
    parent_block: parent.id,
    slot,
    body_root: bodyRoot(transactions),
    proof_of_leadership: {
      proof: BLOCK_FORMAT.repeat(256),
      entropy_contribution: part("entropy"),
      leader_key: part("leader"),
      voucher_cm: part("voucher"),
    },
  };
  return { header: { id: headerId(header), ...header }, transactions };
}
