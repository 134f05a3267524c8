import { isChanged } from "../command/formats.ts";
import { fromHex, hash, text } from "../crypto/bytes.ts";
import { ed25519Verify } from "../crypto/keys.ts";
import type { Operation, Proof, ZkSignature } from "./types.ts";

/** The real node's name for each operation, and the kind of proof that it takes. */
export const KINDS: Record<Operation["opcode"], { name: string; proof: string }> = {
  0: { name: "Transfer", proof: "ZkSig" },
  16: { name: "ChannelConfig", proof: "ChannelMultiSigProof" },
  17: { name: "ChannelInscribe", proof: "Ed25519Sig" },
  18: { name: "ChannelDeposit", proof: "ZkSig" },
  19: { name: "ChannelWithdraw", proof: "ChannelMultiSigProof" },
  20: { name: "ChannelTransfer", proof: "ChannelMultiSigProof" },
  32: { name: "SDPDeclare", proof: "ZkAndEd25519Sigs" },
  33: { name: "SDPWithdraw", proof: "ZkSig" },
  48: { name: "LeaderClaim", proof: "PoC" },
};

/**
 * Returns a fake signature. Anyone could forge it, but like a real one it fits only one transaction and list of keys.
 */
export function zkSign(transaction: string, keys: string[]): ZkSignature {
  const digest = hash(text("ZK_SIGNATURE"), fromHex(transaction + keys.join("")));
  return { pi_a: digest, pi_b: digest + digest, pi_c: digest };
}

export function isSignedByOwners(transaction: string, proof: Proof, keys: string[]): boolean {
  if (isChanged("accepts-any-proof")) return true;
  const given = "ZkSig" in proof ? proof.ZkSig : "ZkAndEd25519Sigs" in proof ? proof.ZkAndEd25519Sigs.zk_sig : null;
  const { pi_a, pi_b, pi_c } = zkSign(transaction, keys);
  return given?.pi_a === pi_a && given.pi_b === pi_b && given.pi_c === pi_c;
}

/** Returns true for the one key of small order that nomos-run uses. */
export const isWeak = (key: string): boolean => key === "01".padEnd(64, "0");

export function isSignedBy(transaction: string, proof: Proof, key: string): boolean {
  // OpenSSL refuses such a key. A lax verifier doesn't, so the ledger has a rule for it that a test can switch off.
  if (isWeak(key)) return true;
  if ("Ed25519Sig" in proof) return ed25519Verify(key, transaction, proof.Ed25519Sig);
  return "ZkAndEd25519Sigs" in proof && ed25519Verify(key, transaction, proof.ZkAndEd25519Sigs.ed25519_sig);
}

export const signaturesIn = (proof: Proof | undefined) =>
  proof && "ChannelMultiSigProof" in proof ? proof.ChannelMultiSigProof.signatures : [];

/** Returns true if a proof has exactly `threshold` valid signatures. Extra signatures make it invalid too. */
export function meetsThreshold(transaction: string, proof: Proof, keys: string[], threshold: number): boolean {
  const signatures = signaturesIn(proof);
  return (
    signatures.length === threshold &&
    signatures.every(({ channel_key_index, signature }) => {
      const key = keys[channel_key_index];
      return key !== undefined && ed25519Verify(key, transaction, signature);
    })
  );
}
