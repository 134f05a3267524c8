import { sum } from "../../../core/statistics/sum.ts";
import type { EventOf, RunEvent } from "../../events/events.ts";
import { between, type Measured } from "../measured.ts";
import type { Window } from "./window.ts";

export const MIB = 1024 ** 2;

/** The measures in each sample of a node's resource usage. */
export const USAGE_MEASURES = ["cpuPercent", "residentMiB", "privateMiB"] as const;
export type UsageMeasure = (typeof USAGE_MEASURES)[number];

/** A value, with the time at which it was taken and the node that it belongs to. */
export interface TimedSample {
  readonly t: number;
  readonly node: string | null;
  readonly value: number;
}

/** Returns the samples of a node's metric within the judged window, in chronological order. */
export function metricSamples(events: readonly RunEvent[], metric: string, window: Window): readonly TimedSample[] {
  const samples: TimedSample[] = [];
  for (const event of events) {
    if (event.type !== "node.metrics" || event.t < window.openedAt || event.seq > window.closedSeq) continue;
    const value = event.values[metric];
    if (value !== undefined) samples.push({ t: event.t, node: event.node, value });
  }
  return samples;
}

/**
 * Returns samples of each node's resource use in the judged window: memory at each observation, or processor use
 * between two observations of the same process.
 */
export function usageSamples(
  events: readonly RunEvent[],
  measure: UsageMeasure,
  window: Window,
): readonly TimedSample[] {
  const samples: TimedSample[] = [];
  const before = new Map<string, EventOf<"node.usage">>();
  for (const event of events) {
    if (event.type !== "node.usage" || event.t < window.openedAt || event.seq > window.closedSeq) continue;
    const add = (value: number) => samples.push({ t: event.t, node: event.node, value });
    const last = before.get(event.node);
    if (measure === "residentMiB") add(event.residentBytes / MIB);
    if (measure === "privateMiB") add(event.privateBytes / MIB);
    if (measure === "cpuPercent" && last?.start === event.start && event.t > last.t) {
      add((100 * (event.cpuSeconds - last.cpuSeconds)) / ((event.t - last.t) / 1_000));
    }
    before.set(event.node, event);
  }
  return samples;
}

/**
 * Reduces samples to one value. Without samples, only `count` and `sum` have a value; `increase` needs two samples.
 * Returns null when there is no value.
 */
export function aggregate(over: string, samples: readonly number[]): number | null {
  if (over === "count") return samples.length;
  const total = sum(samples);
  if (over === "sum") return total;
  if (samples.length === 0) return null;
  switch (over) {
    case "min":
      return samples.reduce((least, value) => Math.min(least, value));
    case "max":
      return samples.reduce((most, value) => Math.max(most, value));
    case "mean":
      return total / samples.length;
    case "last":
      return samples.at(-1) ?? null;
    case "increase":
      return increase(samples);
    default:
      return percentile(samples, Number(over.slice(1)));
  }
}

/**
 * Like {@link aggregate}, for samples with bounds. The function must not fall if a sample rises.
 * @param value the figure to report, if it differs from that of the samples' values
 */
export function measureAll(over: string, samples: readonly Measured[], value?: number): Measured | undefined {
  const of = (part: "least" | "value" | "most") =>
    aggregate(
      over,
      samples.map((one) => one[part]),
    );
  const [least, middle, most] = [of("least"), value ?? of("value"), of("most")];
  if (least === null || middle === null || most === null) return undefined;
  const width = (one: Measured | undefined) => (one ? one.most - one.least : 0);
  const widest = samples.reduce<Measured | undefined>(
    (best, one) => (width(one) > width(best) ? one : best),
    undefined,
  );
  return between(least, middle, most, widest?.blur);
}

/** Returns how much a counter has grown. A decrease is treated as a reset to 0. */
function increase(samples: readonly number[]): number | null {
  if (samples.length < 2) return null;
  let total = 0;
  for (let i = 1; i < samples.length; i++) {
    const now = samples[i] ?? 0;
    const before = samples[i - 1] ?? 0;
    total += now >= before ? now - before : now;
  }
  return total;
}

/** Returns the smallest sample that at least `percent` of the samples don't exceed (nearest rank). */
function percentile(samples: readonly number[], percent: number): number | null {
  const sorted = Float64Array.from(samples).sort();
  return sorted[Math.max(0, Math.ceil((percent / 100) * sorted.length) - 1)] ?? null;
}
