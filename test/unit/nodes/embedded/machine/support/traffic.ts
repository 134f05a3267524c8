import { type Random } from "../../../../../../lib/core/random.ts";
import { outputNotes } from "../../../../../../lib/model/chain/ledger.ts";
import type { Note, NoteId, SignedTx } from "../../../../../../lib/model/chain/types.ts";
import { signTransfer } from "../../../../../../lib/model/chain/wallet.ts";
import { genesisNoteOf } from "../../../../../support/genesis-note.ts";
import { type Fixture, WALLET_VALUE } from "./network.ts";

interface Coin {
  readonly owner: number;
  readonly id: NoteId;
  readonly value: bigint;
}

/**
 * Creates transfers between a fixture's wallets. New transfers may spend the outputs of earlier ones that aren't included
 * yet.
 */
export class Traffic {
  readonly #fixture: Fixture;
  readonly #random: Random;
  #coins: Coin[];

  constructor(fixture: Fixture, random: Random) {
    this.#fixture = fixture;
    this.#random = random;
    this.#coins = fixture.wallets.flatMap(({ pk }, owner) => {
      const note = genesisNoteOf(fixture.genesis, pk);
      return note ? [{ owner, id: note.id, value: WALLET_VALUE }] : [];
    });
  }

  /** Transfers one coin, whole or split, to random wallets. */
  transfer(): SignedTx {
    const coin = this.#random.pick(this.#coins);
    const signed = this.#spend(coin);
    this.#coins = this.#coins.filter((other) => other !== coin);
    outputNotes(signed.tx.ledger).forEach(({ id, note }) => {
      const owner = this.#fixture.wallets.findIndex((wallet) => wallet.pk === note.pk);
      this.#coins.push({ owner, id, value: note.value });
    });
    return signed;
  }

  /** Creates two transfers of one coin, of which at most one can be included. Their outputs aren't used again. */
  doubleSpend(): [SignedTx, SignedTx] {
    const coin = this.#random.pick(this.#coins);
    this.#coins = this.#coins.filter((other) => other !== coin);
    return [this.#spend(coin), this.#spend(coin)];
  }

  #spend(coin: Coin): SignedTx {
    const wallet = this.#fixture.wallets[coin.owner];
    if (!wallet) throw new Error(`no wallet ${coin.owner}`);
    const split = coin.value > 1n && this.#random.float() < 0.5 ? coin.value / 2n : 0n;
    const values = split > 0n ? [split, coin.value - split] : [coin.value];
    const outputs = values.map((value): Note => ({ value, pk: this.#random.pick(this.#fixture.wallets).pk }));
    return signTransfer(wallet, [coin.id], outputs);
  }
}
