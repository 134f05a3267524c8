import { build } from "hdr-histogram-js";
import { largest } from "../../core/statistics/extremes.ts";
import type { Metric } from "../verdict.ts";

/** Names of the metrics that {@link latencyFigures} always returns. */
export const LATENCY_METRICS = ["P50", "P90", "P99", "P999", "Max"].map((metric) => `inclusion${metric}Ms`);

/**
 * Returns percentiles of the inclusion latency as metrics of a judgement; all are null without latencies. They are in
 * ms, rounded to three significant digits (HDR histogram), but never above the longest latency.
 * @param others more percentiles to include, from 90 to 99
 */
export function latencyMetrics(
  latencies: readonly number[],
  others: readonly number[] = [],
): Readonly<Record<string, Metric>> {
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
  const metrics = [50, 90, ...others, 99, 99.9].map((percent) => {
    return [`inclusionP${String(percent).replace(".", "")}Ms`, at(percent)] as const;
  });
  return { ...Object.fromEntries(metrics), inclusionMaxMs: at(100) };
}
