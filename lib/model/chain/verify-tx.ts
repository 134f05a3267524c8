import { bytesToHex, hexToBytes } from "../../core/bytes.ts";
import { MAX_COUNT, U64_END } from "./encoding.ts";
import { verifySignature } from "./keys.ts";
import { txHash } from "./suite.ts";
import type { Hex32, SignedTx } from "./types.ts";

/** The layout of a ledger proof: key, signature, zero padding. */
const PROOF = { bytes: 128, keyEnd: 32, signatureEnd: 96 } as const;
/** The largest number allowed in an operation. A block with a larger one couldn't be served as JSON. */
const LARGEST_JSON = BigInt(Number.MAX_SAFE_INTEGER);

/** Reason why a transaction can never be valid, in any state. */
export type TxDefect =
  /** The transaction has too many parts, or an invalid value or proof. */
  | "malformed"
  /** An operation's signature is wrong. The real node refuses it while reading the request. */
  | "op-proof"
  /** The ledger proof is wrong. The real node only notices this when it creates a block. */
  | "ledger-proof";

export type TxCheck =
  | { readonly ok: true }
  | { readonly ok: false; readonly defect: TxDefect; readonly reason: string };

/**
 * Checks everything about a transaction that doesn't need the state: its form and all signatures. Costs one signature
 * verification per operation, plus one. The result never changes, so callers cache it. They must cache it by object,
 * because the transaction's hash doesn't cover the proofs.
 */
export function verifyTx(signed: SignedTx): TxCheck {
  return formFault(signed) ?? opProofFault(signed) ?? ledgerProofFault(signed) ?? { ok: true };
}

/** Returns the Ed25519 key in a ledger proof, which owns all inputs of the transaction. */
export function ledgerKey(signed: SignedTx): Hex32 {
  return bytesToHex(signed.ledgerProof.subarray(0, PROOF.keyEnd));
}

function fail(defect: TxDefect, reason: string): TxCheck {
  return { ok: false, defect, reason };
}

function formFault({ tx, opProofs, ledgerProof }: SignedTx): TxCheck | undefined {
  const { inputs, outputs } = tx.ledger;
  for (const [what, { length }] of Object.entries({ operations: tx.ops, inputs, outputs })) {
    if (length > MAX_COUNT) return fail("malformed", `${length} ${what}, at most ${MAX_COUNT} are allowed`);
  }
  if (tx.ops.length + inputs.length + outputs.length === 0) {
    return fail("malformed", "the transaction is empty, so it could be replayed forever");
  }
  if (new Set(inputs).size !== inputs.length) return fail("malformed", "an input is spent twice");
  for (const { value } of outputs) {
    if (value <= 0n) return fail("malformed", "an output has no value");
    if (value >= U64_END) return fail("malformed", `output value ${value} is not a u64`);
  }
  for (const op of tx.ops) {
    if (op.type === "inscribe") continue;
    const beyond = [op.session, op.blobSize, op.storageGasPrice].find((amount) => amount > LARGEST_JSON);
    if (beyond !== undefined)
      return fail("malformed", `${beyond} is too large for a JSON number, which is only exact below 2^53`);
  }
  if (opProofs.length !== tx.ops.length) {
    return fail("op-proof", `${opProofs.length} proofs for ${tx.ops.length} operations`);
  }
  if (ledgerProof.length !== PROOF.bytes) {
    return fail("ledger-proof", `ledger proof has ${ledgerProof.length} bytes, not ${PROOF.bytes}`);
  }
  if (ledgerProof.subarray(PROOF.signatureEnd).some((byte) => byte !== 0)) {
    return fail("ledger-proof", "ledger proof is not padded with zeros");
  }
  return undefined;
}

function opProofFault({ tx, opProofs }: SignedTx): TxCheck | undefined {
  const message = hexToBytes(txHash(tx));
  for (const [index, op] of tx.ops.entries()) {
    const proof = opProofs[index];
    if (proof?.type !== "ed25519" || !verifySignature(op.signer, message, proof.signature)) {
      return fail("op-proof", `operation ${index} is not signed by ${op.signer}`);
    }
  }
  return undefined;
}

function ledgerProofFault(signed: SignedTx): TxCheck | undefined {
  const signature = signed.ledgerProof.subarray(PROOF.keyEnd, PROOF.signatureEnd);
  if (verifySignature(ledgerKey(signed), hexToBytes(txHash(signed.tx)), signature)) return undefined;
  return fail("ledger-proof", "ledger proof is not a valid signature");
}
