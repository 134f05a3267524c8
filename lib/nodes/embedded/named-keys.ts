import { deriveBytes } from "../../core/random.ts";
import type { NotePublicKey } from "../../model/chain/types.ts";
import { type Wallet, walletOf } from "../../model/chain/wallet.ts";

export function walletNamed(seed: string, name: string): Wallet {
  return walletOf(deriveBytes(seed, "named-wallet", name));
}

export function namedKey(seed: string, name: string): NotePublicKey {
  return walletNamed(seed, name).pk;
}
