import * as v from "valibot";
import { OPCODE } from "../../model/chain/encoding.ts";
import { plain } from "../../model/chain/http/codec.ts";
import { JSON_TYPE, type Route } from "../../model/chain/http/route.ts";
import { ROUTES } from "../../model/chain/http/routes.ts";
import { blockSchemaOf, opSchema, signedTxSchema } from "../../model/chain/json.ts";
import { messageId, txHash } from "../../model/chain/suite.ts";
import type { Block, HeaderId, Op, SignedTx, TxHash } from "../../model/chain/types.ts";
import type { BlockOutline } from "../../model/feed.ts";

/** The parts of a transaction that could be decoded. */
export interface ReadTx {
  /** Null if part of the transaction is unknown, so that it can't be hashed. */
  readonly hash: TxHash | null;
  /** Unknown operations are omitted. */
  readonly ops: readonly Op[];
}

export function wholeTx({ tx }: SignedTx): ReadTx {
  return { hash: txHash(tx), ops: tx.ops };
}

export function outlineOf({ id, header }: Pick<Block, "id" | "header">, txs: readonly ReadTx[]): BlockOutline {
  const hashes = txs.flatMap(({ hash }) => hash ?? []);
  const unreadable = txs.length - hashes.length;
  return {
    id,
    parent: header.parent,
    slot: header.slot,
    leaderKey: header.leadership.leaderKey,
    txs: hashes,
    messages: txs.flatMap(({ ops }) =>
      ops.map((op) => ({ channel: op.channel, id: messageId(op), blob: op.type === "blob" ? op.blob : null })),
    ),
    ...(unreadable > 0 && { unreadable }),
  };
}

const unknownOpSchema = v.pipe(
  v.object({ opcode: v.pipe(v.number(), v.notValues(Object.values(OPCODE))) }),
  v.transform(() => null),
);

/**
 * A transaction whose hash can't be computed, because it has an unknown operation or an amount too large for a JSON
 * number.
 */
const unreadableTxSchema = v.pipe(
  v.object({
    mantle_tx: v.object({
      ops: v.array(v.union([opSchema, unknownOpSchema])),
      ledger_tx: v.object({ outputs: v.array(v.object({ value: v.pipe(v.number(), v.integer()) })) }),
    }),
  }),
  v.check(
    ({ mantle_tx: { ops, ledger_tx } }) =>
      ops.includes(null) || ledger_tx.outputs.some(({ value }) => value > Number.MAX_SAFE_INTEGER),
  ),
  v.transform(({ mantle_tx }): ReadTx => ({ hash: null, ops: mantle_tx.ops.filter((op) => op !== null) })),
);

const txSchema = v.union([v.pipe(signedTxSchema, v.transform(wholeTx)), unreadableTxSchema]);

const blockSchema = v.pipe(
  blockSchemaOf(txSchema),
  v.transform(({ header, transactions }) => outlineOf(header, transactions)),
);

/** Reads blocks from nodes that this run didn't start. They may support more operations than the embedded node. */
export const FOREIGN_BLOCK: Route<HeaderId, BlockOutline | null> = {
  ...ROUTES.block,
  answer: { type: "json", mediaType: JSON_TYPE, codec: plain(v.nullable(blockSchema)) },
};
