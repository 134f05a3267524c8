/**
 * The rule for a pass: each thing that the user asked for must have evidence. Runs, searches and comparisons list what
 * lacks evidence, and {@link applyRequest} gives their verdict.
 */

import type { Verdict } from "./verdict.ts";

/** Something that the user asked for, and that has no evidence. */
export interface Unmet {
  /** Names the item, and says what is missing. */
  readonly why: string;
  /** Says what would give the item its evidence. Absent if `why` says that too. */
  readonly remedy?: string | undefined;
}

/** A verdict with its reason. */
export interface Ending {
  readonly verdict: Verdict;
  readonly why: string;
}

/** Turns a pass into `inconclusive` if an item is unmet. Any other verdict already keeps a command from passing. */
export function applyRequest<Found extends Ending>(
  found: Found,
  unmet: readonly Unmet[],
): Found | { readonly verdict: "inconclusive"; readonly why: string } {
  if (found.verdict !== "passed" || unmet.length === 0) return found;
  return { verdict: "inconclusive", why: [...new Set(unmet.map(unmetText))].join("; ") };
}

export function unmetText({ why, remedy }: Unmet): string {
  return remedy === undefined ? why : `${why}; ${remedy}`;
}
