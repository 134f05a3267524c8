import assert from "node:assert/strict";
import test from "node:test";
import { bytesToHex, hexToBytes } from "../../../../lib/core/bytes.ts";
import { deriveBytes } from "../../../../lib/core/random.ts";
import { type VrfKey, vrfEvaluate, vrfKey, vrfProve, vrfVerify } from "../../../../lib/model/chain/vrf.ts";

/** RFC 9381, appendix B.3, examples 16 to 18. */
const EXAMPLES = [
  {
    secret: "9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60",
    key: "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a",
    alpha: "",
    proof:
      "8657106690b5526245a92b003bb079ccd1a92130477671f6fc01ad16f26f723f26f8a57ccaed74ee1b190bed1f479d9727d2d0f9b005a6e456a35d4fb0daab1268a1b0db10836d9826a528ca76567805",
    output:
      "90cf1df3b703cce59e2a35b925d411164068269d7b2d29f3301c03dd757876ff66b71dda49d2de59d03450451af026798e8f81cd2e333de5cdf4f3e140fdd8ae",
  },
  {
    secret: "4ccd089b28ff96da9db6c346ec114e0f5b8a319f35aba624da8cf6ed4fb8a6fb",
    key: "3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c",
    alpha: "72",
    proof:
      "f3141cd382dc42909d19ec5110469e4feae18300e94f304590abdced48aed5933bf0864a62558b3ed7f2fea45c92a465301b3bbf5e3e54ddf2d935be3b67926da3ef39226bbc355bdc9850112c8f4b02",
    output:
      "eb4440665d3891d668e7e0fcaf587f1b4bd7fbfe99d0eb2211ccec90496310eb5e33821bc613efb94db5e5b54c70a848a0bef4553a41befc57663b56373a5031",
  },
  {
    secret: "c5aa8df43f9f837bedb7442f31dcb7b166d38535076f094b85ce3a2e0b4458f7",
    key: "fc51cd8e6218a1a38da47ed00230f0580816ed13ba3303ac5deb911548908025",
    alpha: "af82",
    proof:
      "9bc0f79119cc5604bf02d23b4caede71393cedfbb191434dd016d30177ccbf8096bb474e53895c362d8628ee9f9ea3c0e52c7a5c691b6c18c9979866568add7a2d41b00b05081ed0f58ee5e31b3a970e",
    output:
      "645427e5d00c62a23fb703732fa5d892940935942101e456ecca7bb217c61c452118fec1219202a0edcf038bb6373241578be7217ba85a2687f7a0310b2df19f",
  },
] as const;

for (const [index, example] of EXAMPLES.entries()) {
  test(`RFC 9381 example ${16 + index}: the VRF key, proof and output match`, () => {
    const alpha = hexToBytes(example.alpha);
    // Verify before proving, because a proof created in this process would be accepted from the cache.
    const shown = vrfVerify(hexToBytes(example.key), alpha, hexToBytes(example.proof));
    assert.equal(shown && bytesToHex(shown), example.output);
    const key = vrfKey(hexToBytes(example.secret));
    assert.equal(key.key, example.key);
    const proved = vrfProve(key, alpha);
    assert.equal(bytesToHex(proved.proof), example.proof);
    assert.equal(bytesToHex(proved.output), example.output);
    assert.equal(bytesToHex(vrfEvaluate(key, alpha)), example.output);
    assert.deepEqual(vrfVerify(key.keyBytes, alpha, proved.proof), proved.output);
  });
}

test("VRF proofs from random keys verify even when they aren't cached", () => {
  for (let i = 0; i < 50; i++) {
    // Copy the key, because proofs are cached only for the original key object.
    const key = { ...vrfKey(deriveBytes("vrf", "key", i)) };
    const alpha = deriveBytes("vrf", "input", i);
    const { proof, output } = vrfProve(key, alpha);
    assert.deepEqual(vrfVerify(key.keyBytes, alpha, proof), output);
  }
});

const [{ key: KEY, proof: PROOF, alpha: ALPHA }] = EXAMPLES;

test("a VRF proof is refused if one of its bytes, its input or its key is changed", () => {
  const key = hexToBytes(KEY);
  const alpha = hexToBytes(ALPHA);
  for (let i = 0; i < 80; i++) {
    const altered = hexToBytes(PROOF);
    altered[i] = (altered[i] as number) ^ 1;
    assert.equal(vrfVerify(key, alpha, altered), null, `byte ${i}`);
  }
  assert.equal(vrfVerify(key, Uint8Array.of(1), hexToBytes(PROOF)), null);
  assert.equal(vrfVerify(hexToBytes(EXAMPLES[1].key), alpha, hexToBytes(PROOF)), null);
  assert.equal(vrfVerify(key, alpha, hexToBytes(PROOF).subarray(0, 79)), null);
});

test("a VRF proof created with another key's secret is refused, even within the same process", () => {
  const [anna, carl] = EXAMPLES.map(({ secret }) => vrfKey(hexToBytes(secret))) as [VrfKey, VrfKey, VrfKey];
  const alpha = hexToBytes(ALPHA);
  const { proof } = vrfProve({ ...carl, key: anna.key, keyBytes: anna.keyBytes }, alpha);
  assert.equal(vrfVerify(anna.keyBytes, alpha, proof), null);
});

test("a VRF proof is refused if its scalar isn't reduced modulo the group order", () => {
  const proof = hexToBytes(PROOF);
  const order = 2n ** 252n + 27742317777372353535851937790883648493n;
  const view = proof.subarray(48);
  let s = order;
  for (let i = 31; i >= 0; i--) s += BigInt(view[i] as number) << BigInt(8 * i);
  for (let i = 0; i < 32; i++) view[i] = Number((s >> BigInt(8 * i)) & 0xffn);
  assert.equal(vrfVerify(hexToBytes(KEY), hexToBytes(ALPHA), proof), null);
});

test("VRF verification refuses keys of small order, keys off the curve and non-canonical keys", () => {
  const bad = {
    "order 1": `01${"00".repeat(31)}`,
    "order 4": "00".repeat(32),
    "order 2": `ec${"ff".repeat(30)}7f`,
    "y is p + 1": `ee${"ff".repeat(30)}7f`,
    "off the curve": `02${"00".repeat(31)}`,
  };
  for (const [what, key] of Object.entries(bad)) {
    assert.equal(vrfVerify(hexToBytes(key), hexToBytes(ALPHA), hexToBytes(PROOF)), null, what);
  }
});
