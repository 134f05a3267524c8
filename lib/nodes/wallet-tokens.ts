import type { Plan } from "../model/plan.ts";

/** Splits the total funds evenly between the wallets. The first `total % count` wallets get one extra token. */
export function walletTokens({ count, totalFunds }: Plan["wallets"]): readonly number[] {
  const share = Math.floor(totalFunds / Math.max(1, count));
  const more = totalFunds % Math.max(1, count);
  return Array.from({ length: count }, (_, index) => (index < more ? share + 1 : share));
}
