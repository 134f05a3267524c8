import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import test, { type TestContext } from "node:test";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { ZERO_ID } from "../../../../lib/model/chain/types.ts";
import type { TxDraft } from "../../../../lib/model/node/ledger.ts";
import { createUndiciTransport } from "../../../../lib/nodes/client/undici-transport.ts";
import { createLogosClient } from "../../../../lib/nodes/logos/api/client.ts";

const { signal } = new AbortController();
const hex = (number: number) => number.toString(16).padStart(64, "0");
const [A, B] = [hex(0xa), hex(0xb)];
const notes = (count: number, pk = A) => Array.from({ length: count }, (_, i) => ({ id: hex(i), value: 1, pk }));
const transfer = (inputs: number, outputs: number): TxDraft => ({
  inputs: notes(inputs),
  outputs: Array.from({ length: outputs }, () => ({ value: 1, pk: B })),
});

/** Returns the ledger of a server that always gives one answer, and the bodies of its requests. */
async function facing(t: TestContext, json: unknown, status = 200) {
  const bodies: string[] = [];
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      if (request.url === "/chain/fork") return response.writeHead(404).end();
      bodies.push(body);
      return response.writeHead(status).end(JSON.stringify(json));
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const bound = { name: "validator-0", host: "127.0.0.1", apiPort: port, testingPort: port, peerPort: 1 };
  const client = createLogosClient(bound.name, createUndiciTransport(bound, systemClock));
  t.after(async () => {
    await client.close();
    server.close();
  });
  return { ledger: client.ledger ?? assert.fail(), bodies };
}

test("computed fees match those that a real node charged", async (t) => {
  const { ledger } = await facing(t, { tip: A, execution_base_gas_price: 1, storage_gas_price: 1 });
  const price = await ledger.prices(signal);
  const message = { channel: A, parent: ZERO_ID, inscription: new Uint8Array(5) };
  const deposit = { channel: A, note: { id: B, value: 1, pk: A } };
  const drafts = [
    transfer(1, 1),
    transfer(1, 251),
    transfer(250, 1),
    { ...transfer(1, 1), message },
    { ...transfer(1, 1), deposit },
  ];
  assert.deepEqual(
    drafts.map((draft) => price(draft).least),
    [794, 10_794, 13_809, 1_020, 1_582],
  );
  assert.equal(price(transfer(1, 1)).safe, 590 + 2 * 204);
});

test("each transfer has at most 32 inputs, and is signed with the key of every one", async (t) => {
  const { ledger, bodies } = await facing(t, { sig: "proof" });
  const draft = { ...transfer(0, 2), inputs: [...notes(33), ...notes(1, B)] };
  const { id, body } = await ledger.sign(draft, A, signal);
  assert.deepEqual(
    bodies.map((one) => JSON.parse(one) as unknown),
    [Array.from({ length: 32 }, () => A), [A, B]].map((pks) => ({ tx_hash: id, pks })),
  );
  const ids = draft.inputs.map((note) => note.id);
  const ops = [
    { opcode: 0, payload: { inputs: ids.slice(0, 32), outputs: [] } },
    { opcode: 0, payload: { inputs: ids.slice(32), outputs: draft.outputs } },
  ];
  assert.deepEqual(body, { mantle_tx: { ops }, ops_proofs: [{ ZkSig: "proof" }, { ZkSig: "proof" }] });
});

test("a 404 for notes means an empty wallet, and a 404 for prices means a release too old for fees", async (t) => {
  const { ledger } = await facing(t, { code: 404, message: "not found" }, 404);
  assert.deepEqual(await ledger.notes(A, signal), []);
  await assert.rejects(ledger.prices(signal), { code: "NR-NODE-KIND" });
  assert.equal(await ledger.submit({ id: A, body: {} }, signal), "not found");
});
