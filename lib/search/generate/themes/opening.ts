import type { Theme } from "./theme.ts";

/**
 * The first trials in real time, where a search may have room for only a dozen. Themes that don't disturb each other
 * share one, and the long ones come last. Bursts and odd requests often end a trial, so they stay alone.
 */
export const OPENING: readonly (readonly string[])[] = [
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
];

/** A theme, and its place in a search in real time. */
export interface PlacedTheme extends Theme {
  /** Themes with the same number share their first trial. Without it, a theme has its own, after those. */
  readonly opening?: number;
}

export function placed(theme: Theme): PlacedTheme {
  const opening = OPENING.findIndex((names) => names.includes(theme.name));
  return opening < 0 ? theme : { ...theme, opening };
}
