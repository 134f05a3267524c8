import { binomialAtLeast, binomialAtMost } from "../../../core/statistics/binomial.ts";
import { aggregate } from "../folds/samples.ts";
import type { SlotClock } from "../folds/window.ts";
import { slotAt } from "../folds/window.ts";
import { smallestPassing } from "./bisect.ts";

/*
 * Searches for the highest rate that a network sustains. Each probe holds one rate, and checks whether one transaction
 * per slot was included in time. The transactions of one slot wait for the same block, so they are one sample.
 */

/** Range and precision of the search, and the required confidence. */
export interface LimitSearch {
  /** Lowest and highest rate to try. */
  readonly from: number;
  readonly to: number;
  /** The search ends when the ends of the interval differ by at most this fraction of the lower one. */
  readonly precision: number;
  /** Percentage of the transactions that must be included in time. */
  readonly percentile: number;
  /** Probability that the interval contains the limit. */
  readonly confidence: number;
}

/** Result of a probe: the network sustains the rate, doesn't sustain it, or neither is certain enough. */
export type ProbeOutcome = "sustained" | "exceeded" | "undecided";

export interface Probed {
  readonly rate: number;
  readonly outcome: ProbeOutcome;
}

/** The range in which the limit lies, as far as it is known. */
export interface LimitInterval {
  /** Highest rate that the network was shown to sustain, if any. */
  readonly low: number | null;
  /** Lowest rate that the network was shown not to sustain, if any. */
  readonly high: number | null;
  /** True if both ends are known and close enough to each other. */
  readonly closed: boolean;
  /** True if `low` is at or above `high`, which means that the network changed between the two probes. */
  readonly contradictory: boolean;
}

/** Extra probes, for searches in which some probes are undecided. */
const SPARE_PROBES = 2;
/** Tolerance for rounding errors in the width of an interval. */
const ROUNDING = 1 + 1e-9;

/**
 * Returns the maximum number of probes: one for each end, the bisections (of the ratio of the ends) until they are
 * close enough, and two extra ones.
 */
export function mostProbes({ from, to, precision }: Pick<LimitSearch, "from" | "to" | "precision">): number {
  const halvings = Math.ceil(Math.log2(Math.max(1, Math.log(to / from) / Math.log1p(precision))));
  return 2 + halvings + SPARE_PROBES;
}

/** Returns the error probability allowed for one probe (Bonferroni correction). */
function errorOfOne(search: LimitSearch): number {
  return (1 - search.confidence) / mostProbes(search);
}

/** Returns the smallest sample size at which a rate counts as sustained even if one transaction is late. */
export function samplesNeeded(search: LimitSearch): number {
  const share = search.percentile / 100;
  const error = errorOfOne(search);
  return smallestPassing((n) => binomialAtLeast(n, share, n - 1) <= error, 2);
}

/**
 * Judges a probe in which `inTime` out of `of` transactions were included in time, with one-sided exact binomial tests.
 * The rate is sustained if that fraction is significantly above the required one, and exceeded if it is significantly
 * below.
 */
export function probeOutcome(search: LimitSearch, inTime: number, of: number): ProbeOutcome {
  const share = search.percentile / 100;
  const error = errorOfOne(search);
  if (of === 0) return "undecided";
  if (binomialAtLeast(of, share, inTime) <= error) return "sustained";
  return binomialAtMost(of, share, inTime) <= error ? "exceeded" : "undecided";
}

/** Returns whether `misses` late transactions out of `of` already make the probe fail, even if the rest are in time. */
export function isLost(search: LimitSearch, misses: number, of: number): boolean {
  return misses > 0 && probeOutcome(search, Math.max(0, of - misses), of) === "exceeded";
}

export function limitInterval(search: Pick<LimitSearch, "precision">, probed: readonly Probed[]): LimitInterval {
  const rates = (outcome: ProbeOutcome) => probed.filter((one) => one.outcome === outcome).map(({ rate }) => rate);
  const low = aggregate("max", rates("sustained"));
  const high = aggregate("min", rates("exceeded"));
  const contradictory = low !== null && high !== null && low >= high;
  const near = low !== null && high !== null && high <= low * (1 + search.precision) * ROUNDING;
  return { low, high, contradictory, closed: near && !contradictory };
}

/** Returns the next rate to try, or null when the search is over, with or without a result. */
export function nextRate(search: LimitSearch, probed: readonly Probed[]): number | null {
  const { from, to, precision } = search;
  if (probed.length >= mostProbes(search)) return null;
  const first = probed.find(({ rate }) => rate === from);
  if (!first) return from;
  if (first.outcome !== "sustained") return null;
  if (!probed.some(({ rate }) => rate === to)) return to;
  const { low, high, closed, contradictory } = limitInterval(search, probed);
  if (closed || contradictory || low === null || high === null) return null;
  const unclear = probed.filter(({ rate }) => rate > low && rate < high).map(({ rate }) => rate);
  const gaps: [number, number][] =
    unclear.length === 0
      ? [[low, high]]
      : [
          [low, Math.min(...unclear)],
          [Math.max(...unclear), high],
        ];
  const [below, above] = gaps.reduce((widest, gap) => (gap[1] / gap[0] > widest[1] / widest[0] ? gap : widest));
  // Give up if undecided rates lie in the range and even the widest untested gap between rates is narrow. Another probe
  // wouldn't narrow the range any further.
  if (unclear.length > 0 && above / below <= 1 + precision / 2) return null;
  return Math.sqrt(below * above);
}

/**
 * Picks one transaction from each slot. The slot's number decides which one. Transactions of the same slot wait for the
 * same block, so more of them would add little information.
 */
export function oneOfEachSlot<T extends { readonly intended: number }>(starts: readonly T[], chain: SlotClock): T[] {
  const slotOf = ({ intended }: T) => slotAt(chain, intended);
  return [...Map.groupBy(starts, slotOf)].map(([slot, own]) => own[slot % own.length] as T);
}
