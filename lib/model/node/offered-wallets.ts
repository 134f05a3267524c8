import { sum } from "../../core/statistics/sum.ts";
import { derivedWallets } from "../chain/derived-wallets.ts";
import type { Plan } from "../plan.ts";
import type { NodeKind } from "./node-kind.ts";

/**
 * The maximum number of numbered wallets that nodes are given. A plan can have 100,000 wallets, and each embedded node
 * has to derive the keys of all that it is given.
 */
export const MOST_OFFERED = 100;

/** A wallet that the scenario names with `.wallet`. Every node can pay from it. */
export interface OfferedWallet {
  /** The wallet's name in the scenario. */
  readonly name: string;
  /** The key that owns the wallet's notes, in hex. */
  readonly publicKey: string;
  /** The wallet's secret key in hex, or null if this kind of node doesn't provide secret keys. */
  readonly secretKey: string | null;
  /** The wallet's balance in the genesis block. */
  readonly funds: number;
}

export function namedWalletsOf(plan: Plan, { chain }: NodeKind): OfferedWallet[] {
  const keys = chain?.namedWallets?.(plan);
  if (!keys) return [];
  return (plan.wallets.named ?? []).map(({ name, notes }) => ({
    name,
    publicKey: keys.keyOf(name),
    secretKey: keys.secretOf?.(name) ?? null,
    funds: sum(notes),
  }));
}

/**
 * Returns the numbered wallets that nodes can pay from, besides the named ones. These are the first `MOST_OFFERED` at
 * most.
 */
export function numberedWalletsOf(plan: Plan, { chain }: NodeKind): Pick<OfferedWallet, "name" | "publicKey">[] {
  if (!chain?.namedWallets) return [];
  const count = Math.min(plan.wallets.count, MOST_OFFERED);
  const keys =
    chain.keptWallets?.(plan).keys.slice(0, count) ??
    derivedWallets(plan)
      .first(count)
      .map(({ pk }) => pk);
  return keys.map((publicKey, index) => ({ name: String(index), publicKey }));
}
