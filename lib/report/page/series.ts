import { largest } from "../../core/statistics/extremes.ts";
import { blockOf, type History, latencyOf, type Scheduled } from "../../expectations/diagnosis/history.ts";
import type { RunEvent } from "../../model/events/events.ts";
import { foldBench } from "../../model/evidence/folds/bench.ts";
import type { Span } from "../../model/evidence/span.ts";
import type { Lines, Series } from "./data.ts";

/** Number of points in a chart line: about one for every three pixels. */
const POINTS = 400;
/** Percentile lines have fewer points, because each point needs many samples. */
const COARSE_POINTS = 40;
/** Number of rows of the grid in which each cell gets at most one dot. */
const DOT_ROWS = 50;
const BINS = 30;
const PERCENTILES = { p50: 50, p95: 95, p99: 99, max: 100 };

/** Computes the lines of a run's charts. @param lags the lags of the nodes that get a line */
export function seriesOf(
  history: History,
  events: readonly RunEvent[],
  lags: Readonly<Record<string, readonly Span[]>>,
): Series {
  const { blobs } = history;
  const end = Math.max(1, history.end);
  const valid = history.transactions.filter(({ invalid }) => invalid === null);
  const includedAt = (one: Scheduled) => blockOf(one, history)?.seenAt;
  const sorted = (list: readonly Scheduled[]) =>
    Float64Array.from(list.flatMap((one) => latencyOf(one, history) ?? [])).sort();
  const latencies = sorted(valid);
  const byPoint = Map.groupBy(valid, ({ intended }) => pointOf(intended, end, COARSE_POINTS));
  const coarse = timesUpTo(end, COARSE_POINTS);
  const samples = coarse.map((_, point) => sorted(byPoint.get(point) ?? []));
  const waits = events.filter((event) => event.type === "machine.waits");
  return {
    transactions: countsUpTo(end, {
      offered: valid.map(({ sentAt }) => sentAt),
      // A block proves that a node accepted the transaction, even if the response was lost.
      accepted: valid.map((tx) => tx.acceptances[0]?.t ?? includedAt(tx)),
      included: valid.map(includedAt),
    }),
    refusals: countsUpTo(end, {
      refused: valid.map((tx) => (tx.acceptances.length === 0 && tx.block === null ? tx.refusals.at(-1)?.t : null)),
    }),
    blobs: countsUpTo(end, {
      offered: blobs.map(({ sentAt }) => sentAt),
      dispersed: blobs.map(({ dispersedAt }) => dispersedAt),
      included: blobs.map(includedAt),
    }),
    dots: dotsOf(valid, history, latencies.at(-1) ?? 0),
    latency: {
      times: coarse,
      values: mapValues(PERCENTILES, (percent) => samples.map((each) => percentile(each, percent))),
    },
    percentiles: mapValues(PERCENTILES, (percent) => percentile(latencies, percent)),
    histograms: {
      "Distribution of inclusion latency": histogramOf({ transactions: [...latencies] }),
      ...benchHistograms(events),
    },
    lag: { times: timesUpTo(end, POINTS), values: mapValues(lags, (spans) => lagLine(spans, end)) },
    memory: memoryOf(events, end),
    waits: { times: waits.map(({ t }) => t), values: { waiting: waits.map(({ percent }) => percent) } },
  };
}

function mapValues<From, To>(record: Readonly<Record<string, From>>, change: (value: From) => To): Record<string, To> {
  return Object.fromEntries(Object.entries(record).map(([name, value]) => [name, change(value)]));
}

function timesUpTo(end: number, points: number): readonly number[] {
  return Array.from({ length: points + 1 }, (_, point) => Math.round((point * end) / points));
}

/** Returns the first point at or after a time. */
function pointOf(t: number, end: number, points: number): number {
  return Math.max(0, Math.min(points, Math.ceil((t * points) / end)));
}

function countsUpTo(end: number, moments: Readonly<Record<string, readonly (number | null | undefined)[]>>): Lines {
  const times = timesUpTo(end, POINTS);
  const values = mapValues(moments, (list) => {
    const byPoint = Map.groupBy(list, (t) => (typeof t === "number" ? pointOf(t, end, POINTS) : null));
    let sum = 0;
    return times.map((_, point) => (sum += byPoint.get(point)?.length ?? 0));
  });
  return { times, values };
}

function dotsOf(transactions: readonly Scheduled[], history: History, slowestMs: number): Lines {
  const cells = new Map<number, readonly [t: number, ms: number]>();
  for (const tx of transactions) {
    const ms = latencyOf(tx, history);
    if (ms === null) continue;
    const cell = pointOf(tx.intended, history.end, POINTS) * (DOT_ROWS + 1) + pointOf(ms, slowestMs || 1, DOT_ROWS);
    if (ms >= (cells.get(cell)?.[1] ?? ms)) cells.set(cell, [Math.round(tx.intended), Math.round(ms)]);
  }
  const dots = [...cells.values()].sort(([a], [b]) => a - b);
  return { times: dots.map(([t]) => t), values: { transaction: dots.map(([, ms]) => ms) } };
}

/** Each point has the longest lag since the point before it, so that no peak is lost. */
function lagLine(spans: readonly Span[], end: number): readonly number[] {
  const line = new Array<number>(POINTS + 1).fill(0);
  for (const { from, to } of spans) {
    for (let point = pointOf(from, end, POINTS); point <= pointOf(to, end, POINTS); point++)
      line[point] = Math.max(line[point] ?? 0, Math.round(Math.min(to, (point * end) / POINTS) - from));
  }
  return line;
}

function memoryOf(events: readonly RunEvent[], end: number): Lines {
  const usage = events.filter((event) => event.type === "node.usage");
  const byPoint = Map.groupBy(usage, ({ t }) => pointOf(t, end, COARSE_POINTS));
  const most = [...byPoint.values()].map((all) =>
    largest(
      all.map(({ residentBytes }) => residentBytes),
      0,
    ),
  );
  return {
    times: [...byPoint.keys()].map((point) => Math.round((point * end) / COARSE_POINTS)),
    values: { "largest node": most.map((bytes) => Math.round(bytes / 2 ** 20)) },
  };
}

/** Uses the nearest rank, so a percentile is always a sample. */
function percentile(sorted: Float64Array, percent: number): number | null {
  const value = sorted[Math.ceil((percent * sorted.length) / 100) - 1];
  return value === undefined ? null : Math.round(value);
}

function benchHistograms(events: readonly RunEvent[]): Series["histograms"] {
  const byTitle = Map.groupBy(
    foldBench(events),
    ({ node, endpoint }) => `Latency of requests to ${endpoint} on ${node}`,
  );
  return mapValues(Object.fromEntries(byTitle), (phases) =>
    histogramOf(Object.fromEntries(phases.map(({ phase, samplesMs }) => [phase, samplesMs]))),
  );
}

function histogramOf(samples: Readonly<Record<string, readonly number[]>>): Lines {
  const widthMs = (largest(Object.values(samples).flat(), 0) || 1) / BINS;
  const times = Array.from({ length: BINS }, (_, bin) => (bin + 0.5) * widthMs);
  const values = mapValues(samples, (list) => {
    const byBin = Map.groupBy(list, (ms) => Math.max(0, Math.min(BINS - 1, Math.floor(ms / widthMs))));
    return times.map((_, bin) => byBin.get(bin)?.length ?? 0);
  });
  return { times, values };
}
