import assert from "node:assert/strict";
import test from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { ZERO_ID } from "../../../../lib/model/chain/types.ts";
import type { NodeRequest, Transport } from "../../../../lib/model/node/node-client.ts";
import { createLogosClient } from "../../../../lib/nodes/logos/api/client.ts";
import { PATIENCE_MS, patient } from "../../../../lib/nodes/logos/assumptions/bench.ts";

const LATE = `Requested wallet state for unknown block: 0x${ZERO_ID}`;
const { signal } = new AbortController();

/** Returns the client of a node whose wallet first answers with these errors. */
function failing(...errors: string[]) {
  const request: Transport["request"] = async () => {
    const message = errors.shift();
    const body = message ? { code: 500, message } : { balance: 7, notes: { [ZERO_ID]: 7 } };
    return { status: message ? 500 : 200, text: JSON.stringify(body) };
  };
  return createLogosClient("validator-0", { request, close: async () => undefined });
}

test("a request to a node's wallet is repeated if a block arrived meanwhile, whatever the error text", async () => {
  assert.equal(await failing("no state for that tip").balance(ZERO_ID), 7n);
  assert.equal(await failing(LATE).balance(ZERO_ID), 7n);
  assert.deepEqual(await failing(LATE, LATE).ledger?.notes(ZERO_ID, signal), [{ id: ZERO_ID, value: 7, pk: ZERO_ID }]);
});

test("a wallet request fails if the node's wallet stays behind the chain", async () => {
  await assert.rejects(failing(LATE, LATE, LATE).balance(ZERO_ID), /unknown block/);
});

test("doctor asks for one proof at a time, and gives each request its full timeout", async () => {
  const open: { sent: NodeRequest; fail: (error: Error) => void }[] = [];
  const node = patient({
    request: (sent) => new Promise((_, fail) => open.push({ sent, fail })),
    close: async () => undefined,
  });
  const ask = (method: "GET" | "POST", path: string) =>
    node.request({ server: "api", method, path, timeoutMs: 5_000 }).catch(() => undefined);
  const seen = () => open.map(({ sent }) => `${sent.path} ${sent.timeoutMs}`).toSorted();

  const first = ask("POST", "/wallet/sign/zk");
  void ask("POST", "/wallet/fund");
  void ask("GET", "/time/info");
  await nextTurn();
  assert.deepEqual(seen(), [`/time/info ${PATIENCE_MS}`, `/wallet/sign/zk ${PATIENCE_MS}`]);
  for (const { fail } of open) fail(new Error("refused"));
  await first;
  await nextTurn();
  assert.equal(seen()[1], `/wallet/fund ${PATIENCE_MS}`);
});
