import assert from "node:assert/strict";
import test from "node:test";
import { ZERO_ID } from "../../../../lib/model/chain/types.ts";
import { createLogosClient } from "../../../../lib/nodes/logos/api/client.ts";

/** Returns the gas and bytes of a block with one operation. */
async function used(opcode: number, payload: object = {}, proof: object = {}) {
  const transactions = [{ mantle_tx: { ops: [{ opcode, payload }] }, ops_proofs: [proof] }];
  const request = async () => ({ status: 200, text: JSON.stringify({ transactions }) });
  const usage = await createLogosClient("validator-0", { request, close: async () => undefined }).market?.usage(
    ZERO_ID,
    {},
  );
  return [usage?.gas, usage?.bytes];
}

test("a block's gas is known for every operation of the node, even if its size isn't", async () => {
  assert.deepEqual(await used(0, { inputs: [ZERO_ID], outputs: [{}, {}] }), [590, 244]);
  assert.deepEqual(await used(18, { inputs: [ZERO_ID, ZERO_ID], metadata: [1, 2] }), [590, 233]);
  assert.deepEqual(await used(32), [646, null]);
  assert.deepEqual(await used(99), [null, null]);
});

test("a block's uncles are unknown if a build that has uncles names them differently", async () => {
  const unclesIn = async (block: object) => {
    const text = JSON.stringify({ ...block, transactions: [] });
    const transport = { request: async () => ({ status: 200, text }), close: async () => undefined };
    return (await createLogosClient("validator-0", transport).market?.usage(ZERO_ID, {}))?.uncleSlots;
  };
  const header = { body_root: ZERO_ID };
  assert.deepEqual(await unclesIn({ header: { block_root: ZERO_ID } }), []);
  assert.deepEqual(await unclesIn({ header, uncle_headers: [{ header: { slot: 3 } }, { slot: 4 }] }), [3, 4]);
  assert.equal(await unclesIn({ header, uncles: [{ slot: 3 }] }), null);
});

test("an operation that a channel's keys sign costs its gas once for each signature", async () => {
  assert.deepEqual(await used(16, {}, { ChannelMultiSigProof: { signatures: [{}, {}, {}] } }), [168, null]);
  assert.deepEqual(await used(16), [null, null]);
});
