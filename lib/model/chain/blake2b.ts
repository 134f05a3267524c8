import { blake2b } from "@noble/hashes/blake2.js";
import { createBLAKE2b, type IHasher } from "hash-wasm";

/*
 * BLAKE2b-256 takes most of the time for blocks, transactions and blobs. hash-wasm hashes a transaction in 1.3 us and
 * 100 KB in 0.25 ms. noble, whose 64-bit words are pairs of numbers, needs 10 us and 4 ms. hash-wasm must be compiled
 * first; until then, noble gives the same bytes.
 */
let compiled: IHasher | undefined;

/** Resolves to true once hash-wasm is in use, or to false if WebAssembly is unavailable. */
export const fastBlake2b: Promise<boolean> = createBLAKE2b(256).then(
  (hasher) => {
    compiled = hasher;
    return true;
  },
  () => false,
);

export function blake2b256(bytes: Uint8Array): Uint8Array {
  return compiled ? compiled.init().update(bytes).digest("binary") : slowBlake2b256(bytes);
}

export function slowBlake2b256(bytes: Uint8Array): Uint8Array {
  return blake2b(bytes, { dkLen: 32 });
}
