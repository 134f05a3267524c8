import assert from "node:assert/strict";
import test from "node:test";
import { bytesToHex, hexToBytes } from "../../../../lib/core/bytes.ts";
import type { NodeRequest } from "../../../../lib/model/node/node-client.ts";
import { type Common, createNomosClient } from "../../../../lib/nodes/nomos/client.ts";
import { NO_PROOF } from "../../../../lib/nodes/nomos/genesis.ts";
import { walletKeys } from "../../../../lib/nodes/nomos/keys.ts";
import { UnspentNotes } from "../../../../lib/nodes/nomos/notes.ts";
import type { KeyPair } from "../../../../lib/nodes/real/keys.ts";
import { recorded } from "./recorded.ts";

interface Exchange {
  readonly method: string;
  readonly path: string;
  readonly body: string | null;
  readonly status: number;
  readonly text: string;
}

/** Recorded requests and responses of real nodes. */
const EXCHANGES: Readonly<Record<string, Exchange>> = recorded("answers.json");

const [WALLET, OTHER] = walletKeys(2) as [KeyPair, KeyPair];
const FIRST = "01".repeat(32);
const COMMON: Common = {
  notes: new UnspentNotes(FIRST, { inputs: [], outputs: [{ value: 100, pk: WALLET.public }] }),
  wallets: new Map([[WALLET.public, WALLET]]),
  nameOf: (peer) => peer.slice(-4),
  prove: async () => NO_PROOF,
};

/** Returns a client that gets this recorded response, and the list of requests that it sends. */
function replaying(name: string) {
  const { method, path, status, text } = EXCHANGES[name] as Exchange;
  const asked: NodeRequest[] = [];
  const client = createNomosClient(
    "validator-0",
    {
      async request(request) {
        asked.push(request);
        assert.equal(`${request.method} ${request.path}`, `${method} ${path}`);
        return { status, text };
      },
      close: async () => undefined,
    },
    () => COMMON,
  );
  return { client, asked };
}

const TIP = "a15df80496080b403db5bcce7c7c6e69cb18e83cc2255177f2d7405b5f8711cd";

test("the nomos client parses the real node's chain, network and mempool responses", async () => {
  assert.equal((await replaying("info").client.info()).mode, "Online");
  assert.ok((await replaying("headers").client.headers()).length > 1);
  assert.equal((await replaying("network").client.networkInfo()).peers, 2);
  assert.equal((await replaying("mempool").client.mempool()).pendingItems, 0);
  const block = await replaying("block").client.outline(TIP);
  assert.deepEqual([block?.id, block?.slot, block?.txs.length, block?.messages.length], [TIP, 22, 2, 1]);
  assert.equal(await replaying("noBlock").client.outline(TIP), null);
  await assert.rejects(replaying("block").client.outline("ab".repeat(32)), /instead of abab/);
});

test("the nomos client reads balances, and returns null for a key that isn't in the node's wallet", async () => {
  const keyIn = (name: string) => (EXCHANGES[name] as Exchange).path.split("/")[2] as string;
  assert.equal(await replaying("balance").client.balance(keyIn("balance")), 1_000n);
  assert.equal(await replaying("foreignBalance").client.balance(keyIn("foreignBalance")), null);
});

test("the nomos client sends an inscription in the format that the real node accepted", async () => {
  const { mantle_tx, ops_proofs } = JSON.parse((EXCHANGES["accepted"] as Exchange).body as string);
  const { channel_id: channel, parent, inscription } = mantle_tx.ops[0].payload;
  const message = { from: "", channel, parent, inscription: Uint8Array.from(inscription) };
  const { client, asked } = replaying("accepted");
  assert.equal((await client.wallet?.inscribe(message))?.accepted, true);
  const sent = JSON.parse(String(asked[0]?.body));
  assert.deepEqual([sent.mantle_tx, sent.ops_proofs], [mantle_tx, ops_proofs]);
  assert.equal((await replaying("again").client.wallet?.inscribe(message))?.accepted, true);
  const refused = await replaying("refused").client.wallet?.inscribe(message);
  assert.ok(refused && !refused.accepted && refused.status === 422);
});

test("the nomos client disperses only whole chunks, and lists the members of each subnetwork", async () => {
  const {
    channel_id: channel,
    parent_msg_id: parent,
    signer,
    data,
  } = JSON.parse((EXCHANGES["disperse"] as Exchange).body as string);
  const blob = { channel, parent, signer, data: Uint8Array.from(data) };
  const { client } = replaying("disperse");
  assert.equal(hexToBytes((await client.disperse(blob)).blob).length, 32);
  await assert.rejects(client.disperse({ ...blob, data: new Uint8Array(30) }), /30 bytes.* 31/);
  assert.deepEqual((await replaying("membership").client.daMembership(0)).assignations, {
    0: ["HLRy", "168s"],
    1: ["168s", "HLRy"],
  });
});

test("the nomos client reads the shares of a blob", async () => {
  const { body } = EXCHANGES["share"] as Exchange;
  const blob = bytesToHex(Uint8Array.from(JSON.parse(body as string).blob_id));
  const { client, asked } = replaying("share");
  const share = await client.share(blob, 0);
  assert.deepEqual(JSON.parse(String(asked[0]?.body)), JSON.parse(body as string));
  assert.deepEqual([share?.index, share?.column], [0, new Uint8Array(32).fill(1, 0, 31)]);
  assert.equal((await replaying("otherShare").client.share(blob, 1))?.index, 1);
  assert.equal(await replaying("noShare").client.share(blob, 9), null);
});

test("the nomos client tracks the wallets' notes separately for each block", async () => {
  const { notes } = COMMON;
  const [[first] = [""]] = await notes.at(FIRST, () => Promise.reject(new Error("the first block is known")));
  const spend = { inputs: [first], outputs: [{ value: 100, pk: OTHER.public }] };
  const blocks = new Map([
    ["b", { parent: "a", ledgers: [spend] }],
    ["a", { parent: FIRST, ledgers: [] }],
  ]);
  const read: string[] = [];
  const ownersAt = async (tip: string) => {
    const all = await notes.at(tip, async (id) => {
      read.push(id);
      return blocks.get(id) ?? { parent: "", ledgers: [] };
    });
    return [...all.values()].map(({ pk }) => pk);
  };
  assert.deepEqual(await ownersAt("b"), [OTHER.public]);
  assert.deepEqual(await ownersAt("a"), [WALLET.public]);
  assert.deepEqual(read, ["b", "a"]);
});
