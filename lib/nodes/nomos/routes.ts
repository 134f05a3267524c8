import * as v from "valibot";
import { concatBytes } from "../../core/bytes.ts";
import { blobIdSchema, bytesSchema, hex32Schema, u64Schema } from "../../model/chain/json.ts";
import { headerId } from "../../model/chain/suite.ts";
import type { HeaderId } from "../../model/chain/types.ts";
import type { BlockOutline } from "../../model/feed.ts";
import { post } from "../real/client.ts";
import type { JsonLedgerTx } from "../real/transaction.ts";
import type { HeldShare } from "./shares.ts";
import { type BlobOp, type InscribeOp, type JsonMantleTx, messageId, transactionHash } from "./transaction.ts";

/** Blocks don't include transaction hashes. Recomputing them needs every field, so the JSON is kept as it is. */
const transactionSchema = v.custom<JsonMantleTx>(
  (tx) => v.is(v.object({ ops: v.array(v.object({ opcode: v.number() })), ledger_tx: v.object({}) }), tx),
  "not a transaction",
);

/** The opcodes that {@link transactionHash} supports. Other operations come only from nodes and their operators. */
const KNOWN = new Set([0, 1, 2, 32]);

/** A block with the notes that its transactions spend and create. */
export interface NomosBlock extends BlockOutline {
  readonly ledgers: readonly JsonLedgerTx[];
}

const blockSchema: v.GenericSchema<unknown, NomosBlock> = v.pipe(
  v.object({
    header: v.object({
      parent_block: hex32Schema,
      slot: u64Schema,
      block_root: hex32Schema,
      proof_of_leadership: v.object({
        proof: bytesSchema(128),
        entropy_contribution: hex32Schema,
        leader_key: hex32Schema,
        voucher_cm: hex32Schema,
      }),
    }),
    transactions: v.array(v.object({ mantle_tx: transactionSchema })),
  }),
  v.transform(({ header, transactions }) => {
    const { parent_block: parent, slot, block_root: blockRoot, proof_of_leadership } = header;
    const { proof, entropy_contribution: entropy, leader_key: leaderKey, voucher_cm: voucher } = proof_of_leadership;
    const known = transactions
      .map(({ mantle_tx }) => mantle_tx)
      .filter(({ ops }) => ops.every(({ opcode }) => KNOWN.has(opcode)));
    return {
      id: headerId({ parent, slot, blockRoot, leadership: { proof, entropy, leaderKey, voucher } }),
      parent,
      slot,
      leaderKey,
      txs: known.map(transactionHash),
      ledgers: transactions.map(({ mantle_tx }) => mantle_tx.ledger_tx),
      messages: known.flatMap(({ ops }) =>
        ops.filter((op): op is InscribeOp | BlobOp => op.opcode === 0 || op.opcode === 1).map(messageOf),
      ),
    };
  }),
);

function messageOf(op: InscribeOp | BlobOp): BlockOutline["messages"][number] {
  const id = messageId(op);
  return op.opcode === 0
    ? { channel: op.payload.channel_id, id, blob: null }
    : { channel: op.payload.channel, id, blob: v.parse(blobIdSchema, op.payload.blob) };
}

/** A share without the commitments. Its column is a list of field elements. */
const shareSchema: v.GenericSchema<unknown, HeldShare> = v.pipe(
  v.object({ share_idx: v.number(), column: v.array(bytesSchema(32)) }),
  v.transform(({ share_idx: index, column }) => ({ index, column: concatBytes(...column) })),
);

/** The routes of `nomos-node` whose JSON differs from that of the embedded node. */
export const NOMOS_ROUTES = {
  /** Returns null for unknown blocks and for the genesis block. */
  block: post<NomosBlock | null, HeaderId>("/storage/block", v.nullable(blockSchema)),
  submit: post("/mempool/add/tx", v.null()),
  share: { ...post("/da/get-share", v.nullable(shareSchema)), method: "GET" },
} as const;
