import * as v from "valibot";
import type { Outcome } from "../model/verdict.ts";
import { wholeFromOne } from "../plan/limits.ts";
import type { ExpectationName } from "./built-in.ts";
import { counted } from "./findings.ts";
import { keepsTo, type ThresholdLimit } from "./threshold.ts";

/**
 * Fewest samples for judging a percentile. The default, null, means enough that the percentile isn't simply the largest
 * sample: 5 for p50, 10 for p90, 20 for p95, 100 for p99, 1,000 for p99.9.
 */
export const minSamples = v.optional(v.nullable(wholeFromOne), null);

/** A value that contributes to a percentile. */
export interface Sample {
  readonly value: number;
  /** Its source and time, for a finding. */
  readonly of: string;
  /** The node that took the transaction or blob first. */
  readonly node?: string | undefined;
}

/** Maximum number of samples in a finding. */
const WORST = 3;

/** The result of comparing a percentile with its limit. */
export interface Shown {
  readonly outcome: Outcome;
  /** A remark on the number of samples; empty when there are enough. */
  readonly few: string;
}

/** The limit of an expectation on a percentile, and the fewest samples for judging it. */
export interface PercentileLimit {
  readonly of: ExpectationName;
  readonly op: ThresholdLimit["op"];
  readonly limit: number;
  readonly minSamples: number | null;
}

/**
 * Compares a percentile with its limit. With too few samples it decides only if further samples couldn't change the result.
 * @param percent null for any other value, which is judged however many samples there are
 * @param value the percentile of the samples
 */
export function judgePercentile(
  samples: readonly number[],
  percent: number | null,
  value: number,
  { of, op, limit, minSamples }: PercentileLimit,
): Shown {
  const needed = percent === null ? 0 : (minSamples ?? samplesFor(percent));
  const judged = (kept: boolean): Shown => ({ outcome: kept ? "passed" : "failed", few: "" });
  if (percent === null || samples.length >= needed) return judged(keepsTo(value, op, limit));
  const { least, most } = percentileBounds(samples, percent, needed);
  const kept = keepsTo(most, op, limit);
  if (op !== "==" && kept === keepsTo(least, op, limit)) return judged(kept);
  const setting = `.expect("${of}", { minSamples: ${samples.length} }) or --set expectations.${of}.options.minSamples=${samples.length}`;
  return {
    outcome: "inconclusive",
    few: `of ${counted(samples.length, "sample")}, but p${percent} needs ${needed}, unless the scenario asks for fewer: ${setting}`,
  };
}

/** Lists the samples that are furthest beyond a limit, the worst first. */
export function worstText(
  samples: readonly Sample[],
  op: ThresholdLimit["op"],
  text: (value: number) => string,
): string {
  const sign = op.startsWith(">") ? 1 : -1;
  const worst = samples.toSorted((a, b) => sign * (a.value - b.value)).slice(0, WORST);
  return worst.map(({ value, of }) => `${text(value)} ${of}`).join(", ");
}

/**
 * Minimum number of samples for a median. With four samples, the chance that none comes from a slow half is 1 in 16.
 */
const LEAST_SAMPLES = 5;

/** Returns the number of samples that a percentile needs, so that it isn't simply the largest of them. */
export function samplesFor(percent: number): number {
  return Math.max(LEAST_SAMPLES, Math.round(100 / (100 - percent)));
}

/**
 * Returns the lowest and highest value that a percentile can have when there are `needed` samples, whatever the missing
 * ones are. Uses the nearest rank, so a percentile is always a sample.
 */
export function percentileBounds(
  samples: readonly number[],
  percent: number,
  needed: number,
): { readonly least: number; readonly most: number } {
  const sorted = Float64Array.from(samples).sort();
  const missing = Math.max(0, needed - sorted.length);
  const place = Math.max(0, Math.ceil((percent / 100) * (sorted.length + missing)) - 1);
  return {
    least: place < missing ? Number.NEGATIVE_INFINITY : (sorted[place - missing] ?? Number.NEGATIVE_INFINITY),
    most: sorted[place] ?? Number.POSITIVE_INFINITY,
  };
}
