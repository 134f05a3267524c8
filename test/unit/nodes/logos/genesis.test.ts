import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { parse } from "yaml";
import { publicKeyOf } from "../../../../lib/model/chain/keys.ts";
import { fromLittleEndian } from "../../../../lib/model/chain/scalars.ts";
import { genesisId } from "../../../../lib/nodes/logos/files/genesis.ts";
import { AUGUST_2026 } from "../../../../lib/nodes/logos/generations/v0.2/dialects.ts";
import { MASTER, V0_5_0_RC_1 } from "../../../../lib/nodes/logos/generations/v0.5/dialects.ts";
import { zkKey } from "../../../../lib/nodes/logos/keys.ts";
import { peerId } from "../../../../lib/nodes/real/keys.ts";
import type { JsonNote } from "../../../../lib/nodes/real/transaction.ts";
import { toYaml } from "../../../../lib/nodes/real/yaml.ts";

const genesisOf = (chain: string, startS: number, notes: JsonNote[]) =>
  AUGUST_2026.genesis({ chain, startS, notes, providers: [], minStake: 1, pool: 0 });
const SECRET = fromLittleEndian(Buffer.from("6c645cd4636d9c4c36a37a9aeabcaa33", "hex"));

test("nomos-run derives the same public keys as the real node", () => {
  assert.equal(zkKey(SECRET).public, "2e03b2eff5a45478e7e79668d2a146cf2c5c7925bce927f2b1c67f2ab4fc0d26");
});

test("nomos-run derives the public key that the circuits for private notes fix for the secret 0", () => {
  const fixed = 972202553888197888567329063379813321440011391652189983173398887118271398762n;
  assert.equal(fromLittleEndian(Buffer.from(zkKey(0n, "nullifier").public, "hex")), fixed);
});

test("nomos-run hashes a genesis with one note as the real node does", () => {
  const notes = [{ value: 1_000_000, pk: zkKey(SECRET).public }];
  const { tx, root } = genesisOf("nomos-run", 1_800_000_000, notes);
  assert.equal(tx, "36607a7190a23057f70c994a13ba16bc273aa1ebc0cffda72f0844fa39e53fbd");
  assert.equal(root, "90240881aadc001876251f729f022d8fb985e0269204301f69ba38c7da9b20c5");
});

test("nomos-run computes the same genesis id for the public network as release 0.3.6", () => {
  const root = "b9a5cface3548cc248e40a0a4633c46c6f6298d01b916465baf84808c95f069b";
  const id = "6e82a56ced487ec9ef2442c8734465704d184719b499f03213138993535fb8d7";
  assert.equal(genesisId({ isVersioned: false }, root), id);
});

test("the genesis id of 0.5.0-rc.1 covers the header's version, and that of master the schedule's fingerprint", () => {
  const order = { chain: "nomos-run", startS: 1_800_000_000, notes: [], providers: [], minStake: 1, pool: 0 };
  // `doctor` has confirmed both layouts against running nodes.
  assert.equal(V0_5_0_RC_1.genesis(order).id, "9436d7ae32ce9da6662d896de84feadadda508470a2be27108c3c2b186f53d86");
  assert.equal(MASTER.genesis(order).id, "e53fbddb0a5c827e745840c070b42bb96035b22e3d793850918e9d4bec142903");
});

/** The deployment file from a successful run of three real nodes. */
const RECORDED = readFileSync(join(import.meta.dirname, "recorded/deployment.yaml"), "utf8");

test("nomos-run reproduces the genesis block of a recorded run with three real nodes", () => {
  const tags = ["ZkSig", "Ed25519Sig"];
  const customTags = tags.flatMap((tag) => [
    { tag: `!${tag}`, resolve: (text: string) => ({ tag, text }) },
    { tag: `!${tag}`, collection: "map" as const },
  ]);
  const recorded = parse(RECORDED, { customTags }).cryptarchia.genesis_block;
  const notes: JsonNote[] = recorded.transactions[0].mantle_tx.ops[0].payload.outputs;
  const { document } = genesisOf("run-three-1797611974", 1_797_611_974, notes);
  assert.deepEqual(parse(toYaml(document as object), { customTags }), recorded);
});

test("nomos-run derives the same peer id as the real node", () => {
  const secret = Buffer.from("326553dc1717aefb583407c081370e930bcc55ef637d6d630ff6e5bb0088fa9f", "hex");
  assert.equal(peerId(publicKeyOf(secret)), "12D3KooWNaCvh3ZhnXMCLN8tYcrtzLTQqGs7Vu4jpXp6qZ1YciJf");
});
