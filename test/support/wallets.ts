import { walletOf, walletSecret } from "../../lib/model/chain/wallet.ts";
import type { Wallet } from "../../lib/model/sign-ahead.ts";

/** Returns wallets like a run's, with notes that are on no chain. */
export function walletsWithoutChain(seed: string, count: number): Wallet[] {
  return Array.from({ length: count }, (_, index) => {
    const secret = walletSecret(seed, index);
    const { pk, signer } = walletOf(secret);
    const note = index.toString(16).padStart(64, "0");
    return { index, label: `wallet-user-${index}`, pk, secret, key: signer.key, isSecret: false, note, value: 100n };
  });
}
