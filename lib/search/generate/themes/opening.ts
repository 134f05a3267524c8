import type { Theme } from "./theme.ts";

type Round = readonly (readonly string[])[];

/**
 * The first trials outside the simulation, cheapest first. Themes that don't disturb each other share a trial. Bursts
 * and odd requests often end a trial early, so each gets its own.
 */
export const FIRST_ROUND: Round = [
  ["payments", "channels"],
  ["wrong-transactions"],
  ["node-wallets", "messages", "long-absence"],
  ["odd-requests"],
  ["invalid-blocks"],
  ["short-epochs", "idle-times", "saved-state"],
  ["large-messages"],
  ["bursts"],
  ["rivals-across-cuts", "partitions"],
  ["initial-download"],
  ["funding-across-cuts"],
  ["blend", "providers"],
  ["other-settings", "transfers", "restarts"],
  ["eras"],
  ["lone-start"],
  ["bootstrap"],
  ["troubled-download"],
  ["uneven-stakes", "bad-links", "bad-time"],
  ["crowd", "newcomers", "low-limits"],
  ["odd-genesis", "blackout"],
  ["bad-moments"],
  ["bad-disks"],
  ["blobs"],
];

export const LONG_THEMES: Round = [["long-chain"], ["public-network"]];

/**
 * The fixed order of a search's first trials: each short theme in a small trial, then again at full size, then the long
 * themes.
 */
export const OPENING: Round = [...FIRST_ROUND, ...FIRST_ROUND, ...LONG_THEMES];

/** A theme, with the positions of its opening trials in a search outside the simulation. */
export interface PlacedTheme extends Theme {
  /**
   * The positions of this theme's trials among a search's first trials. Themes with the same number share a trial. A
   * theme without numbers gets its own trial afterwards.
   */
  readonly openings?: readonly number[];
}

export function placed(theme: Theme): PlacedTheme {
  const openings = OPENING.flatMap((names, i) => (names.includes(theme.name) ? i : []));
  return openings.length > 0 ? { ...theme, openings } : theme;
}
