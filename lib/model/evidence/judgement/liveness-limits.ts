import { CountDistribution } from "../../../core/statistics/count-distribution.ts";
import { longestEmptyRun } from "../../../core/statistics/empty-runs.ts";

/** Error probabilities that a liveness judgement guarantees. */
export interface LivenessPromise {
  /** Each of the two tests fails a healthy chain with at most this probability. */
  readonly falseAlarm: number;
  /** A chain at half speed must fail with at least this probability. Otherwise the window is inconclusive. */
  readonly power: number;
}

/** One healthy window in a million fails by mistake, and 19 of 20 chains at half speed are caught. */
export const LIVENESS_PROMISE: LivenessPromise = { falseAlarm: 1e-6, power: 0.95 };

/** Limits for a window of slots, and how reliable they are. */
export interface LivenessLimits {
  readonly slots: number;
  /** Mean number of blocks of a healthy chain. */
  readonly expectedBlocks: number;
  /** A chain with fewer blocks than this fails. */
  readonly minimumBlocks: number;
  /** A chain with more consecutive empty slots than this fails. */
  readonly longestGap: number;
  /** Probability that the block count test catches a chain at half speed. The gap test can only increase it. */
  readonly powerAtHalfSpeed: number;
  /** True if `powerAtHalfSpeed` reaches the required power. Otherwise the window is too short to pass. */
  readonly conclusive: boolean;
}

/**
 * Computes the limits for a window from the probability that each of its slots extends a healthy chain. Slots can
 * differ, because stake that is down or disconnected lowers their probability.
 */
export function livenessLimits(
  occupancy: readonly number[],
  promise: LivenessPromise = LIVENESS_PROMISE,
): LivenessLimits {
  const healthy = new CountDistribution(occupancy);
  const halfSpeed = new CountDistribution(occupancy.map((p) => p / 2));
  const minimumBlocks = healthy.lowerQuantile(promise.falseAlarm);
  const powerAtHalfSpeed = halfSpeed.below(minimumBlocks);
  return {
    slots: occupancy.length,
    expectedBlocks: healthy.mean,
    minimumBlocks,
    longestGap: longestEmptyRun(occupancy, promise.falseAlarm),
    powerAtHalfSpeed,
    conclusive: powerAtHalfSpeed >= promise.power,
  };
}

/**
 * Returns the minimum window length, in slots, at which this and all longer windows reach the required power. Each slot
 * extends the chain with probability `occupancy`; if that is 0, the result is `Infinity`.
 *
 * The power isn't monotonic: it drops a little with each slot until the minimum block count rises by one. So the search
 * continues until the power is so high that no later drop can take it below the requirement.
 */
export function shortestWindow(occupancy: number, promise: LivenessPromise = LIVENESS_PROMISE): number {
  if (occupancy === 0) return Number.POSITIVE_INFINITY;
  const comfortable = 1 - (1 - promise.power) / 10;
  const healthy = new CountDistribution();
  const halfSpeed = new CountDistribution();
  let tooShort = 0;
  for (;;) {
    healthy.add(occupancy);
    halfSpeed.add(occupancy / 2);
    const power = halfSpeed.below(healthy.lowerQuantile(promise.falseAlarm));
    if (power < promise.power) tooShort = healthy.trials;
    if (power >= comfortable) return tooShort + 1;
  }
}
