import { must } from "../../../core/errors.ts";
import type { Random } from "../../../core/random.ts";
import { outputNotes } from "../../../model/chain/ledger.ts";
import type { NoteId, NotePublicKey, SignedTx } from "../../../model/chain/types.ts";
import { signSelfTransfer, signTransfer, type Wallet, walletOf } from "../../../model/chain/wallet.ts";
import type { RunContext } from "../../../model/run-context.ts";
import type { Lane } from "./lane.ts";
import type { Lanes } from "./lanes.ts";
import type { Material } from "./material.ts";
import { groupedShares, type InvalidKind, paysOthers, type TransactionsOptions } from "./options.ts";

/** An invalid transaction, which must never enter the chain. */
export interface Forgery {
  readonly kind: InvalidKind;
  /** LIB height from which nodes must refuse it, as in the event `tx.invalid`; null if nodes may accept it. */
  readonly refusedFrom: number | null;
  readonly signed: SignedTx;
}

/**
 * Returns a function that decides whether transaction `n` is invalid. That function returns the transaction's kind and
 * random stream, or null if it is valid.
 */
export function invalidTurns({ invalid: { percent, kinds } }: TransactionsOptions, ctx: Pick<RunContext, "random">) {
  let forged = 0;
  return (n: number): { readonly kind: InvalidKind; readonly random: Random } | null => {
    if (percent === 0) return null;
    const random = ctx.random(`invalid ${n}`);
    return random.float() * 100 < percent ? { kind: kinds[forged++ % kinds.length] as InvalidKind, random } : null;
  };
}

/** Chooses the content of each transaction. The seed alone decides which transactions are invalid. */
export class Content {
  readonly #options: TransactionsOptions;
  readonly #lanes: Lanes;
  readonly #invalidAt: ReturnType<typeof invalidTurns>;
  readonly #recipients: Random;
  /** Percentage of transfers that go to others, for each wallet in a group. */
  readonly #grouped: ReadonlyMap<NotePublicKey, number>;

  constructor(options: TransactionsOptions, lanes: Lanes, ctx: Pick<RunContext, "random">) {
    this.#options = options;
    this.#lanes = lanes;
    this.#invalidAt = invalidTurns(options, ctx);
    this.#recipients = ctx.random("recipients");
    const shares = groupedShares(options);
    const wallets = lanes.wallets().slice(0, shares.length);
    this.#grouped = new Map(wallets.map(({ pk }, i) => [pk, shares[i] as number]));
  }

  /** Returns an invalid transaction to send as number `n`, or null if a normal transfer is due. */
  invalid(n: number): Forgery | null {
    const due = this.#invalidAt(n);
    if (!due) return null;
    const { kind, random } = due;
    const material = this.#lanes.material(random);
    return { kind, refusedFrom: refusedFrom(kind, material), signed: invalidTransaction(kind, material, random) };
  }

  /** Chooses the recipient of a transfer; undefined if it goes back to its owner. */
  recipient(lane: Lane): Wallet | undefined {
    if (!paysOthers(this.#options)) return undefined;
    const { owner } = lane.material();
    const percent = this.#grouped.get(owner.pk) ?? this.#options.othersPercent;
    if (this.#recipients.float() * 100 >= percent) return undefined;
    return this.#recipients.pick(this.#lanes.wallets().filter(({ pk }) => pk !== owner.pk));
  }
}

/** Returns the LIB height from which nodes must refuse the transaction: 0 if always, null if they never have to. */
function refusedFrom(kind: InvalidKind, { spent }: Material): number | null {
  if (kind === "wrong-signature") return 0;
  return kind === "double-spend" ? (spent?.height ?? 0) : null;
}

/**
 * Makes a transaction that no honest node may put into a block. It pays a key that nothing else uses, which makes its
 * id unique.
 */
function invalidTransaction(kind: InvalidKind, material: Material, random: Random): SignedTx {
  const { note, owner, value, spent } = material;
  const stranger = walletOf(random.bytes(32));
  const paid = [{ value, pk: stranger.pk }];
  switch (kind) {
    case "wrong-signature":
      return withCorruptSignature(signTransfer(owner, [note], paid));
    case "overspend":
      return signTransfer(owner, [note], [{ value: value + 1n, pk: stranger.pk }]);
    case "double-spend":
      // Spend a note that a final block has spent, because it stays spent on every branch. If there is no such note
      // yet, spend one note twice in the same transaction.
      return spent ? signTransfer(spent.owner, [spent.note], paid) : signTransfer(owner, [note, note], paid);
    case "unknown-note":
      return signTransfer(owner, [nonexistentNote(stranger, note, value)], paid);
  }
}

function withCorruptSignature(signed: SignedTx): SignedTx {
  const ledgerProof = Uint8Array.from(signed.ledgerProof);
  // Byte 40 belongs to the signature, which follows the key's 32 bytes.
  ledgerProof[40] = (ledgerProof[40] ?? 0) ^ 1;
  return { ...signed, ledgerProof };
}

/** Returns the output note of a transfer that is never sent. */
function nonexistentNote(stranger: Wallet, note: NoteId, value: bigint): NoteId {
  return must(outputNotes(signSelfTransfer(stranger, note, value).tx.ledger)[0], "the note of a self transfer").id;
}
