// Node 20.0 has no `hash`, and must still load this module so that the user is told that Node is too old.
import crypto from "node:crypto";

/** The order of the group that Ed25519's base point generates (RFC 8032, section 5.1). */
export const ORDER = 2n ** 252n + 27742317777372353535851937790883648493n;

export function sha512(...parts: readonly Uint8Array[]): Uint8Array {
  return crypto.hash("sha512", Buffer.concat(parts), "buffer");
}

/** Derives the secret scalar and the prefix for nonces from an Ed25519 secret seed (RFC 8032, section 5.1.5). */
export function expandSecret(secret: Uint8Array): { readonly scalar: bigint; readonly prefix: Uint8Array } {
  const digest = sha512(secret);
  const clamped = (BigInt.asUintN(254, fromLittleEndian(digest)) & ~7n) | (1n << 254n);
  return { scalar: clamped % ORDER, prefix: digest.subarray(32) };
}

export function fromLittleEndian(bytes: Uint8Array): bigint {
  return BigInt(`0x${Buffer.from(bytes).reverse().toString("hex")}`);
}

/** Encodes a number below 2^256 as 32 bytes. */
export function toLittleEndian(value: bigint): Uint8Array {
  return Buffer.from(value.toString(16).padStart(64, "0"), "hex").reverse();
}
