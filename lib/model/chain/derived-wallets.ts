import { getOrMake } from "../../core/get-or-make.ts";
import { publicKeyOf } from "./keys.ts";
import { notePk } from "./suite.ts";
import type { NotePublicKey } from "./types.ts";
import { type WalletKeys, walletSecret } from "./wallet.ts";

/** A wallet whose keys are derived from the run's seed, without its note. */
export interface DerivedWallet extends WalletKeys {
  readonly pk: NotePublicKey;
}

/** The wallets of a seed, created on demand because each costs a scalar multiplication. */
export class DerivedWallets {
  readonly #seed: string;
  readonly #made: DerivedWallet[] = [];

  constructor(seed: string) {
    this.#seed = seed;
  }

  first(count: number): readonly DerivedWallet[] {
    for (let index = this.#made.length; index < count; index++) {
      const secret = walletSecret(this.#seed, index);
      const key = publicKeyOf(secret);
      this.#made.push({ secret, key, isSecret: false, pk: notePk(key) });
    }
    return this.#made.length === count ? this.#made : this.#made.slice(0, count);
  }
}

const ofPlans = new WeakMap<object, DerivedWallets>();

/** Returns the wallets of a plan, cached for each plan object. */
export function derivedWallets(plan: { readonly seed: string }): DerivedWallets {
  return getOrMake(ofPlans, plan, () => new DerivedWallets(plan.seed));
}
