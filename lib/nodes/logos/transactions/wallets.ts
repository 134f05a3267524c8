import { getOrMake } from "../../../core/get-or-make.ts";
import { namedValues } from "../../../model/plan-wallets.ts";
import type { KeyPair } from "../../real/keys.ts";
import type { NetworkPlan } from "../../real/network.ts";
import { MAX_NOTES, UNITS_PER_TOKEN } from "../../real/restrictions.ts";
import { derivedKey } from "../keys.ts";

/** The value of each note that a node uses for inscription fees. The longest inscriptions cost over a million units. */
const FEE_NOTE_UNITS = 1_000 * UNITS_PER_TOKEN;
/** The maximum number of fee notes per node. Each note pays for one inscription per block. */
const MAX_FEE_NOTES = 20;
/** One proof covers at most this many notes, so a transaction with more inputs has several transfers. */
export const INPUTS_PER_TRANSFER = 32;

/** Returns the number of fee notes per node. It is less than 1 if the genesis block is too small for the plan. */
export function feeNotes({ topology, wallets }: NetworkPlan): number {
  const { length } = topology.nodes;
  const most = wallets.ofNodes?.length ?? MAX_FEE_NOTES;
  return Math.min(most, Math.floor((MAX_NOTES - wallets.count - namedValues(wallets).length) / length) - 1);
}

/** Returns the values of each node's fee notes. */
export function feeNoteValues(plan: NetworkPlan): readonly number[] {
  return Array.from({ length: feeNotes(plan) }, (_, index) => plan.wallets.ofNodes?.[index] ?? FEE_NOTE_UNITS);
}

const cache = new WeakMap<NetworkPlan, readonly KeyPair[]>();

/** Returns the keys of a plan's wallets, the named ones last. Every node holds all of them. */
export function walletKeys(plan: NetworkPlan): readonly KeyPair[] {
  return getOrMake(cache, plan, ({ seed, wallets }) => [
    ...Array.from({ length: wallets.count }, (_, index) => derivedKey(seed, "wallet", index)),
    ...(wallets.named ?? []).map(({ name }) => namedKey(seed, name)),
  ]);
}

export function namedKey(seed: string, wallet: string): KeyPair {
  return derivedKey(seed, "named-wallet", wallet);
}
