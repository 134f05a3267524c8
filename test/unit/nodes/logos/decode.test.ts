import assert from "node:assert/strict";
import test from "node:test";
import type { Funding } from "../../../../lib/model/node/chain-ledger.ts";
import type { LedgerEvent } from "../../../../lib/model/node/node-services.ts";
import { decodeBlock } from "../../../../lib/nodes/logos/api/decode.ts";
import { withFundings } from "../../../../lib/nodes/logos/transactions/fundings.ts";
import { outputId } from "../../../../lib/nodes/logos/transactions/transaction.ts";

const id = (byte: string) => byte.repeat(31) + "00";
const [TX, KEY, NOTE] = [id("aa"), id("bb"), id("cc")] as [string, string, string];

function decoded(ops: { opcode: number; payload: unknown }[], events: LedgerEvent[] = []) {
  const block = { header: { id: id("01"), parent_block: id("02") }, transactions: [{ mantle_tx: { hash: TX, ops } }] };
  const { effects, txs } = decodeBlock(block, events, { execution: 1, storage: 1 });
  return { effects, ...(txs[0] ?? assert.fail()) };
}

test("the computed minimum fee of a funded inscription is the one that a real node charged", () => {
  const inscription = { channel_id: id("dd"), inscription: "00".repeat(20), parent: id("00"), signer: KEY };
  const { fee } = decoded([
    { opcode: 17, payload: inscription },
    { opcode: 0, payload: { inputs: [NOTE], outputs: [{ value: 9_998_840, pk: KEY }] } },
  ]);
  // The node charged 1,160 units for the inscription, including a reserve of 12 %.
  assert.equal(Math.ceil(Number(fee.least) * 1.12), 1_160);
});

test("the logos decoder reads rewards from a block's events", () => {
  const note = { value: 7, pk: KEY };
  const fields = { utxo: { op_id: Array.from({ length: 32 }, () => 1), output_index: 2, note } };
  const events = [
    { type: "SdpRewardDistributed", tx: null, fields },
    { type: "LeaderRewardClaimed", tx: TX, fields },
  ];
  const { effects, operations } = decoded([{ opcode: 48, payload: {} }], events);
  const mint = { type: "mint", outputs: [{ id: outputId("01".repeat(32), 2, note), owner: KEY, value: 7n }] };
  assert.deepEqual([effects, operations], [[mint], [mint]]);
});

test("an operation or event that can't be decoded is marked unknown, with the ledger state that it may change", () => {
  const { operations, effects } = decoded(
    [
      { opcode: 99, payload: {} },
      { opcode: 0, payload: { inputs: "new" } },
      { opcode: 34, payload: {} },
      { opcode: 48, payload: {} },
    ],
    [{ type: "Slashed", tx: null, fields: {} }],
  );
  assert.deepEqual(
    [...operations, ...effects].map((one) => one.type === "unknown" && `${one.name}: ${one.touches.join()}`),
    [
      "opcode 99: notes,channels,declarations",
      "this form of opcode 0: notes,channels,declarations",
      "this form of opcode 34: declarations",
      "a claim without an event: notes",
      "the event Slashed: notes,declarations",
    ],
  );
});

test("a decoded funding response lists the notes that the wallet added, but not those that the caller supplied", async () => {
  const ops = [{ opcode: 0, payload: { inputs: [NOTE, id("ee")], outputs: [] } }];
  const text = JSON.stringify({ tip: id("01"), funded_tx: { ops } });
  const told: Funding[] = [];
  const node = { request: async () => ({ status: 200, text }), close: async () => undefined };
  const transport = withFundings("a", node, (funding) => told.push(funding));
  const body = JSON.stringify({ inputs: [id("ee")] });
  await transport.request({ server: "api", method: "POST", path: "/wallet/fund", body, timeoutMs: 1 });
  assert.deepEqual(told, [{ node: "a", type: "chosen", tip: id("01"), inputs: [NOTE] }]);
});
