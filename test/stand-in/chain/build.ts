import { BLOCK_FORMAT } from "../command/formats.ts";
import { fromHex, hash, text, u64, ZERO } from "../crypto/bytes.ts";
import { ed25519PublicKey, fromLittleEndian, toLittleEndianHex } from "../crypto/keys.ts";
import { sponge } from "../crypto/poseidon2.ts";
import type { Entry } from "./entry.ts";
import { bodyRoot, headerId } from "./hashes.ts";
import type { Block, Header, Transaction } from "./types.ts";

/**
 * Returns the secret key that signs a header. A real leader's proof commits to that key; the stand-in derives the key
 * from the proof's entropy instead.
 */
export const leaderSecret = (entropy: string): string => hash(text("leader"), fromHex(entropy));

export const voucherOf = (note: string, slot: number): string => hash(text("voucher"), fromHex(note), u64(slot));

export function hasTrueProof({ proof_of_leadership: { proof, entropy_contribution, leader_key } }: Header): boolean {
  return proof === BLOCK_FORMAT.repeat(256) && leader_key === ed25519PublicKey(leaderSecret(entropy_contribution));
}

/**
 * Builds the block for a note that won the slot. The proof is all zeros by default; the other leadership fields
 * depend on the note.
 * @param secret the secret key of the note's owner
 */
export function buildBlock(
  parent: Entry,
  slot: number,
  note: string,
  transactions: Transaction[],
  secret = ZERO,
): Block {
  const elements = [text("NONCE_CONTRIB_V1"), u64(slot), fromHex(note), fromHex(secret)].map(fromLittleEndian);
  const entropy = toLittleEndianHex(sponge(elements));
  const header = {
    parent_block: parent.id,
    slot,
    body_root: bodyRoot(transactions),
    proof_of_leadership: {
      proof: BLOCK_FORMAT.repeat(256),
      entropy_contribution: entropy,
      leader_key: ed25519PublicKey(leaderSecret(entropy)),
      voucher_cm: voucherOf(note, slot),
    },
  };
  return { header: { id: headerId(header), ...header }, transactions };
}
