import * as v from "valibot";
import type { Measured, Sample } from "../../model/evidence/measured.ts";
import { counted } from "../../model/evidence/text.ts";
import type { Outcome } from "../../model/verdict.ts";
import { wholeFromOne } from "../../plan/bounds.ts";
import { blurText, type Comparison, judgeLimit } from "./limits.ts";

/**
 * Minimum number of samples for judging a percentile. The default, null, requires enough that the percentile isn't
 * simply the largest sample: 5 for p50, 10 for p90, 20 for p95, 100 for p99, 1,000 for p99.9.
 */
export const minSamples = v.optional(v.nullable(wholeFromOne), null);

/** Maximum number of samples in a finding. */
const WORST = 3;

/** The result of comparing a percentile with its limit. */
export interface PercentileResult {
  readonly outcome: Outcome;
  /** Says why the result is inconclusive, and continues the figure's value. Empty for other outcomes. */
  readonly remark: string;
}

/** A limit on a percentile, and the minimum number of samples needed to judge it. */
export interface PercentileLimit {
  readonly of: string;
  readonly op: Comparison;
  readonly limit: number;
  readonly minSamples: number | null;
  /** Formats a value of the figure. */
  shown(value: number): string;
}

/**
 * Compares a percentile with its limit. With too few samples, the result is inconclusive unless more samples couldn't
 * change it.
 * @param percent null if the figure isn't a percentile, in which case any number of samples is enough
 * @param figure the percentile of the samples
 */
export function judgePercentile(
  samples: readonly Measured[],
  percent: number | null,
  figure: Measured,
  { of, op, limit, minSamples, shown }: PercentileLimit,
): PercentileResult {
  const needed = percent === null ? 0 : (minSamples ?? samplesFor(percent));
  const outcome = judgeLimit(figure, op, limit);
  if (percent === null || samples.length >= needed)
    return { outcome, remark: outcome === "inconclusive" ? `, ${blurText(figure, shown)}` : "" };
  const bound = (side: "least" | "most") =>
    percentileBounds(
      samples.map((one) => one[side]),
      percent,
      needed,
    )[side];
  const withMissing = judgeLimit({ least: bound("least"), most: bound("most") }, op, limit);
  if (withMissing !== "inconclusive") return { outcome: withMissing, remark: "" };
  const setting = `.expect("${of}", { minSamples: ${samples.length} }) or --set expectations.${of}.options.minSamples=${samples.length}`;
  return {
    outcome: "inconclusive",
    remark: ` of ${counted(samples.length, "sample")}, but p${percent} needs ${needed}, unless you lower the minimum: ${setting}`,
  };
}

/** Lists the samples that are furthest beyond a limit, the worst first. */
export function worstText(samples: readonly Sample[], op: Comparison, text: (value: number) => string): string {
  const sign = op.startsWith(">") ? 1 : -1;
  const worst = samples.toSorted((a, b) => sign * (a.value - b.value)).slice(0, WORST);
  return worst.map(({ value, of }) => `${text(value)} ${of}`).join(", ");
}

/** A median needs five samples: with four, there is a 1 in 16 chance that all come from the faster half. */
const MIN_SAMPLES = 5;

/** Returns the number of samples that a percentile needs, so that it isn't simply the largest of them. */
export function samplesFor(percent: number): number {
  return Math.max(MIN_SAMPLES, Math.round(100 / (100 - percent)));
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
