import type { Theme } from "./theme.ts";

type Round = readonly (readonly string[])[];

/**
 * The first trials outside the simulation, where a search may have room for only a dozen. Themes that don't disturb
 * each other share one, and the long ones come last. Bursts and odd requests often end a trial, so they stay alone.
 */
export const FIRST_ROUND: Round = [
  ["payments", "rivals-across-cuts", "partitions"],
  ["odd-genesis", "wrong-transactions"],
  ["odd-requests"],
  ["node-wallets", "long-absence"],
  ["large-messages"],
  ["channels", "initial-download"],
  ["funding-across-cuts"],
  ["lone-start"],
  ["bursts"],
  ["messages", "bootstrap"],
  ["short-epochs", "idle-times"],
  ["other-settings", "transfers", "restarts"],
  ["blend"],
  ["blackout"],
  ["bad-disks", "troubled-download"],
  ["uneven-stakes", "bad-links", "bad-time"],
  ["crowd", "newcomers", "low-limits"],
  ["bad-moments"],
  ["providers"],
  ["long-chain"],
  ["public-network"],
  ["blobs"],
];

/** One trial often misses a theme's bug, or a partner's crash hides it. So short themes get another, with new partners. */
export const SECOND_ROUND: Round = [
  ["short-epochs", "node-wallets"],
  ["initial-download", "low-limits"],
  ["funding-across-cuts"],
  ["transfers", "partitions"],
  ["channels", "wrong-transactions"],
  ["payments", "bad-moments"],
  ["other-settings", "long-absence"],
  ["uneven-stakes", "rivals-across-cuts"],
  ["messages", "bad-links"],
  ["newcomers", "bootstrap"],
  ["idle-times", "blackout"],
  ["odd-genesis", "lone-start"],
  ["restarts", "bad-time"],
  ["crowd", "troubled-download"],
  ["bad-disks"],
];

export const OPENING: Round = [...FIRST_ROUND, ...SECOND_ROUND];

/** A theme, and its places in a search outside the simulation. */
export interface PlacedTheme extends Theme {
  /** Themes with the same number share that trial. Without any, a theme has one of its own, after those. */
  readonly openings?: readonly number[];
}

export function placed(theme: Theme): PlacedTheme {
  const openings = OPENING.flatMap((names, i) => (names.includes(theme.name) ? i : []));
  return openings.length > 0 ? { ...theme, openings } : theme;
}
