/** Compares our model of private notes with the recorded answers of the node's master. */

import assert from "node:assert/strict";
import test from "node:test";
import * as v from "valibot";
import { genesisState, replayBlock } from "../../../../lib/expectations/ledger/rules.ts";
import { PLAN } from "../../../../lib/nodes/logos/assumptions/bench.ts";
import { costIn, decodeOp, transferSchema } from "../../../../lib/nodes/logos/generations/v0.5/decode.ts";
import { commitmentOf, type Opening } from "../../../../lib/nodes/logos/generations/v0.5/encoding.ts";
import { Notebook } from "../../../../lib/nodes/logos/generations/v0.5/notebook.ts";
import { nodeKeys } from "../../../../lib/nodes/logos/keys.ts";
import type { RawOp } from "../../../../lib/nodes/logos/transactions/operations.ts";
import recorded from "./recorded/trials/master.json" with { type: "json" };

interface Order {
  readonly max_tx_fee: number;
  readonly tx_builder: {
    readonly mantle_tx: { readonly ops: readonly RawOp[] };
    readonly funding_inputs: readonly { readonly note: Opening }[];
    readonly funding_outputs: readonly Opening[];
  };
}

const orders = recorded.exchanges
  .filter(({ path }) => path === "/wallet/fund")
  .map(({ body = "", status, answer }) => ({ order: JSON.parse(body) as Order, status, answer: JSON.parse(answer) }));
const funded = orders
  .filter(({ status }) => status === 200)
  .map(({ order, answer }) => ({ ...order.tx_builder, ops: answer.funded_tx.ops as RawOp[] }));
const transferIn = (ops: readonly RawOp[]) => v.parse(transferSchema, ops.at(-1)?.payload);

/** Replays transactions on a genesis that has the inputs of the first, and returns the rules that they break. */
function breachesOf(first: (typeof funded)[number], ...txs: (readonly RawOp[])[]): string[] {
  const book = new Notebook(PLAN);
  const inputs = first.funding_inputs.map(({ note }) => book.open(note));
  for (const note of first.funding_outputs) book.open(note);
  const reading = { book, messageDomain: "OPERATION_ID_V1", findRoot: () => ({ height: 0, window: 10 }) };
  const decoded = txs.map((ops, index) => ({
    id: `t${index}`,
    operations: ops.flatMap((op) => decodeOp(op, reading).operations),
    fee: { least: BigInt(transferIn(ops).excess_value), isExact: true },
  }));
  const genesis = genesisState("g", [{ type: "mint", outputs: inputs }]);
  return replayBlock(genesis, { id: "b", parent: "g", effects: [], txs: decoded }).breaches.map(({ kind }) => kind);
}

test("our commitments of new notes are those that the node's wallet writes", () => {
  assert.ok(funded.length > 3);
  for (const { funding_outputs, ops } of funded)
    assert.deepEqual(transferIn(ops).outputs, funding_outputs.map(commitmentOf));
});

test("the model accepts each transaction that the node has proved, also one that opens a channel", () => {
  // A transaction of two operations continues a channel, which this genesis lacks.
  const ofRun = funded.filter(({ ops }) => ops.length !== 2);
  assert.ok(ofRun.some(({ ops }) => ops.length === 3));
  for (const one of ofRun) assert.deepEqual(breachesOf(one, one.ops), []);
});

test("the model finds a nullifier that is used twice or belongs to no note, and a fee that the notes don't leave", () => {
  const one = funded.find(({ ops }) => ops.length === 1);
  assert.ok(one);
  const transfer = transferIn(one.ops);
  const changed = (changes: object) => [{ opcode: 0, payload: { ...transfer, ...changes } }];
  assert.ok(breachesOf(one, one.ops, changed({ outputs: [] })).includes("spent-twice"));
  assert.ok(breachesOf(one, changed({ inputs: ["07".repeat(32)] })).includes("spent-unknown-note"));
  const hidden = ["08".repeat(32), "09".repeat(32)];
  assert.deepEqual(breachesOf(one, changed({ inputs: ["07".repeat(32)], outputs: hidden })), ["spent-unknown-note"]);
  assert.deepEqual(breachesOf(one, one.ops, changed({ outputs: hidden })), ["spent-twice"]);
  assert.deepEqual(breachesOf(one, changed({ excess_value: transfer.excess_value + 1 })), ["fee-too-low"]);
  assert.deepEqual(breachesOf(one, changed({ excess_value: transfer.excess_value - 1 })), ["value-destroyed"]);
});

test("the node's wallet refuses a fee that is one unit below our cost", () => {
  const refused = orders.filter(({ status }) => status === 500).map(({ order }) => order);
  assert.ok(refused.length > 0);
  for (const { max_tx_fee, tx_builder } of refused) {
    const any = () => "00".repeat(32);
    const payload = {
      inputs: tx_builder.funding_inputs.map(any),
      outputs: tx_builder.funding_outputs.map(any),
      commitment_merkle_root: any(),
      excess_value: max_tx_fee,
    };
    const cost = costIn([...tx_builder.mantle_tx.ops, { opcode: 0, payload }]);
    assert.equal(cost && cost.gas + cost.bytes, max_tx_fee + 1);
  }
});

test("a run from a snapshot can spend the saved notes, and gives its own notes other nonces", () => {
  const output = { value: 5, pk: nodeKeys(PLAN.seed, "validator-0", "nullifier").fees.public };
  const first = new Notebook(PLAN);
  const [saved = assert.fail()] = first.make([output]);
  const later = new Notebook(PLAN, JSON.parse(JSON.stringify(first.save())));
  assert.deepEqual(later.spentBy(saved.nullifier ?? ""), saved);
  assert.notEqual(later.make([output])[0]?.id, saved.id);
  assert.equal(later.save().length, 2);
});
