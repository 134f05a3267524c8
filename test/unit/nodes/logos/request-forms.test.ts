import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import type { RunningNode } from "../../../../lib/model/backend/cluster.ts";
import { ZERO_ID } from "../../../../lib/model/chain/types.ts";
import type { NodeClient, Transport } from "../../../../lib/model/node/node-client.ts";
import { createLogosClient } from "../../../../lib/nodes/logos/api/client.ts";
import { watchForms } from "../../../../lib/nodes/logos/api/request-forms.ts";
import { logosOperations } from "../../../../lib/nodes/logos/transactions/acts.ts";
import { OPEN_NOTES } from "../../../../lib/nodes/logos/transactions/open-notes.ts";
import { replay } from "../../../support/doctor.ts";
import { planOf } from "../../../support/recording.ts";

/** Returns the message with which a run gives up if a node sends this response; undefined if the run continues. */
async function givenUp(status: number, text: string, ask: (client: NodeClient) => unknown, explains404 = true) {
  const node: Transport = {
    request: async () => ({ status, text }),
    open: async () => ({ status, chunks: ReadableStream.from([`${text}\n`]) }),
    close: async () => undefined,
  };
  let message: string | undefined;
  const watch = watchForms({ giveUp: (error) => (message = error.message) });
  const watched = watch(node, "validator-0", () => ({ label: "node 0.4.7", explains404 }));
  await Promise.allSettled([ask(createLogosClient("validator-0", watched))]);
  return message?.replace(/^node 0\.4\.7 answers (.*) in an unknown form(.*) \(asked of validator-0\)$/, "$1$2");
}

const PAY = "POST /wallet/transactions/transfer-funds";
const pay = (client: NodeClient) => client.wallet?.pay({ from: ZERO_ID, to: ZERO_ID, amount: 1n });
const balance = (client: NodeClient) => client.balance(ZERO_ID);

test("a missing route, or one that can't parse the request, gives an error instead of a refused transaction", async () => {
  assert.equal(await givenUp(404, "", pay), `${PAY}: the node has no such route (status 404)`);
  assert.equal(
    await givenUp(422, "missing field `fee`", pay),
    `${PAY}: it can't read our request: missing field \`fee\``,
  );
  for (const words of ["invalid type: integer `0`, expected a string", "Invalid character 'x'", "unknown variant `a`"])
    assert.match((await givenUp(422, `ops[0]: ${words} at line 1 column 9`, pay)) ?? "", /it can't read our request/);
  assert.equal(await givenUp(415, "", pay), `${PAY}: it takes no JSON (status 415)`);
  assert.equal(await givenUp(422, "value: invalid type: floating point `2e19`, expected u64", pay), undefined);
  assert.equal(await givenUp(500, "Wallet does not have enough funds", pay), undefined);
});

test("a 404 for a missing balance route isn't mistaken for an empty wallet, unless the release responds to both in the same way", async () => {
  assert.match((await givenUp(404, "", balance)) ?? "", /^GET \/wallet\/\{pk\}\/balance: the node has no such route/);
  assert.equal(await givenUp(404, '{"message":"not found"}', balance), undefined);
  assert.equal(await givenUp(404, "", balance, false), undefined);
});

test("a response that is empty, isn't JSON or writes an id differently is reported as an unknown format", async () => {
  assert.equal(await givenUp(200, "", pay), `${PAY}: the answer is empty`);
  assert.equal(await givenUp(200, "sent", pay), `${PAY}: the answer is not JSON`);
  assert.equal(await givenUp(200, '{"hash":"3vQB"}', pay), `${PAY}: the field hash is "3vQB": not 64 hex digits`);
});

test("a node that reports its Blend role in an unknown field isn't mistaken for a node without a role", async () => {
  const role = async (client: NodeClient) => (await client.blendRole?.())?.isCore;
  assert.equal(await givenUp(200, '{"core":{}}', role), "GET /blend/info: the field core_info is missing");
  assert.equal(await givenUp(200, '{"core_info":null}', role), undefined);
});

test("an unreadable line in a node's stream is reported as an unknown format", async () => {
  const read = async (client: NodeClient) =>
    (await client.finalBlocks?.(new AbortController().signal))?.[Symbol.asyncIterator]().next();
  assert.equal(await givenUp(200, '{"height":1}', read), "GET /cryptarchia/lib-stream: the field header_id is missing");
});

test("a run continues if the node can't parse an operation whose format varies between releases", async () => {
  const operations = logosOperations(planOf({ validators: 1, executors: 0 }), OPEN_NOTES);
  const submitting = (opcode: number) => (client: NodeClient) => {
    const at = operations.at({ planned: { name: "validator-0" }, client } as RunningNode);
    const sealed = { body: { mantle_tx: { ops: [{ opcode }] } } } as unknown as Parameters<typeof at.submit>[0];
    return at.submit(sealed, new AbortController().signal);
  };
  assert.equal(await givenUp(422, "missing field `parent`", submitting(16)), undefined);
  assert.match((await givenUp(422, "missing field `parent`", submitting(0))) ?? "", /missing field `parent`/);
});

const TRIALS = join(import.meta.dirname, "recorded/trials");
for (const name of readdirSync(TRIALS)) {
  test(`the client can parse every response in doctor's recording ${name}`, () =>
    assert.deepEqual(replay(readFileSync(join(TRIALS, name), "utf8")), []));
}
