import { concatBytes, hexToBytes } from "../../core/bytes.ts";
import { Writer } from "./encoding.ts";
import { hashToField } from "./suite.ts";
import type { HeaderId, Hex32 } from "./types.ts";
import { type VrfKey, vrfEvaluate } from "./vrf.ts";

/**
 * The slot lottery: in every slot, each leader note wins independently with probability phi(sigma) = 1 - (1 - f)^sigma,
 * where sigma is its share of all leader stake (Ouroboros Praos). The development build of the real node uses the
 * second-order approximation of this formula.
 */

const ALPHA_DOMAIN = new TextEncoder().encode("NOMOS_RUN_LOTTERY_V1");
/** Tickets and thresholds are integers below this bound, the largest range that a double represents exactly. */
const TICKET_RANGE = 2 ** 53;

/** The lottery's nonce. It never changes, because the embedded chain has a single epoch. */
export function lotteryNonce(genesis: HeaderId): Hex32 {
  return hashToField("NOMOS_RUN_EPOCH_NONCE_V1", hexToBytes(genesis));
}

/** Returns the VRF input for `slot`. */
export function lotteryInput(nonce: Hex32, slot: number): Uint8Array {
  return concatBytes(ALPHA_DOMAIN, new Writer().id(nonce).u64(slot).finish());
}

/** Returns the ticket: the first 53 bits of the VRF output, as an integer in [0, 2^53). */
export function ticketOf(output: Uint8Array): number {
  const view = new DataView(output.buffer, output.byteOffset, 8);
  return view.getUint32(0) * 2 ** 21 + (view.getUint32(4) >>> 11);
}

/** Returns the probability that a note of `stake` wins a slot if all leader notes together hold `total`. */
export function winProbability(f: number, stake: bigint, total: bigint): number {
  if (stake <= 0n || total <= 0n) return 0;
  return -Math.expm1((Number(stake) / Number(total)) * Math.log1p(-f));
}

/** Returns true if a ticket wins for a note of `stake`. */
export function wins(ticket: number, f: number, stake: bigint, total: bigint): boolean {
  return ticket < Math.floor(winProbability(f, stake, total) * TICKET_RANGE);
}

/** Draws the ticket of `secret` for `slot`. Only the owner of the secret can do this. */
export function drawTicket(secret: VrfKey, nonce: Hex32, slot: number): number {
  return ticketOf(vrfEvaluate(secret, lotteryInput(nonce, slot)));
}
