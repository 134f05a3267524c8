import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import test, { type TestContext } from "node:test";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { createUndiciTransport } from "../../../../lib/nodes/client/undici-transport.ts";
import { createLogosServices } from "../../../../lib/nodes/logos/api/client.ts";

const [A, B] = ["0a".repeat(32), "0b".repeat(32)];
const BOUND = { name: "validator-0", host: "127.0.0.1", apiPort: 1, testingPort: 3400, peerPort: 1 };

/** Returns the services of a server that always gives one answer, and its requests. */
async function facing(t: TestContext, json: unknown, status = 200) {
  const requests: string[] = [];
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      requests.push(`${request.method} ${request.url} ${body}`.trim());
      return response.writeHead(status).end(JSON.stringify(json));
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const transport = createUndiciTransport({ ...BOUND, apiPort: (server.address() as AddressInfo).port }, systemClock);
  t.after(async () => {
    await transport.close();
    server.close();
  });
  return { services: createLogosServices(BOUND.name, transport, new AbortController().signal), requests };
}

test("claiming a reward returns the transaction's hash", async (t) => {
  const { services, requests } = await facing(t, { tx_hash: A });
  assert.deepEqual(await services.claimReward(), { value: A });
  assert.deepEqual(requests, ["POST /leader/claim {}"]);
});

test("a refused reward claim counts as too early, unless the error text says that no later block can make it succeed", async (t) => {
  for (const [reason, isEarly] of [
    ["No claimable voucher found", true],
    ["Wallet does not have enough funds, available=0", true],
    ["There is nothing to claim yet", true],
    ["KMS API error: Failed to get signature.", false],
  ] as const) {
    const message = `Chain leader service error: Wallet API error: ${reason}`;
    const { services } = await facing(t, { code: 500, message }, 500);
    assert.deepEqual(await services.claimReward(), { refusal: message, isEarly });
  }
});

test("a service declaration has the node's Blend address, and its note under every release's field name", async (t) => {
  const { services, requests } = await facing(t, A);
  assert.deepEqual(await services.declare(BOUND, B), { value: A });
  await services.declare(BOUND, undefined);
  const start = 'POST /blend/join {"locator":"/ip4/127.0.0.1/udp/3400/quic-v1"';
  assert.deepEqual(requests, [`${start},"locked_note_id":"${B}","service_note_id":"${B}"}`, `${start}}`]);
});

test("a request to withdraw a service declaration contains only the declaration's id", async (t) => {
  const { services, requests } = await facing(t, null);
  assert.deepEqual(await services.withdraw(A), { value: null });
  assert.deepEqual(requests, [`POST /sdp/withdrawal "${A}"`]);
});

test("a Blend transaction uses its own route, and the client reports it if a release lacks that route", async (t) => {
  const tx = { id: A, body: { ops_proofs: [] } };
  const { services, requests } = await facing(t, A);
  assert.equal(await services.disperse(tx), null);
  assert.deepEqual(requests, ['POST /blend/transactions/disperse {"ops_proofs":[]}']);
  const old = await facing(t, undefined, 404);
  assert.equal(await old.services.disperse(tx), "status 404 for /blend/transactions/disperse");
});

test("the client converts transaction events and header events to one format", async (t) => {
  const deposit = { channel_id: B, amount: 700, metadata: [], notes: [{ note_id: A, value: 700, pk: B }] };
  const unlocked = { note_id: A, service_type: "BN", declaration_id: B };
  const { services } = await facing(t, [
    { Header: { SdpNoteUnlocked: unlocked } },
    { Tx: { tx_hash: A, op_id: Array.from({ length: 32 }, () => 7), payload: { Deposit: deposit } } },
  ]);
  assert.deepEqual(await services.events(B), [
    { type: "SdpNoteUnlocked", tx: null, fields: unlocked },
    { type: "Deposit", tx: A, fields: deposit },
  ]);
});

test("the client keeps the opcode of an unknown operation", async (t) => {
  const { services } = await facing(t, {
    transactions: [{ mantle_tx: { hash: A, ops: [{ opcode: 33 }, { opcode: 99 }] } }],
  });
  assert.deepEqual(await services.operations(B), [
    { tx: A, type: "withdraw", opcode: 33 },
    { tx: A, type: "unknown", opcode: 99 },
  ]);
});

test("the client returns no gas prices for a block whose ledger state the node has dropped", async (t) => {
  const { services, requests } = await facing(t, { code: 404, message: "Ledger state not found for block" }, 404);
  assert.equal(await services.gasPrices(A), null);
  assert.deepEqual(requests, [`GET /mantle/gas-prices?tip=${A}`]);
});

test("two streamed blocks count as the same lottery win only if they have the same slot and the same leader entropy", async (t) => {
  const { read } = (await facing(t, null)).services.blockStream;
  const winOf = (id: string, slot: number, entropy_contribution: string) => {
    const header = { id, parent_block: A, slot, proof_of_leadership: { entropy_contribution } };
    return read({ block: { header, transactions: [] } }).win;
  };
  assert.equal(winOf(A, 5, A), winOf(B, 5, A));
  assert.notEqual(winOf(A, 5, A), winOf(B, 5, B));
  assert.notEqual(winOf(A, 5, A), winOf(B, 6, A));
  assert.throws(() => read("text"), /a line without a block/);
});
