import { bytesToHex, concatBytes, hexToBytes } from "../../core/bytes.ts";
import { verifySignature } from "./keys.ts";
import { drawTicket, lotteryInput, lotteryNonce, ticketOf, wins } from "./lottery.ts";
import { blockRoot, digestToField, headerId, txHash } from "./suite.ts";
import {
  type Block,
  type Check,
  type ConsensusParams,
  type Genesis,
  type Header,
  type HeaderId,
  type Hex32,
  invalid,
  type LeaderNote,
  type ProofOfLeadership,
  type SignedTx,
  ZERO_ID,
} from "./types.ts";
import { VRF_PROOF_BYTES, type VrfKey, vrfKey, vrfProve, vrfVerify } from "./vrf.ts";

/** A node's key for proposing blocks. The same key draws lottery tickets and signs headers. */
export type Leader = VrfKey;

/** Derives a leader's key from a 32-byte secret seed. */
export function leaderOf(secret: Uint8Array): Leader {
  return vrfKey(secret);
}

type LotteryParams = Pick<ConsensusParams, "f">;

/** The nodes that may lead a slot, as defined by the chain's genesis. */
export interface Electorate {
  readonly nonce: Hex32;
  /** Sum of the values of all leader notes. */
  readonly total: bigint;
  readonly byKey: ReadonlyMap<Hex32, LeaderNote>;
}

export function electorateOf(genesis: Genesis): Electorate {
  return {
    nonce: lotteryNonce(genesis.id),
    total: genesis.leaders.reduce((sum, leader) => sum + leader.value, 0n),
    byKey: new Map(genesis.leaders.map((leader) => [leader.key, leader])),
  };
}

/** Returns true if `leader` has a leader note and wins the lottery of `slot`. */
export function leads(leader: Leader, electorate: Electorate, params: LotteryParams, slot: number): boolean {
  const note = electorate.byKey.get(leader.key);
  if (!note) return false;
  return wins(drawTicket(leader, electorate.nonce, slot), params.f, note.value, electorate.total);
}

/** Returns the proof that `leader` won `slot`. If it lost the slot, every node will refuse the proof. */
export function proveLeadership(leader: Leader, electorate: Electorate, slot: number): ProofOfLeadership {
  const { proof, output } = vrfProve(leader, lotteryInput(electorate.nonce, slot));
  return {
    proof: concatBytes(leader.keyBytes, proof, new Uint8Array(128 - 32 - VRF_PROOF_BYTES)),
    entropy: digestToField(output),
    leaderKey: leader.key,
    voucher: ZERO_ID,
  };
}

/** Creates and signs the block of `leader` in `slot` on top of `parent`. */
export function sealBlock(
  leader: Leader,
  electorate: Electorate,
  parent: HeaderId,
  slot: number,
  txs: readonly SignedTx[],
): Block {
  const header: Header = {
    parent,
    slot,
    blockRoot: blockRoot(txs.map((signed) => txHash(signed.tx))),
    leadership: proveLeadership(leader, electorate, slot),
  };
  const id = headerId(header);
  return { id, header, signature: leader.sign(hexToBytes(id)), txs };
}

/** Checks that the header's leader holds a note and won the slot, with one VRF verification. */
function verifyLeadership(header: Header, electorate: Electorate, params: LotteryParams): Check {
  const { proof, entropy, leaderKey, voucher } = header.leadership;
  if (proof.length !== 128) return invalid(`proof of leadership has ${proof.length} bytes, not 128`);
  const note = electorate.byKey.get(leaderKey);
  if (!note) return invalid(`leader key ${leaderKey} holds no leader note`);
  if (bytesToHex(proof.subarray(0, 32)) !== leaderKey) return invalid("proof of leadership is for another key");
  if (proof.subarray(32 + VRF_PROOF_BYTES).some((byte) => byte !== 0)) return invalid("proof is not padded with zeros");
  if (voucher !== ZERO_ID) return invalid("voucher is not zero");
  const alpha = lotteryInput(electorate.nonce, header.slot);
  const output = vrfVerify(hexToBytes(leaderKey), alpha, proof.subarray(32, 32 + VRF_PROOF_BYTES));
  if (!output) return invalid("VRF proof is invalid");
  if (entropy !== digestToField(output)) return invalid("entropy is not the VRF output");
  if (!wins(ticketOf(output), params.f, note.value, electorate.total)) {
    return invalid(`leader ${leaderKey} did not win slot ${header.slot}`);
  }
  return { ok: true };
}

/**
 * Checks everything about a block that doesn't depend on the chain before it: id, slot, block root, signature and
 * leadership. The cheap checks come first. The ledger checks the transactions.
 */
export function verifyBlock(block: Block, electorate: Electorate, params: LotteryParams): Check {
  const { header } = block;
  if (!Number.isSafeInteger(header.slot) || header.slot < 1) return invalid(`slot ${header.slot} can't have a block`);
  if (headerId(header) !== block.id) return invalid("block id is not the hash of the header");
  if (blockRoot(block.txs.map((signed) => txHash(signed.tx))) !== header.blockRoot) {
    return invalid("block root does not match the transactions");
  }
  if (!verifySignature(header.leadership.leaderKey, hexToBytes(block.id), block.signature)) {
    return invalid("header signature is not the leader's");
  }
  return verifyLeadership(header, electorate, params);
}
