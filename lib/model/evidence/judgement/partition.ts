import { getOrMake } from "../../../core/get-or-make.ts";
import { binomialAtLeast } from "../../../core/statistics/binomial.ts";
import { CountDistribution } from "../../../core/statistics/count-distribution.ts";
import { smallestPassing } from "./bisect.ts";

/** A network that is partitioned into sides that can't reach each other. */
export interface Split {
  /** For each side, the probability that a slot extends its branch, given only the side's own stake. */
  readonly sides: readonly number[];
  /** Security parameter: blocks until finality. */
  readonly k: number;
}

/** Each side may already have its own block for the slot in which the partition begins. */
const HEAD_START_BLOCKS = 1;
/** After a partition ends, the sides need one slot to reconnect and one more to exchange their blocks. */
export const HEALING_SLOTS = 2;
/** Agreement is only expected if a partition causes a conflict with at most this probability. */
export const PARTITION_CONFLICT_LIMIT = 1e-6;

/**
 * Returns P(two or more sides have branches of `k` blocks beyond their fork) after a partition of `slots`. It is an
 * upper bound for a conflict at the LIB, which needs branches of k + 1. Sides draw independently, so the length of each
 * branch is binomial.
 */
export function partitionConflict({ sides, k }: Split, slots: number): number {
  const needed = k - HEAD_START_BLOCKS;
  const outlives = sides.map((p) => binomialAtLeast(slots + HEALING_SLOTS, p, needed));
  return new CountDistribution(outlives).atLeast(2);
}

/**
 * Returns the longest partition, in slots, that causes a conflict with at most `limit` probability: 0 when none is that
 * safe, `Infinity` when every length is.
 */
export function longestSafePartition(split: Split & { readonly limit?: number }): number {
  const limit = split.limit ?? PARTITION_CONFLICT_LIMIT;
  if (split.sides.filter((p) => p > 0).length < 2) return Number.POSITIVE_INFINITY;
  return smallestPassing((slots) => partitionConflict(split, slots) > limit) - 1;
}

/**
 * Returns the probability that a node finalises its own fork during a one-way partition, in which it receives blocks
 * but can't send any. It abandons its branch whenever the others' is longer. `own` and `others` are the probabilities
 * that a slot extends each branch.
 */
export function unheardFork(
  { own, others, k }: Readonly<Record<"own" | "others" | "k", number>>,
  slots: number,
): number {
  const known = new Map<number, number>();
  const from = (left: number, mine: number, theirs: number): number => {
    if (theirs > mine) return from(left, 0, 0);
    if (mine > k) return 1;
    if (mine + left <= k) return 0;
    const after = (next: number) =>
      others * from(left - 1, next, theirs + 1) + (1 - others) * from(left - 1, next, theirs);
    // Use a number as the key. With a string, planning the runs of a search would be several times slower.
    const key = (left * (k + 1) + mine) * (k + 1) + theirs;
    return getOrMake(known, key, () => own * after(mine + 1) + (1 - own) * after(mine));
  };
  return from(slots, 0, 0);
}
