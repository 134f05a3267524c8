import { build } from "hdr-histogram-js";
import { largest } from "../../core/statistics/extremes.ts";
import type { Figure } from "../verdict.ts";

/** Names of the figures that {@link latencyFigures} always returns. */
export const LATENCY_FIGURES = ["P50", "P90", "P99", "P999", "Max"].map((figure) => `inclusion${figure}Ms`);

/**
 * Returns percentiles of the inclusion latency as figures of a judgement; all are null without latencies. They are in
 * ms, rounded to three significant digits (HDR histogram), but never above the longest latency.
 * @param others more percentiles to include, from 90 to 99
 */
export function latencyFigures(
  latencies: readonly number[],
  others: readonly number[] = [],
): Readonly<Record<string, Figure>> {
  const histogram = build({
    bitBucketSize: 32,
    autoResize: true,
    lowestDiscernibleValue: 1,
    highestTrackableValue: 3_600_000,
    numberOfSignificantValueDigits: 3,
  });
  for (const latency of latencies) histogram.recordValue(Math.max(0, Math.round(latency)));
  const longest = Math.max(0, Math.round(largest(latencies)));
  const at = (percentile: number) =>
    latencies.length === 0 ? null : Math.min(longest, histogram.getValueAtPercentile(percentile));
  const figures = [50, 90, ...others, 99, 99.9].map((percent) => {
    return [`inclusionP${String(percent).replace(".", "")}Ms`, at(percent)] as const;
  });
  return { ...Object.fromEntries(figures), inclusionMaxMs: at(100) };
}
