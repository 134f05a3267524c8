import { hasForks, noteField } from "../command/version.ts";
import type { Declaration } from "./types.ts";

export interface Provider {
  declared: Declaration["payload"];
  created: number;
  nonce: number;
  withdraw_at: number | null;
}

/** A declaration, and its withdrawal, take effect after this many epochs. */
export const DELAY_EPOCHS = 2;

export function newProvider({ payload }: Declaration, epoch: number): Provider {
  return { declared: payload, created: epoch, nonce: hasForks() ? epoch * 2 ** 32 : 0, withdraw_at: null };
}

export const isStanding = ({ withdraw_at }: Provider, epoch: number): boolean =>
  withdraw_at === null || epoch < withdraw_at;

export const isLocked = (note: string, providers: Provider[], epoch: number): boolean =>
  providers.some((one) => one.declared[noteField()] === note && isStanding(one, epoch));
