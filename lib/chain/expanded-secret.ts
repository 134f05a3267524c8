import { hash } from "node:crypto";

/** Order of the group that Ed25519's base point generates (RFC 8032, section 5.1). */
export const ORDER = 2n ** 252n + 27742317777372353535851937790883648493n;

/** The values derived from an Ed25519 secret seed (RFC 8032, section 5.1.5). */
export interface ExpandedSecret {
  /** The secret scalar, not reduced modulo the group's order. */
  readonly scalar: bigint;
  /** The prefix for hashing nonces. */
  readonly prefix: Uint8Array;
}

export function expandSecret(secret: Uint8Array): ExpandedSecret {
  const digest = hash("sha512", secret, "buffer");
  const half = digest.subarray(0, 32);
  half[0] = (half[0] as number) & 0xf8;
  half[31] = ((half[31] as number) & 0x7f) | 0x40;
  return { scalar: littleEndian(half), prefix: new Uint8Array(digest.subarray(32)) };
}

/** Reads bytes as a little-endian number. Reverses them in place. */
export function littleEndian(bytes: Buffer): bigint {
  return BigInt(`0x${bytes.reverse().toString("hex")}`);
}
