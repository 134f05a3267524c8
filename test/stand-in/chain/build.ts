import { BLOCK_FORMAT } from "../command/formats.ts";
import { fromHex, hash, text, u64 } from "../crypto/bytes.ts";
import { ed25519PublicKey } from "../crypto/keys.ts";
import type { Entry } from "./entry.ts";
import { bodyRoot, headerId } from "./hashes.ts";
import type { Block, Header, Transaction } from "./types.ts";

/** Returns the key that signs a header. A real leader's proof binds that key, and here the entropy does. */
export const leaderSecret = (entropy: string): string => hash(text("leader"), fromHex(entropy));

export function hasTrueProof({ proof_of_leadership: { proof, entropy_contribution, leader_key } }: Header): boolean {
  return proof === BLOCK_FORMAT.repeat(256) && leader_key === ed25519PublicKey(leaderSecret(entropy_contribution));
}

/**
 * Builds the block for a note that won the slot. The proof is all zeros by default; the other leadership fields
 * depend on the note.
 */
export function buildBlock(parent: Entry, slot: number, note: string, transactions: Transaction[]): Block {
  const part = (name: string) => hash(text(name), fromHex(note), u64(slot));
  const entropy = part("entropy");
  const header = {
    parent_block: parent.id,
    slot,
    body_root: bodyRoot(transactions),
    proof_of_leadership: {
      proof: BLOCK_FORMAT.repeat(256),
      entropy_contribution: entropy,
      leader_key: ed25519PublicKey(leaderSecret(entropy)),
      voucher_cm: part("voucher"),
    },
  };
  return { header: { id: headerId(header), ...header }, transactions };
}
