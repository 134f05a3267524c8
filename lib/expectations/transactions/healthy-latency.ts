import { formatDuration } from "../../core/duration.ts";
import { duration, seconds } from "../../model/evidence/text.ts";
import type { Plan } from "../../model/plan.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import type { Forecast } from "../../model/workload.ts";
import { latencyPercent } from "../judging/threshold.ts";

/** The pace of a healthy chain. */
export interface Pace {
  readonly slotMs: number;
  /** Probability that a slot has a block. */
  readonly occupancy: number;
  /** The number of slots in which the workloads send. */
  readonly driveSlots: number;
}

/** If a wait is expected this many times in a run, it occurs at least once with a probability of 95 %. */
const CERTAIN = 3;

/** Returns the percentile in the name of a time until inclusion: 100 for its maximum, undefined for other metrics. */
function percentIn(metric: string): number | undefined {
  const name = metric.slice(metric.lastIndexOf(".") + 1);
  const percent = name.startsWith("inclusion") ? latencyPercent(name) : undefined;
  return percent === null ? 100 : percent;
}

/** Names the percentile of a time until inclusion: `median`, `p95` or `maximum`. */
function latencyName(metric: string): string {
  const percent = percentIn(metric);
  return percent === 50 ? "median" : percent === 100 ? "maximum" : `p${percent}`;
}

/**
 * Returns a percentile of the time until inclusion in a network without faults or delays, in ms; null if the metric is
 * no such time. A message waits for the start of the next slot, and then for a slot that has a leader.
 */
export function healthyLatencyMs(metric: string, { slotMs, occupancy, driveSlots }: Pace): number | null {
  const percent = percentIn(metric);
  if (percent === undefined || occupancy <= 0) return null;
  // Cap the percentile, because a short run may never have the rare long waits that determine a high one.
  const slower = Math.max(1 - percent / 100, Math.min(1 / 2, CERTAIN / driveSlots));
  const emptySlots = occupancy < 1 ? Math.floor(Math.log(slower) / Math.log(1 - occupancy)) : 0;
  const stillWaiting = (1 - occupancy) ** emptySlots;
  return slotMs * (emptySlots + (1 - slower / stillWaiting) / occupancy);
}

/** The advised limit leaves this much room for chance, and for the time until a block is seen. */
const HEADROOM = 2;

/** Warns about an upper limit on a metric if a healthy network can't keep it. @param path the limit's path in the plan */
export function hopelessLimit(
  metric: string,
  limitMs: number,
  path: string,
  { consensus: { slotMs }, timeScale }: Plan,
  { p, driveSlots }: Forecast,
): readonly ValidationError[] {
  const healthyMs = healthyLatencyMs(metric, { slotMs, occupancy: p, driveSlots });
  if (healthyMs === null || limitMs >= healthyMs) return [];
  const advised = formatDuration(100 * Math.ceil((HEADROOM * healthyMs) / timeScale / 100));
  const hint = `Use a limit such as ${advised}, or shorter slots.`;
  return [{ code: "NR-PLAN-EXPECTATION", path, message: hopelessText(metric, limitMs, slotMs, healthyMs), hint }];
}

export function hopelessText(metric: string, limitMs: number, slotMs: number, healthyMs: number): string {
  return `slots of ${duration(slotMs)} can't give a ${latencyName(metric)} of ${duration(limitMs)} until inclusion: even a healthy network needs about ${seconds(healthyMs)}`;
}
