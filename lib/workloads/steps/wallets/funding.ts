import { sumBy } from "../../../core/statistics/sum.ts";
import type { NotePublicKey } from "../../../model/chain/types.ts";
import type { Fees, Output, OwnedNote, TxDraft } from "../../../model/node/ledger.ts";

/** The fee to pay: a number of units, or a rule that starts from the least fee at the present prices. */
export type Fee = number | "exact" | { readonly reservePercent: number } | { readonly shortBy: number };

/** A transaction without its inputs, change and fee. */
export interface Order extends Pick<TxDraft, "outputs" | "message" | "deposit"> {
  readonly sender: NotePublicKey;
  /** Pays the fee instead of the sender. */
  readonly payer?: NotePublicKey | undefined;
  /** The sender's inputs, if the caller has already chosen them. */
  readonly inputs?: readonly OwnedNote[] | undefined;
  /** The key that gets the remainder of the inputs, instead of the sender. */
  readonly restTo?: NotePublicKey | undefined;
  readonly fee?: Fee | undefined;
  readonly largestFirst?: boolean;
}

export interface Funded {
  readonly draft: TxDraft;
  readonly fee: number;
  readonly minFee: number;
}

/** Says whose notes are not enough. */
export interface Shortage {
  readonly owner: NotePublicKey;
  readonly needs: number;
}

export function total(notes: readonly { readonly value: number }[]): number {
  return sumBy(notes, ({ value }) => value);
}

/** Chooses inputs among the free notes, and adds the change. */
export function fund(order: Order, free: readonly OwnedNote[], price: (draft: TxDraft) => Fees): Funded | Shortage {
  const { sender, payer, inputs, restTo, fee, outputs, message, deposit } = order;
  const notesOf = (owner: NotePublicKey) => free.filter(({ pk, id }) => pk === owner && id !== deposit?.note.id);
  const bare: TxDraft = { inputs: [], outputs, ...(message && { message }), ...(deposit && { deposit }) };
  const withInputs = (draft: TxDraft, more: readonly OwnedNote[]) => ({ ...draft, inputs: [...draft.inputs, ...more] });
  const withOutput = (draft: TxDraft, more: Output) => ({ ...draft, outputs: [...draft.outputs, more] });

  /** Pays the fee from the draft's surplus (inputs minus outputs), and gives the change to `pk`. */
  const settle = (draft: TxDraft, pk: NotePublicKey, mustKeep: boolean): Funded | undefined => {
    const left = total(draft.inputs) - total(draft.outputs);
    const fees = price(withOutput(draft, { value: 1, pk }));
    const due = feeFor(fee, fees);
    if (left > due) return { draft: withOutput(draft, { value: left - due, pk }), fee: due, minFee: fees.least };
    const without = price(draft);
    // A remainder that is too small to pay for its own note goes to the fee, unless the fee has to be exact.
    const fits = left === feeFor(fee, without) || (left > feeFor(fee, without) && !isExact(fee));
    return fits && !mustKeep ? { draft, fee: left, minFee: without.least } : undefined;
  };
  const spend = <T>(attempt: (notes: readonly OwnedNote[]) => T | undefined) =>
    inputs ? attempt(inputs) : choose(notesOf(sender), attempt, order.largestFirst);
  const dueFor = (draft: TxDraft, pk: NotePublicKey, notes: readonly OwnedNote[]) => {
    const spent = notes.length > 0 ? notes : [{ id: "", value: 0, pk }];
    return feeFor(fee, price(withOutput(withInputs(draft, spent), { value: 1, pk })));
  };

  const mustKeep = restTo !== undefined;
  const least = total(outputs) + (mustKeep ? 1 : 0);
  if (payer === undefined) {
    const funded = spend((notes) => settle(withInputs(bare, notes), restTo ?? sender, mustKeep));
    return funded ?? { owner: sender, needs: least + dueFor(bare, sender, inputs ?? notesOf(sender)) };
  }
  const spent = spend((notes) => (total(notes) >= least ? notes : undefined));
  if (!spent) return { owner: sender, needs: least };
  const rest = { value: total(spent) - total(outputs), pk: restTo ?? sender };
  const balanced = withInputs(rest.value > 0 ? withOutput(bare, rest) : bare, spent);
  const funded = choose(notesOf(payer), (notes) => settle(withInputs(balanced, notes), payer, false));
  return funded ?? { owner: payer, needs: dueFor(balanced, payer, notesOf(payer)) };
}

/**
 * Returns the fees at the lowest prices that the chain can fall to. If a wallet can't pay these, waiting won't help.
 */
export function lowest(price: (draft: TxDraft) => Fees): (draft: TxDraft) => Fees {
  return (draft) => {
    const fees = price(draft);
    return fees.lowest ?? fees;
  };
}

function isExact(fee: Fee | undefined): boolean {
  return fee !== undefined && !(typeof fee === "object" && "reservePercent" in fee);
}

function feeFor(fee: Fee | undefined, { least, safe }: Fees): number {
  if (fee === undefined) return safe;
  if (fee === "exact") return least;
  if (typeof fee === "number") return fee;
  return "shortBy" in fee ? Math.max(0, least - fee.shortBy) : least + Math.ceil((least * fee.reservePercent) / 100);
}

/**
 * Tries sets of notes until one works: the empty set, then each single note from the smallest up, then the two largest,
 * the three largest, and so on.
 */
function choose<T>(
  notes: readonly OwnedNote[],
  attempt: (notes: readonly OwnedNote[]) => T | undefined,
  largestFirst = false,
): T | undefined {
  const rising = sorted(notes);
  let result = attempt([]);
  for (const note of largestFirst ? rising.slice(-1) : rising) result ??= attempt([note]);
  for (let count = 2; count <= rising.length; count++) result ??= attempt(rising.slice(-count));
  return result;
}

/** Orders notes by value, and equal ones by id, because a node lists them in any order. */
export function sorted(notes: readonly OwnedNote[]): readonly OwnedNote[] {
  return notes.toSorted((a, b) => a.value - b.value || (a.id < b.id ? -1 : 1));
}
