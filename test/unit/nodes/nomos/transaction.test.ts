import assert from "node:assert/strict";
import test from "node:test";
import { bytesToHex } from "../../../../lib/core/bytes.ts";
import { headerId } from "../../../../lib/model/chain/suite.ts";
import {
  encodeTransaction,
  type JsonMantleTx,
  messageId,
  noteIds,
  signedBytes,
  transactionHash,
} from "../../../../lib/nodes/nomos/transaction.ts";
import { recorded } from "./recorded.ts";

interface Vector {
  readonly name: string;
  readonly json: { readonly mantle_tx: JsonMantleTx };
  readonly mantle_tx_bytes: string;
  readonly tx_hash: string;
  readonly bytes_signed_by_ed25519: string;
  readonly note_ids: readonly string[];
  readonly ops: readonly { readonly id: string | null }[];
}

const VECTORS: readonly Vector[] = recorded("transactions.json");

for (const vector of VECTORS) {
  test(`nomos-run hashes a transaction as the node does: ${vector.name}`, () => {
    const tx = vector.json.mantle_tx;
    assert.equal(bytesToHex(encodeTransaction(tx)), vector.mantle_tx_bytes);
    assert.equal(transactionHash(tx), vector.tx_hash);
    assert.equal(bytesToHex(signedBytes(vector.tx_hash)), vector.bytes_signed_by_ed25519);
    assert.deepEqual(noteIds(tx.ledger_tx), vector.note_ids);
    const ids = tx.ops.map((op) => (op.opcode === 0 || op.opcode === 1 ? messageId(op) : null));
    assert.deepEqual(
      ids,
      vector.ops.map(({ id }) => id),
    );
  });
}

interface RecordedBlock {
  readonly asked_for: string;
  readonly block: {
    readonly header: {
      readonly parent_block: string;
      readonly slot: number;
      readonly block_root: string;
      readonly proof_of_leadership: {
        readonly proof: readonly number[];
        readonly entropy_contribution: string;
        readonly leader_key: string;
        readonly voucher_cm: string;
      };
    };
    readonly transactions: readonly { readonly mantle_tx: JsonMantleTx }[];
  };
  readonly real_code_says: { readonly txs: readonly string[] };
}

test("nomos-run hashes the headers and transactions of recorded blocks as the node does", () => {
  const blocks: readonly RecordedBlock[] = recorded("blocks.json");
  for (const { asked_for, block, real_code_says } of blocks) {
    const { parent_block: parent, slot, block_root: blockRoot, proof_of_leadership } = block.header;
    const { proof, entropy_contribution: entropy, leader_key: leaderKey, voucher_cm: voucher } = proof_of_leadership;
    const leadership = { proof: Uint8Array.from(proof), entropy, leaderKey, voucher };
    assert.equal(headerId({ parent, slot, blockRoot, leadership }), asked_for);
    assert.deepEqual(
      block.transactions.map(({ mantle_tx }) => transactionHash(mantle_tx)),
      real_code_says.txs,
    );
  }
});
