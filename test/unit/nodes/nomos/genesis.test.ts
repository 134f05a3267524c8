import assert from "node:assert/strict";
import test from "node:test";
import { hexToBytes } from "../../../../lib/core/bytes.ts";
import { genesisOf, type Service } from "../../../../lib/nodes/nomos/genesis.ts";
import { nodeKeys, walletKeys, zkKey } from "../../../../lib/nodes/nomos/keys.ts";
import type { JsonMantleTx } from "../../../../lib/nodes/nomos/transaction.ts";
import { elementFromHex, peerId } from "../../../../lib/nodes/real/keys.ts";
import { recorded } from "./recorded.ts";

test("nomos-run derives the same public keys as the real node", () => {
  const pairs: readonly [string, string][] = recorded("zk-keys.json").secret_to_public_key;
  for (const [secret, key] of pairs) assert.equal(zkKey(elementFromHex(secret)).public, key);
});

interface Vector {
  readonly node_ids: readonly string[];
  readonly peer_ids: readonly string[];
  readonly wallet_secret_keys: readonly string[];
  readonly genesis_tx: { readonly mantle_tx: JsonMantleTx };
  readonly header: { readonly id: string };
}

const CASES: readonly [string, readonly Service[]][] = [
  ["genesis-no-declarations.json", []],
  ["genesis-3-validators-2-executors.json", ["DA", "BN"]],
  ["genesis-3-validators-2-executors-50-wallets.json", ["DA", "BN"]],
];
for (const [file, services] of CASES) {
  test(`nomos-run creates the same genesis as the Rust framework: ${file}`, () => {
    const vector: Vector = recorded(file);
    const keys = vector.node_ids.map((id) => nodeKeys(hexToBytes(id)));
    assert.deepEqual(
      keys.map(({ identity }) => peerId(identity.public)),
      vector.peer_ids,
    );
    const wallets = walletKeys(vector.wallet_secret_keys.length);
    assert.deepEqual(
      wallets.map(({ secret }) => secret),
      vector.wallet_secret_keys,
    );
    const nodes = keys.map((of, index) => {
      const at = (port: number) => `/ip4/127.0.0.${index + 1}/udp/${port}/quic-v1`;
      return { keys: of, stake: 1_000, addresses: { DA: at(3_300), BN: at(3_400) } };
    });
    const notes = wallets.map(({ public: pk }) => ({ value: 100, pk }));
    const { id, tx } = genesisOf(nodes, services, notes);
    assert.deepEqual(tx, vector.genesis_tx.mantle_tx);
    assert.equal(id, vector.header.id);
  });
}
