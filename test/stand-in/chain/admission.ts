import { isChanged } from "../command/formats.ts";
import { isSince, RECORDED } from "../command/version.ts";
import { isSignedBy, KINDS } from "./proofs.ts";
import type { Operation, Proof, Transaction } from "./types.ts";

/** Returns a flaw that is visible without the ledger. In the 0.2 releases, only the leader checks for such flaws. */
export function flawOf({ opcode, payload }: Operation, proof: Proof, hash: string): string | null {
  if (opcode === 32 && !isSignedBy(hash, proof, payload.provider_id)) {
    return "SDP verification error: Invalid SDP declare EDDSA signature";
  }
  const subject = `${opcode === 0 ? "Transfer" : "Channel"} verification error`;
  if (opcode === 16) {
    const thresholds = [payload.configuration_threshold, payload.transfer_threshold, payload.withdraw_threshold];
    if (thresholds.includes(0)) return `${subject}: The Channel Config isn't well-formed`;
  }
  if ("inputs" in payload && payload.inputs.length === 0 && (opcode === 0 || isSince(RECORDED))) {
    return `${subject}: Inputs error: Inputs cannot be empty`;
  }
  const hasZero = "outputs" in payload && payload.outputs.some(({ value }) => value === 0);
  return hasZero ? `${subject}: Outputs error: Zero value note` : null;
}

function hasWrongProof({ opcode }: Operation, proof: Proof): boolean {
  if (!isSince("0.2.1")) return opcode === 17 && "ZkSig" in proof;
  // The 0.2 releases recognise transfers inside a channel, but reject every kind of proof for them.
  return !(KINDS[opcode].proof in proof) || (opcode === 20 && !isSince(RECORDED));
}

/** Returns why the node refuses a transaction at once. Notes, fees and parents are only checked by the leader. */
export function refusalOf({ hash, ops, proofs }: Transaction): string | null {
  if (proofs.length !== ops.length) {
    return `The number of proofs (${proofs.length}) does not match the number of operations (${ops.length})`;
  }
  for (const [index, op] of ops.entries()) {
    const proof = proofs[index] as Proof;
    if (hasWrongProof(op, proof) || isChanged(`refuses-opcode ${op.opcode}`)) {
      return `Incorrect proof type for ${KINDS[op.opcode].name} operation at index ${index}`;
    }
    if (op.opcode === 17 && "Ed25519Sig" in proof && !isSignedBy(hash, proof, op.payload.signer)) {
      return isSince(RECORDED)
        ? "Channel verification error: Invalid signature"
        : `Invalid signature for operation at index ${index}`;
    }
    const flaw = isSince(RECORDED) && flawOf(op, proof, hash);
    if (flaw) return flaw;
  }
  return null;
}
