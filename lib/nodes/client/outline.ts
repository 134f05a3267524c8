import { messageId, txHash } from "../../model/chain/suite.ts";
import type { Block, Op, SignedTx, TxHash } from "../../model/chain/types.ts";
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
