import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import test from "node:test";
import { blake2b } from "@noble/hashes/blake2.js";
import { bytesToHex } from "../../../../lib/core/bytes.ts";
import { blake2b256, fastBlake2b, slowBlake2b256 } from "../../../../lib/model/chain/blake2b.ts";

const bytes = (length: number) => Uint8Array.from({ length }, (_, i) => (i * 31 + length) % 251);

test("BLAKE2b gives the same digests before and after hash-wasm is compiled", async () => {
  const lengths = [...Array.from({ length: 300 }, (_, i) => i), 16_383, 16_384, 16_385, 100_000];
  const before = lengths.map((length) => bytesToHex(slowBlake2b256(bytes(length))));
  assert.equal(await fastBlake2b, true, "hash-wasm could not be compiled");
  const after = lengths.map((length) => bytesToHex(blake2b256(bytes(length))));
  assert.deepEqual(after, before);
  assert.deepEqual(
    after,
    lengths.map((length) => bytesToHex(blake2b(bytes(length), { dkLen: 32 }))),
  );
});

test("BLAKE2b matches the test vector of RFC 7693", async () => {
  // RFC 7693 only has a vector for BLAKE2b-512. The 256-bit digest of the same text is from the reference
  // implementation.
  await fastBlake2b;
  const abc = new TextEncoder().encode("abc");
  assert.equal(bytesToHex(blake2b256(abc)), "bddd813c634239723171ef3fee98579b94964e3bb1cb3e427262c8c068d52319");
  assert.equal(createHash("blake2b512").update(abc).digest("hex"), bytesToHex(blake2b(abc)));
});

test("hashing a second input doesn't change the bytes returned for the first", async () => {
  await fastBlake2b;
  const first = blake2b256(bytes(10));
  const copy = Uint8Array.from(first);
  blake2b256(bytes(11));
  assert.deepEqual(first, copy);
});
