/** Decides whether the runs of two builds differ by more than chance. */
import { binomialAtLeast } from "../../../core/statistics/binomial.ts";

/**
 * The significance levels for blaming one build. `always` applies if every repeat showed the observation. `sometimes`
 * is stricter, because the test is then repeated after each run. Together they give an error rate below 1 %.
 */
export const MAX_CHANCE = { always: 0.005, sometimes: 0.001 };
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
}

/**
 * Returns true if these counts would be unlikely if both builds showed the observation at the same rate, whatever that
 * rate is.
 */
export function isBeyondChance(
  { repeats, hits, controls }: Counts,
  max = hits === repeats ? MAX_CHANCE.always : MAX_CHANCE.sometimes,
): boolean {
  return hits > 0 && RATES.every((rate) => binomialAtLeast(repeats, rate, hits) * (1 - rate) ** controls < max);
}

/**
 * Estimates how many more runs of both builds are needed to prove a difference. The estimated hit rate includes the
 * first run.
 */
export function runsToProve({ repeats, hits, controls }: Counts): number {
  const rate = (hits + 1) / (repeats + 1);
  const proves = (runs: number) =>
    runs >= repeats &&
    isBeyondChance({ repeats: runs, hits: hits + Math.round(rate * (runs - repeats)), controls: runs });
  const runs = LOOKS.find(proves) ?? 2 * Math.max(...LOOKS);
  return runs - repeats + Math.max(0, runs - controls);
}
