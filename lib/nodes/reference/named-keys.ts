import type { NotePublicKey } from "../../chain/types.ts";
import { type Wallet, walletOf } from "../../chain/wallet.ts";
import { deriveBytes } from "../../core/random.ts";

export function walletNamed(seed: string, name: string): Wallet {
  return walletOf(deriveBytes(seed, "named-wallet", name));
}

export function namedKey(seed: string, name: string): NotePublicKey {
  return walletNamed(seed, name).pk;
}
