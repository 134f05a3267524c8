import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { headerId } from "../../../../lib/model/chain/suite.ts";
import { inscriptionId, transactionHash } from "../../../../lib/nodes/logos/transactions/transaction.ts";

/** Blocks that `logos-blockchain-node` served. */
const BLOCKS = JSON.parse(readFileSync(join(import.meta.dirname, "recorded/blocks.json"), "utf8"));

test("nomos-run hashes recorded transactions as the real node does", () => {
  const transactions = BLOCKS.flatMap((block: { transactions: unknown[] }) => block.transactions);
  assert.ok(transactions.length >= 5);
  for (const { mantle_tx } of transactions) assert.equal(transactionHash(mantle_tx), mantle_tx.hash);
});

test("nomos-run hashes recorded headers as the real node does", () => {
  for (const { header } of BLOCKS) {
    const {
      proof,
      entropy_contribution: entropy,
      leader_key: leaderKey,
      voucher_cm: voucher,
    } = header.proof_of_leadership;
    const leadership = { proof: Buffer.from(proof, "hex"), entropy, leaderKey, voucher };
    const { id, parent_block: parent, slot, body_root: blockRoot } = header;
    assert.equal(headerId({ parent, slot, blockRoot, leadership }), id);
  }
});

test("a message's id matches the parent field of the channel's next message", () => {
  const messages = BLOCKS.flatMap((block: { transactions: { mantle_tx: { ops: { opcode: number }[] } }[] }) =>
    block.transactions.flatMap(({ mantle_tx }) => mantle_tx.ops.filter(({ opcode }) => opcode === 17)),
  );
  assert.equal(messages.length, 2);
  assert.equal(inscriptionId(messages[0]), messages[1].payload.parent);
});
