/** Decides whether the runs of two builds differ by more than chance. */
import { binomialAtLeast, binomialAtMost } from "../../../core/statistics/binomial.ts";
import type { Rate } from "../../trial.ts";

/**
 * The significance levels for blaming one build. `always` applies if every repeat showed the observation. `sometimes`
 * is stricter, because the test is then repeated after each run. `inBoth` applies if the other build has shown it too,
 * which gives chance many more ways to pass the test. Together they give an error rate below 1 %.
 */
export const MAX_CHANCE = { always: 0.005, sometimes: 0.001, inBoth: 0.00005 };
/**
 * The significance test is made only after these numbers of runs on each side. Four runs can be enough to prove a bug.
 */
export const LOOKS = [4, 5, 6, 10, 15, 22, 30] as const;
export const USUAL_PROOF_RUNS = 2 * LOOKS[0];
const RATES = Array.from({ length: 99 }, (_, i) => (i + 1) / 100);

export interface Counts {
  /** The repeats on the build that showed an observation, and how many showed it again. The first run isn't counted. */
  readonly repeats: number;
  readonly hits: number;
  /** The runs of the other build that didn't show it. */
  readonly controls: number;
  /** The runs of the other build that showed it too; none by default. */
  readonly shared?: number | undefined;
}

/** A bug that shows in half of the runs escapes this many repeats once in 256 times. */
export const QUIET_REPEATS = 8;

/** Returns true if the repeats rule out that an observation shows in half of the runs. */
export function isRare({ repeats, hits }: Counts): boolean {
  return hits === 0 ? repeats >= QUIET_REPEATS : binomialAtMost(repeats, 0.5, hits) < MAX_CHANCE.sometimes;
}

/**
 * Returns true if the old build shows something at least half as often as the new one. A single run can't tell that,
 * because a rare bug may have struck just then.
 */
export function isAsFrequent(old: Rate, own: Rate): boolean {
  const isSteady = old.failed >= (old.failed === old.runs ? 2 : 3);
  return isSteady && 2 * old.failed * own.runs >= own.failed * old.runs;
}

/**
 * Returns true if these counts would be unlikely if both builds showed the observation at the same rate, whatever that
 * rate is.
 */
export function isBeyondChance(
  { repeats, hits, controls, shared = 0 }: Counts,
  max = MAX_CHANCE[shared > 0 ? "inBoth" : hits === repeats ? "always" : "sometimes"],
): boolean {
  const chanceAt = (rate: number) =>
    binomialAtLeast(repeats, rate, hits) * binomialAtMost(controls + shared, rate, shared);
  return hits > 0 && RATES.every((rate) => chanceAt(rate) < max);
}

/**
 * Estimates how many more runs of both builds are needed to prove a difference. The estimated hit rate includes the
 * first run.
 */
export function runsToProve({ repeats, hits, controls, shared }: Counts): number {
  const rate = (hits + 1) / (repeats + 1);
  const proves = (runs: number) =>
    runs >= repeats &&
    isBeyondChance({ repeats: runs, hits: hits + Math.round(rate * (runs - repeats)), controls: runs, shared });
  const runs = LOOKS.find(proves) ?? 2 * Math.max(...LOOKS);
  return runs - repeats + Math.max(0, runs - controls);
}
