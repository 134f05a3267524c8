import { CodedError } from "../../core/errors.ts";
import { outputNotes } from "../../model/chain/ledger.ts";
import { txHash } from "../../model/chain/suite.ts";
import type { NoteId, NotePublicKey, SignedTx, TxHash } from "../../model/chain/types.ts";
import { signTransfer, walletWithKeys } from "../../model/chain/wallet.ts";
import type { Wallet } from "../../model/sign-ahead.ts";

interface OwnNote {
  readonly id: NoteId;
  readonly value: bigint;
  /** Transfer that created the note; null for a genesis note. */
  readonly madeBy: TxHash | null;
}

/** A signed transfer. `takeBack` restores the balances if no node accepts it. */
export interface Payment {
  readonly signed: SignedTx;
  readonly tx: TxHash;
  /** The transfers that must be in the chain before this one, because it spends their outputs. */
  readonly after: readonly TxHash[];
  takeBack(): void;
}

/** Tracks who owns which notes, based on the genesis and the transfers made through it. */
export class WalletNotes {
  readonly #notes = new Map<NotePublicKey, readonly OwnNote[]>();

  constructor(wallets: readonly Wallet[]) {
    for (const { pk, note, value } of wallets) this.#notes.set(pk, [{ id: note, value, madeBy: null }]);
  }

  balance({ pk }: Pick<Wallet, "pk">): bigint {
    return total(this.#of(pk));
  }

  /**
   * Signs a transfer that spends as few of the payer's notes as possible, largest first, and returns the change to the
   * payer.
   * @throws CodedError NR-LIB-FUNDS
   */
  pay(from: Wallet, to: Pick<Wallet, "pk">, value: bigint): Payment {
    const owned = this.#of(from.pk);
    const spent: OwnNote[] = [];
    for (const note of owned.toSorted((a, b) => (a.value < b.value ? 1 : a.value > b.value ? -1 : 0))) {
      if (total(spent) < value) spent.push(note);
    }
    const paid = total(spent);
    if (value <= 0n || paid < value) {
      throw new CodedError("NR-LIB-FUNDS", `${from.label} can't pay ${value}: it has ${total(owned)}`, {
        hint: "Pay a whole number from 1 to its balance; wallets() in the scenario sets the initial balances.",
      });
    }
    const change = paid > value ? [{ value: paid - value, pk: from.pk }] : [];
    const inputs = spent.map(({ id }) => id);
    const signed = signTransfer(walletWithKeys(from), inputs, [{ value, pk: to.pk }, ...change]);
    const tx = txHash(signed.tx);
    const made = outputNotes(signed.tx.ledger);
    this.#remove(from.pk, inputs);
    for (const { id, note } of made) this.#add(note.pk, [{ id, value: note.value, madeBy: tx }]);
    return {
      signed,
      tx,
      after: [...new Set(spent.flatMap(({ madeBy }) => madeBy ?? []))],
      takeBack: () => {
        for (const { id, note } of made) this.#remove(note.pk, [id]);
        this.#add(from.pk, spent);
      },
    };
  }

  #of(pk: NotePublicKey): readonly OwnNote[] {
    return this.#notes.get(pk) ?? [];
  }

  #add(pk: NotePublicKey, notes: readonly OwnNote[]): void {
    this.#notes.set(pk, [...this.#of(pk), ...notes]);
  }

  #remove(pk: NotePublicKey, ids: readonly NoteId[]): void {
    const kept = this.#of(pk).filter(({ id }) => !ids.includes(id));
    this.#notes.set(pk, kept);
  }
}

function total(notes: readonly OwnNote[]): bigint {
  return notes.reduce((sum, { value }) => sum + value, 0n);
}
