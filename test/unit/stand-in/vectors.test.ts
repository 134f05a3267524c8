import assert from "node:assert/strict";
import test from "node:test";
import { bodyRoot, headerId, noteIds, payloadBytes, transactionHash } from "../../stand-in/chain/hashes.ts";
import { hash } from "../../stand-in/crypto/bytes.ts";
import { ed25519PublicKey, ed25519Verify, peerId, zkPublicKey } from "../../stand-in/crypto/keys.ts";
import { sponge } from "../../stand-in/crypto/poseidon2.ts";
import recorded from "./recorded/block.json" with { type: "json" };
import { genesisBlock } from "./support/files.ts";

const SECRET = `6c645cd4636d9c4c36a37a9aeabcaa33${"00".repeat(16)}`;
const PUBLIC = "2e03b2eff5a45478e7e79668d2a146cf2c5c7925bce927f2b1c67f2ab4fc0d26";

test("Poseidon2 matches the published test vectors", () => {
  const expected: [bigint[], bigint][] = [
    [[0n], 14440562208246903332530876912784724937356723424375796042690034647976142142243n],
    [[1n], 13955187255749411516377601857453481686854514827536340092448578824571923228920n],
    [[0n, 1n, 2n], 21739021971472524335152491270920095773040444510968189350907442466992269802900n],
  ];
  for (const [elements, value] of expected) assert.equal(sponge(elements), value);
});

test("the stand-in derives the documented public key from a Zk secret", () => {
  assert.equal(zkPublicKey(SECRET), PUBLIC);
});

test("the stand-in derives the same peer id from a node key as the real node", () => {
  const key = ed25519PublicKey("326553dc1717aefb583407c081370e930bcc55ef637d6d630ff6e5bb0088fa9f");
  assert.equal(peerId(key), "12D3KooWNaCvh3ZhnXMCLN8tYcrtzLTQqGs7Vu4jpXp6qZ1YciJf");
});

test("the stand-in computes the documented hashes for the documented genesis", () => {
  const block = genesisBlock([{ value: 1_000_000, pk: PUBLIC }], "nomos-run", 1_800_000_000);
  const { ops } = block.transactions[0].mantle_tx;
  assert.equal(transactionHash(ops), "36607a7190a23057f70c994a13ba16bc273aa1ebc0cffda72f0844fa39e53fbd");
  assert.equal(block.header.body_root, "90240881aadc001876251f729f022d8fb985e0269204301f69ba38c7da9b20c5");
  assert.deepEqual(noteIds(ops[0]), ["3e7e71995351f0dd8ffa65241ba463c2e9090f6da92ffd05d894beb4fe8eab2f"]);
});

test("the stand-in computes the same hashes and signatures as in a recorded block", () => {
  const { header, transactions } = recorded.block as never as ReturnType<typeof genesisBlock>;
  assert.equal(headerId(header), header.id);
  assert.equal(bodyRoot(transactions.map((transaction: typeof header) => transaction.mantle_tx)), header.body_root);
  for (const { mantle_tx, ops_proofs } of transactions) {
    assert.equal(transactionHash(mantle_tx.ops), mantle_tx.hash);
    const [first] = mantle_tx.ops;
    if (first.opcode === 17) {
      assert.ok(ed25519Verify(first.payload.signer, mantle_tx.hash, ops_proofs[0].Ed25519Sig));
    }
  }
  const [, earlier, later] = transactions;
  assert.equal(hash(payloadBytes(earlier.mantle_tx.ops[0])), later.mantle_tx.ops[0].payload.parent);
});
