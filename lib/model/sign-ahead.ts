import type { EncodedTx } from "./chain/encoded-tx.ts";
import type { NoteId, NotePublicKey, TxHash } from "./chain/types.ts";
import type { WalletKeys } from "./chain/wallet.ts";

/**
 * A wallet that is funded in the genesis block. Anybody can derive the wallet's key from the run's seed, unless you
 * supplied the key yourself to `attach`.
 */
export interface Wallet extends WalletKeys {
  /** The wallet's position among the wallets, counted from 0. */
  readonly index: number;
  /** A display name, such as `wallet-user-0`. */
  readonly label: string;
  /** The wallet's public key. */
  readonly pk: NotePublicKey;
  /** The wallet's note in the genesis block. */
  readonly note: NoteId;
  /** The value of its note in the genesis block. */
  readonly value: bigint;
}

/**
 * The start of a sequence of transfers. Each one sends the wallet's entire note back to the same wallet, so the whole
 * sequence can be computed in advance.
 */
export type SigningRow = Pick<Wallet, "secret" | "key" | "isSecret" | "note" | "value">;

/** A transfer that was signed in advance. */
export interface SignedAhead {
  readonly tx: TxHash;
  /** The note that it creates. */
  readonly note: NoteId;
  /** The transaction in its binary form. */
  readonly signed: EncodedTx;
}

/** Signs transfers in another thread before they are due. */
export interface SignAhead {
  /**
   * Returns a transfer of a row by its number, from 0. Callers must ask in ascending order, but may skip numbers or
   * repeat one.
   * @returns undefined when it isn't ready; the caller then signs it, which gives the same bytes
   */
  take(row: number, index: number): SignedAhead | undefined;
  /** Number of signed transfers that nobody has taken yet. */
  readonly waiting: number;
  /** Aborts with a CodedError when signing ends unexpectedly. */
  readonly failed: AbortSignal;
  /** Terminates the signing thread. */
  close(): Promise<void>;
}
