import { fromHex, hash, u64 } from "../crypto/bytes.ts";
import type { Entry } from "./entry.ts";
import type { Ledger } from "./ledger.ts";
import type { Rules } from "./rules.ts";

const totals = new WeakMap<Ledger, number>();

export function totalStake(stake: Ledger, faucet: string | null): number {
  let total = totals.get(stake);
  if (total === undefined) {
    total = 0;
    for (const { value, pk } of stake.notes.values()) if (pk !== faucet) total += value;
    totals.set(stake, total);
  }
  return total;
}

/** The notes in an epoch's lottery, and the value used as the total stake. */
export function stakeFor(parent: Entry, epoch: number, rules: Rules): { stake: Ledger; total: number } {
  if (epoch === parent.epoch) return { stake: parent.aged, total: parent.stakeTotal };
  // After an epoch without blocks, the real node estimates the total stake as 1, and then wins every slot.
  if (epoch > parent.epoch + 1) return { stake: parent.ledger, total: 1 };
  return { stake: parent.next, total: totalStake(parent.next, rules.faucet) };
}

/** Returns the first note owned by these keys that wins the slot. */
export function draw(parent: Entry, slot: number, keys: Set<string>, rules: Rules, seed: string): string | null {
  const { stake, total } = stakeFor(parent, rules.epochOf(slot), rules);
  for (const [id, { value, pk }] of stake.notes) {
    if (!keys.has(pk) || pk === rules.faucet || !parent.ledger.notes.has(id)) continue;
    const chance = 1 - (1 - rules.chance) ** (value / total);
    const drawn = Number.parseInt(hash(fromHex(seed), u64(slot), fromHex(id)).slice(0, 12), 16) / 2 ** 48;
    if (drawn < chance) return id;
  }
  return null;
}
