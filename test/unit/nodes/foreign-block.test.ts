import assert from "node:assert/strict";
import { it } from "node:test";
import { ZERO_ID } from "../../../lib/model/chain/types.ts";
import type { Transport } from "../../../lib/model/node/node-client.ts";
import { createNodeClient } from "../../../lib/nodes/client/node-client.ts";
import { foreignBlock } from "../../support/foreign-chain.ts";

/** Returns a transport that always responds with this JSON, after replacing `from` with `to`. */
const answering = (json: unknown, [from, to]: readonly [string, string] = ["", ""]): Transport => ({
  request: async () => ({ status: 200, text: JSON.stringify(json).replaceAll(from, to) }),
  close: async () => undefined,
});

const block = foreignBlock(ZERO_ID, 7);

it("the client skips unreadable transactions in the blocks of external nodes", async () => {
  const client = createNodeClient("validator-0", answering(block.json), true);
  const outline = await client.outline(block.id);
  assert.deepEqual(outline?.txs, [block.known]);
  assert.equal(outline?.unreadable, 1);
  assert.deepEqual([outline?.id, outline?.parent, outline?.slot], [block.id, ZERO_ID, 7]);
  assert.deepEqual(
    outline?.messages.map(({ channel }) => channel.slice(0, 2)),
    ["aa", "bb"],
    "messages in a transaction with an unknown operation still count",
  );
});

it("the client skips external transactions with amounts too large for a JSON number", async () => {
  const outputs = `"outputs":[{"value":18446744073709551615,"pk":"${ZERO_ID}"}]`;
  const client = createNodeClient("validator-0", answering(block.json, ['"outputs":[]', outputs]), true);
  const outline = await client.outline(block.id);
  assert.deepEqual([outline?.txs, outline?.unreadable, outline?.messages.length], [[], 2, 2]);
});

it("the client rejects unknown operations from nodes that the run started itself", async () => {
  const client = createNodeClient("validator-0", answering(block.json));
  await assert.rejects(client.outline(block.id), { code: "NR-NODE-ANSWER" });
});

it("the client rejects an external block that contains a known but malformed operation", async () => {
  const client = createNodeClient("validator-0", answering(block.json, ["aa".repeat(32), "aa"]), true);
  await assert.rejects(client.outline(block.id), { code: "NR-NODE-ANSWER" });
});

it("the client rejects an external block whose id isn't the requested one", async () => {
  const client = createNodeClient("validator-0", answering(block.json), true);
  await assert.rejects(client.outline(ZERO_ID), { code: "NR-NODE-ANSWER" });
});
