import assert from "node:assert/strict";
import { createPublicKey, verify } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { ed25519 } from "@noble/curves/ed25519.js";
import fc from "fast-check";
import { bytesToHex, hexToBytes } from "../../../../lib/core/bytes.ts";
import { readKeys } from "../../../../lib/deployers/attached/keys.ts";
import { signerOf, verifySignature } from "../../../../lib/model/chain/keys.ts";
import { openSignerOf } from "../../../../lib/model/chain/open-signer.ts";
import { walletWithKeys } from "../../../../lib/model/chain/wallet.ts";
import { SLOW } from "../../../support/marks.ts";
import { scratch } from "../../../support/program.ts";

const bytes = (minLength: number, maxLength = minLength) => fc.uint8Array({ minLength, maxLength });

test("the fast signer's signatures pass strict verification by OpenSSL and noble", SLOW, () => {
  fc.assert(
    fc.property(bytes(32), bytes(0, 300), fc.nat(), (secret, message, at) => {
      const { key, sign } = openSignerOf(secret);
      assert.equal(key, signerOf(secret).key);
      const signature = sign(message);
      assert.ok(verifySignature(key, message, signature));
      const jwk = { kty: "OKP", crv: "Ed25519", x: Buffer.from(key, "hex").toString("base64url") };
      assert.ok(verify(null, message, createPublicKey({ key: jwk, format: "jwk" }), signature));
      assert.ok(ed25519.verify(signature, message, hexToBytes(key), { zip215: false }));
      assert.deepEqual(sign(message), signature, "the same signature each time");
      assert.ok(!verifySignature(key, Uint8Array.of(...message, 0), signature));
      const changed = signature.slice();
      changed[at % 64] = (changed[at % 64] as number) ^ 1;
      assert.ok(!verifySignature(key, message, changed));
    }),
    { seed: 1, numRuns: 200 },
  );
});

test("a cached signature is refused after the caller modifies it or its message", () => {
  for (const { key, sign } of [signerOf, openSignerOf].map((create) => create(new Uint8Array(32).fill(3)))) {
    const message = Uint8Array.of(1);
    const signature = sign(message);
    assert.ok(!verifySignature(signerOf(new Uint8Array(32)).key, message, signature), "with another key");
    message[0] = 2;
    assert.ok(!verifySignature(key, message, signature));
    signature[0] = (signature[0] as number) ^ 1;
    assert.ok(!verifySignature(key, Uint8Array.of(1), signature));
  }
});

test("the fast signer refuses a secret of the wrong length", () => {
  assert.throws(() => openSignerOf(new Uint8Array(31)), /32 bytes, not 31/);
  assert.equal(bytesToHex(openSignerOf(new Uint8Array(32)).sign(new Uint8Array())).length, 128);
});

test("signatures with user-supplied keys never reuse a nonce", (t) => {
  const path = join(scratch(t), "keys.json");
  writeFileSync(path, JSON.stringify([{ secret: "07".repeat(32), note: "ab".repeat(32), value: "1" }]));
  const signers = readKeys(path).map((keys) => walletWithKeys(keys).signer);
  const points = [1, 2].flatMap((message) =>
    signers.map(({ sign }) => bytesToHex(sign(Uint8Array.of(message)).subarray(0, 32))),
  );
  assert.equal(points.length, 2);
  assert.notEqual(points[0], points[1]);
});

test("signatures are refused if the fast signer was given someone else's public key", () => {
  const { key } = signerOf(new Uint8Array(32).fill(1));
  const impostor = openSignerOf(new Uint8Array(32).fill(2), key);
  const message = Uint8Array.of(1);
  assert.equal(verifySignature(key, message, impostor.sign(message)), false);
});
