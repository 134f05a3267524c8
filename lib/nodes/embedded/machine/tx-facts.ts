import { CodedError } from "../../../core/errors.ts";
import { getOrMake } from "../../../core/get-or-make.ts";
import { signedTxBytes } from "../../../model/chain/encoding.ts";
import { outputNotes } from "../../../model/chain/ledger.ts";
import { messageId, txHash } from "../../../model/chain/suite.ts";
import type { BlobId, Hex32, SignedTx, TxHash } from "../../../model/chain/types.ts";
import { ledgerKey } from "../../../model/chain/verify-tx.ts";

/**
 * A resource that the chain lets only one transaction take: a note, or the position after a channel's message. Each
 * transaction takes some places and creates others. Nothing else constrains the order of transactions.
 */
export type Place = string;

/** The properties of a transaction that the mempool and the chain state need. */
export interface TxFacts {
  readonly hash: TxHash;
  /** Length of the encoded transaction. */
  readonly bytes: number;
  /**
   * The key that must own the inputs. Empty if the transaction has no inputs, in which case a proof by any key is
   * valid.
   */
  readonly owner: Hex32 | "";
  /** The notes and channel positions that the transaction uses. Earlier transactions must have created them. */
  readonly takes: readonly Place[];
  /** The notes and channel positions that the transaction creates, including any that it uses itself. */
  readonly makes: readonly Place[];
  readonly blobs: readonly BlobId[];
}

const cache = new WeakMap<SignedTx, TxFacts>();

/** Returns a transaction's facts. Cached per object. */
export function txFacts(signed: SignedTx): TxFacts {
  return getOrMake(cache, signed, factsOf);
}

/** Returns why a transaction can't be encoded, and therefore has no hash, or null if it can be encoded. */
export function encodingDefect(signed: SignedTx): string | null {
  try {
    txFacts(signed);
    return null;
  } catch (error) {
    if (error instanceof CodedError && error.code === "NR-CHAIN-ENCODE") return error.message;
    throw error;
  }
}

function factsOf(signed: SignedTx): TxFacts {
  const { ops, ledger } = signed.tx;
  const takes: Place[] = [...ledger.inputs];
  const makes: Place[] = outputNotes(ledger).map(({ id }) => id);
  const blobs: BlobId[] = [];
  for (const op of ops) {
    const taken = `${op.channel}/${op.parent}`;
    if (!makes.includes(taken)) takes.push(taken);
    makes.push(`${op.channel}/${messageId(op)}`);
    if (op.type === "blob") blobs.push(op.blob);
  }
  const owner = ledger.inputs.length > 0 ? ledgerKey(signed) : "";
  return { hash: txHash(signed.tx), bytes: signedTxBytes(signed), owner, takes, makes, blobs };
}
