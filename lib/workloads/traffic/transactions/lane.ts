import type { NoteId, SignedTx, TxHash } from "../../../model/chain/types.ts";
import {
  type Wallet as KeyedWallet,
  type RowTransfer,
  signRowTransfer,
  walletWithKeys,
} from "../../../model/chain/wallet.ts";
import type { SignedAhead, Wallet } from "../../../model/sign-ahead.ts";
import type { PlannedStart } from "../open-loop.ts";
import type { Offered } from "../scheduled.ts";
import { type Tracked, UNSENT } from "../tracker.ts";
import type { Material, OwnedNote } from "./material.ts";

/**
 * A transfer in a wallet's chain of transfers (its lane) that isn't final: it has yet to be included, or a
 * reorganisation can still remove it.
 */
export interface Transfer extends Tracked, PlannedStart, Offered {
  readonly lane: Lane;
  /** The note that the transfer creates. Cached, because computing the id costs as much as signing. */
  readonly note: NoteId;
  readonly owner: KeyedWallet;
  readonly signed: SignedTx;
  readonly tx: TxHash;
}

/** A chain of transfers that begins with a wallet's note. Each one spends the note that the previous one created. */
export class Lane {
  /** The wallet that owns the lane's first note. */
  readonly wallet: KeyedWallet;
  readonly #value: bigint;
  readonly #transfers: Transfer[] = [];
  /** The note that the first of `#transfers` spends. */
  #base: OwnedNote;
  readonly #ahead: ((index: number) => SignedAhead | undefined) | undefined;
  /** Number of transfers made so far, not counting withdrawn ones. */
  #length = 0;
  /** The note that the latest final transfer spent. */
  #spent: Material["spent"] = null;

  /**
   * @param ahead returns the transfer of a given number if it has already been signed; only for lanes whose notes all
   * stay with their owner
   */
  constructor(wallet: Wallet, ahead?: (index: number) => SignedAhead | undefined) {
    this.wallet = walletWithKeys(wallet);
    this.#value = wallet.value;
    this.#base = { note: wallet.note, owner: this.wallet };
    this.#ahead = ahead;
  }

  /** Returns the block height of the last transfer; null if any transfer is pending, -1 if there are no transfers. */
  height(): number | null {
    if (this.#transfers.some(({ height }) => height === null)) return null;
    return this.#transfers.at(-1)?.height ?? -1;
  }

  /** Signs the next transfer, which sends the whole latest note back to its owner or to `to`. */
  next(start: PlannedStart, to?: KeyedWallet): Transfer {
    const recipient = to ?? this.#latest().owner;
    const { signed, tx, note } = this.#signed(recipient);
    const transfer: Transfer = {
      lane: this,
      owner: recipient,
      n: start.n,
      intended: start.intended,
      signed,
      tx,
      note,
      node: undefined,
      ...UNSENT,
    };
    this.#transfers.push(transfer);
    this.#length++;
    return transfer;
  }

  #signed(recipient: KeyedWallet): RowTransfer {
    const ahead = this.#ahead?.(this.#length);
    if (ahead) return ahead;
    const { note, owner } = this.#latest();
    return signRowTransfer(owner, note, { value: this.#value, pk: recipient.pk });
  }

  /** Returns the notes from which invalid transactions are made. */
  material(): Material {
    const { note, owner } = this.#latest();
    return { note, owner, value: this.#value, spent: this.#spent };
  }

  #latest(): OwnedNote {
    return this.#transfers.at(-1) ?? this.#base;
  }

  /** Removes a transfer that every node refused, so the next transfer spends the same note. */
  withdraw(transfer: Transfer): void {
    if (this.#transfers.at(-1) !== transfer) return;
    this.#transfers.pop();
    this.#length--;
  }

  /** Removes the transfers in blocks up to `height`, which no reorganisation can reach any more. */
  forget(height: number): void {
    let count = 0;
    for (const transfer of this.#transfers) {
      if (transfer.height === null || transfer.height > height) break;
      this.#spent = { ...this.#base, height: transfer.height };
      this.#base = { note: transfer.note, owner: transfer.owner };
      count++;
    }
    this.#transfers.splice(0, count);
  }
}
