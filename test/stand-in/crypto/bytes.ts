import { blake2b } from "@noble/hashes/blake2.js";

export const fromHex = (hex: string): Buffer => Buffer.from(hex, "hex");
export const text = (value: string): Buffer => Buffer.from(value, "utf8");
export const u8 = (value: number): Buffer => Buffer.from([value]);
export const u16 = (value: number): Buffer => Buffer.from([value & 255, value >> 8]);
export const ZERO = "00".repeat(32);

export function u32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(value);
  return bytes;
}

export function u64(value: number): Buffer {
  const bytes = Buffer.alloc(8);
  // Parsing JSON rounds the largest u64 up to 2 ** 64.
  bytes.writeBigUInt64LE(value === 2 ** 64 ? 2n ** 64n - 1n : BigInt(value));
  return bytes;
}

/** BLAKE2b with 256 bits, as hex. */
export const hash = (...parts: Uint8Array[]): string =>
  Buffer.from(blake2b(Buffer.concat(parts), { dkLen: 32 })).toString("hex");
