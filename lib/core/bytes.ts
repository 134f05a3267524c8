export { concatBytes, hexToBytes } from "@noble/hashes/utils.js";

/**
 * A reused buffer for short arrays. V8 keeps them in its heap, so copying one is four times as fast as using its
 * `buffer`.
 */
let short: Buffer | undefined;

/** Encodes bytes as lower-case hex. */
export function bytesToHex(bytes: Uint8Array): string {
  short ??= Buffer.alloc(64);
  if (bytes.length > short.length) return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("hex");
  short.set(bytes);
  return short.toString("hex", 0, bytes.length);
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}
