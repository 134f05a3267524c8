/** Finds what the samples of a node say about the time between them. */

import { largest, smallest } from "../../core/statistics/extremes.ts";
import type { EventOf } from "../../model/events/events.ts";
import { aggregate, MIB, type UsageMeasure, usageSamples } from "../../model/evidence/folds/samples.ts";
import type { Window } from "../../model/evidence/folds/window.ts";
import { between, exactly, type Measured } from "../../model/evidence/measured.ts";
import type { Evidence } from "../../model/expectation.ts";

/** The events of one node in the window. */
type Own = Evidence["events"];

/** The sampling interval is a second, or longer in large networks. Polling one node takes less than a millisecond. */
export function sampleIntervalMs(nodes: number): number {
  return Math.max(1_000, 20 * nodes);
}

/** A node has gone silent if it missed this many samples. */
const MISSED_SAMPLES = 3;

const COUNTER = /^[^{]*_total(?:\{|$)/;
/** Gauges that never fall while their node runs. */
const RISING = /^(?:(?:consensus|time)_(?:\w+_height|current_slot|current_epoch)|consensus_processed_blocks)$/;

const MEMPOOL = ["mempool_transactions_added_total", "mempool_transactions_removed_total"] as const;
/** The counters of what enters and leaves a gauge. They limit how high the gauge can get between two samples. */
const FLOWS = new Map([
  ["mempool_transactions_pending", MEMPOOL],
  ["tx_mempool_pending_items", MEMPOOL],
]);

/** Returns the metrics that must be sampled to judge this one. */
export function metricsFor(metric: string): readonly string[] {
  return [metric, ...(FLOWS.get(metric) ?? [])];
}

/** Returns the events of each node in the window. */
export function eventsByNode({ events }: Pick<Evidence, "events">, window: Window): ReadonlyMap<unknown, Own> {
  const inside = events.filter(({ t, seq }) => t >= window.openedAt && seq <= window.closedSeq);
  return Map.groupBy(inside, (event) => ("node" in event ? event.node : undefined));
}

/** A function of one node's samples. */
export interface NodeFigure {
  readonly measured: Measured;
  readonly samples: readonly Measured[];
}

/** Applies a function to a node's metric. Returns null if the node has too few samples for it. */
export function measureMetric(
  own: Own,
  metric: string,
  over: string,
  window: Window,
  nodes: number,
): NodeFigure | null {
  const reports = own.filter((event) => event.type === "node.metrics").filter(({ values }) => metric in values);
  const values = reports.map((report) => report.values[metric] ?? 0);
  const isCounter = COUNTER.test(metric);
  // A restart resets a counter, also if the counter has passed its earlier value by the next sample.
  const counts = own.flatMap((event) =>
    event.type === "node.started" ? 0 : event.type === "node.metrics" ? (event.values[metric] ?? []) : [],
  );
  const value = aggregate(over, over === "increase" && isCounter && values.length > 0 ? counts : values);
  if (value === null) return null;
  const samples = values.map(exactly);
  if (!["min", "max", "increase"].includes(over)) return { measured: exactly(value), samples };
  const isSilent = window.closedAt - (reports.at(-1)?.t ?? 0) > MISSED_SAMPLES * sampleIntervalMs(nodes);
  const hasGap = isSilent || own.some(({ type }) => type === "node.ended");
  const rises = isCounter || RISING.test(metric);
  const flows = over === "max" ? FLOWS.get(metric) : undefined;
  if (rises && !hasGap) return { measured: exactly(value), samples };
  const blur = hasGap && (rises || flows) ? "ended" : "sampled";
  if (over === "min") return { measured: between(value < 0 ? -Infinity : 0, value, value, blur), samples };
  const most = flows && !hasGap ? highestBetween(reports, metric, flows) : Infinity;
  return { measured: between(value, value, most, blur), samples };
}

/**
 * Returns the highest level that a gauge can have had between its samples. Both counters are used, because some nodes
 * don't count what a reorganisation puts back, and others not all that they remove.
 */
function highestBetween(reports: readonly EventOf<"node.metrics">[], gauge: string, [added, removed]: typeof MEMPOOL) {
  return largest(
    reports.map(({ values: after }, i) => {
      const before = reports[i - 1]?.values ?? after;
      // A node exports a counter only once it has counted something.
      if (after[gauge] !== 0 && after[added] === undefined) return Infinity;
      const gain = (counter: string) => (after[counter] ?? 0) - (before[counter] ?? 0);
      return Math.max((before[gauge] ?? 0) + gain(added), (after[gauge] ?? 0) + gain(removed));
    }),
  );
}

/** Each of the two parts of a process's CPU time is rounded down to 10 ms. */
const CPU_ERROR_MS = 20;

/** Applies a function to a node's resource use. Returns null if the node has too few samples for it. */
export function measureUsage(own: Own, measure: UsageMeasure, over: string, window: Window): NodeFigure | null {
  const values = usageSamples(own, measure, window).map(({ value }) => value);
  const value = aggregate(over, values);
  if (value === null) return null;
  const samples = values.map(exactly);
  const measured = (): Measured => {
    if (measure === "cpuPercent") {
      // The errors of consecutive samples cancel each other in a mean.
      const error = (100 * CPU_ERROR_MS) / sampleIntervalMs(1) / (over === "mean" ? values.length : 1);
      return between(Math.max(0, value - error), value, value + error, "ticks");
    }
    if (over === "max") return peakMemory(own, measure);
    if (over === "min") return between(0, value, value, "sampled");
    return over === "increase" ? between(value, value, Infinity, "sampled") : exactly(value);
  };
  return { measured: measured(), samples };
}

/** Returns a node's highest memory use, in MiB. The system's own record of each process's peak shows what samples miss. */
export function peakMemory(own: Own, measure: Exclude<UsageMeasure, "cpuPercent">): Measured {
  const processes = Map.groupBy(
    own.filter((event) => event.type === "node.usage"),
    ({ start }) => start,
  );
  const peaks = [...processes].map(([start, samples]) => {
    const [first = Infinity, last = Infinity] = [samples[0]?.peakBytes, samples.at(-1)?.peakBytes];
    if (measure === "privateMiB") {
      const sharedBytes = smallest(samples.map(({ residentBytes, privateBytes }) => residentBytes - privateBytes));
      return { least: largest(samples.map(({ privateBytes }) => privateBytes)), most: last - sharedBytes };
    }
    // The record covers the process's whole life, so its peak may lie before the window.
    const isInside = last > first || own.some((event) => event.type === "node.started" && event.start === start);
    const sampled = largest(samples.map(({ residentBytes }) => residentBytes));
    return { least: isInside && last < Infinity ? Math.max(sampled, last) : sampled, most: last };
  });
  const value = largest(peaks.map(({ least }) => least)) / MIB;
  return between(value, value, largest(peaks.map(({ most }) => most)) / MIB, "sampled");
}
