import { sumBy } from "../../core/statistics/sum.ts";
import { MAX_NAMED_NOTES } from "../../plan/bounds.ts";
import { readName, readWhole } from "../../plan/read.ts";
import { shown } from "../../plan/shown.ts";
import type { Draft } from "./draft.ts";
import type { Site } from "./part.ts";

/** A named wallet's notes in the genesis. */
export interface WalletOptions {
  /** The value of each note, in the chain's smallest units; or a number of equal notes. None by default. */
  readonly notes?: readonly number[] | { readonly count: number; readonly value: number };
}

const MAX_COPIES = 1_000;
const MAX_NODE_NOTES = 20;
/**
 * The limit on a note in a node's own wallet. Such notes count in the leader lottery, so they must stay small compared
 * with the node's stake.
 */
const MAX_NODE_UNITS = 100_000_000;

/** Sets the notes of each node's own wallet. */
export function setNodeWallets(draft: Draft, notes: readonly number[], at: Site): void {
  const part = draft.part("wallets.ofNodes", at);
  if (!Array.isArray(notes) || notes.length === 0 || notes.length > MAX_NODE_NOTES) {
    const message = `nodeWallets needs a list of 1 to ${MAX_NODE_NOTES} notes, not ${shown(notes)}`;
    return part.refuse(message, "Write nodeWallets([10_000]).");
  }
  if (notes.some((value) => part.take(readWhole("nodeWallets", value, 1, MAX_NODE_UNITS)) === undefined)) return;
  draft.document.wallets = { ...draft.document.wallets, ofNodes: [...notes] };
}

/** Adds a named wallet that steps can use, or several copies of it. */
export function addWallet(
  draft: Draft,
  name: string,
  options: WalletOptions & { readonly copies?: number },
  at: Site,
): void {
  const { wallets } = draft.document;
  const named = wallets.named ?? [];
  const call = `wallet(${shown(name)})`;
  const part = draft.part("wallets.named", at).child(name);
  if (part.take(readName(call, name)) === undefined) return;
  const { notes = [], copies } = part.options(call, options, ["notes", "copies"]);
  const length = part.child("copies").take(readWhole(`${call} copies`, copies ?? 1, 1, MAX_COPIES));
  if (length === undefined) return;
  const each = Array.isArray(notes) ? notes.length : (notes as { count?: unknown } | null)?.count;
  const total = sumBy(named, (wallet) => wallet.notes.length) + (typeof each === "number" ? length * each : 0);
  if (total > MAX_NAMED_NOTES) {
    const message = `the named wallets have ${total} notes, but the limit is ${MAX_NAMED_NOTES}`;
    return part.refuse(message, "Give them fewer notes, and split those in a step.", "NR-PLAN-FUNDS");
  }
  const added =
    copies === undefined ? [{ name }] : Array.from({ length }, (_, i) => ({ name: `${name}-${i}`, copyOf: name }));
  const names = new Set([name, ...added.map((wallet) => wallet.name)]);
  const twice = named.find((wallet) => names.has(wallet.name) || names.has(wallet.copyOf ?? ""));
  if (twice) {
    return part.refuse(
      `two wallets have the name ${twice.copyOf && names.has(twice.copyOf) ? twice.copyOf : twice.name}`,
      "Give each wallet its own name.",
      "NR-PLAN-DUPLICATE",
    );
  }
  const values: number[] = [];
  if (Array.isArray(notes)) {
    for (const value of notes) {
      if (part.child("notes").take(readWhole(`${call} notes`, value, 1)) === undefined) return;
      values.push(value);
    }
  } else if (typeof notes === "object" && notes !== null) {
    const given = part.options(`${call} notes`, notes as { count: number; value: number }, ["count", "value"]);
    const count = part.child("count").take(readWhole(`${call} notes count`, given.count, 1));
    const value = part.child("value").take(readWhole(`${call} notes value`, given.value, 1));
    if (count === undefined || value === undefined) return;
    values.push(...Array.from({ length: count }, () => value));
  } else {
    const hint = "Write { notes: [100_000, 100_000] }, or { notes: { count: 2, value: 100_000 } }.";
    return part.refuse(`${call} needs a list of notes, not ${shown(notes)}`, hint);
  }
  draft.part("wallets.named", at).wrote();
  draft.document.wallets = { ...wallets, named: [...named, ...added.map((wallet) => ({ ...wallet, notes: values }))] };
}
