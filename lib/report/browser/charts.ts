import uPlot from "uplot";
import {
  type ChartName,
  type Focus,
  type Limit,
  type Lines,
  type MetricChart,
  MOST_LINES,
  type RunData,
} from "../page/data.ts";
import { brief } from "./dom.ts";

/** The content of one chart. Its x values are ms of the run, or durations in a histogram. */
export interface Chart {
  readonly name: ChartName;
  readonly title: string;
  readonly data: uPlot.AlignedData;
  readonly series: readonly uPlot.Series[];
  /** The unit of the y values; empty for counts. */
  readonly unit: "" | "ms" | "%" | "MiB";
  readonly limits: readonly Limit[];
  /**
   * Set for the chart of a metric, whose values may be fractions, negative, or all 0. Such a chart shows limit lines
   * even if they are far from the data.
   */
  readonly isMetric?: true;
}

/** These colours are readable on both light and dark backgrounds. */
const COLOURS = [
  "#4c7cf3",
  "#e8833a",
  "#22a573",
  "#c4579b",
  "#8957e5",
  "#1b9aaa",
  "#b08800",
  "#a8674a",
  "#768390",
  "#7a9c1e",
];
const RED = "#e5484d";
export const colour = (i: number) => COLOURS[i % COLOURS.length] as string;

export const LINE: uPlot.Series = { points: { show: false }, width: 2 };
export const STEPS = { ...LINE, paths: uPlot.paths.stepped?.({ align: 1 }) } as uPlot.Series;
const BARS = { paths: uPlot.paths.bars?.({ size: [0.86] }), points: { show: false }, width: 0 } as uPlot.Series;

function dots(label: string, stroke: string, size = 6): uPlot.Series {
  return { label, stroke, paths: () => null, points: { show: true, size, width: 0, fill: `${stroke}d0` } };
}

/** Draws small squares. For thousands of values, that is much faster than one path of circles. */
function specks(label: string, stroke: string): uPlot.Series {
  const show = (plot: uPlot, series: number, first: number, last: number) => {
    const { ctx, data } = plot;
    const size = 3 * devicePixelRatio;
    ctx.save();
    ctx.fillStyle = `${stroke}d0`;
    for (let i = first; i <= last; i++) {
      const [t, value] = [data[0][i], data[series]?.[i]];
      if (t === undefined || typeof value !== "number") continue;
      ctx.fillRect(plot.valToPos(t, "x", true) - size / 2, plot.valToPos(value, "y", true) - size / 2, size, size);
    }
    ctx.restore();
    return false;
  };
  return { label, stroke, paths: () => null, points: { show } };
}

/** Returns the charts for which a run has data. */
export function chartsOf(run: RunData): readonly Chart[] {
  const { transactions, refusals, blobs, latency, percentiles, histograms, lag, memory, waits } = run.series;
  const totals = ({ values }: Lines) =>
    Object.entries(values)
      .map(([name, counts]) => `${counts.at(-1)} ${name}`)
      .join(", ");
  const overall = Object.entries(percentiles)
    .map(([name, ms]) => `${name} ${brief(ms ?? 0)}`)
    .join(", ");
  const ofNodes = run.lanes.length > MOST_LINES ? `the first ${MOST_LINES} nodes` : "each node";
  const charts: readonly Omit<Chart, "limits">[] = [
    ...run.metrics.filter(({ lines }) => lines.length > 0).map(metric),
    { name: "heights", title: `Height of ${ofNodes}`, unit: "", ...heights(run) },
    { name: "lag", title: `Time that ${ofNodes} was behind the network`, unit: "ms", ...drawn(lag, LINE) },
    { name: "leaders", title: `Blocks of ${ofNodes} that reached the chain`, unit: "", ...leaders(run) },
    { name: "gaps", title: "Slots in a row without a block", unit: "", ...gaps(run) },
    { name: "transactions", title: `Transactions: ${totals(transactions)}`, unit: "", ...drawn(transactions, STEPS) },
    { name: "refusals", title: `Transactions: ${totals(refusals)}`, unit: "", ...drawn(refusals, STEPS) },
    { name: "latency", title: "Time until each transaction was in a block", unit: "ms", ...latencies(run) },
    { name: "percentiles", title: `Time until inclusion: ${overall}`, unit: "ms", ...drawn(latency, LINE) },
    { name: "blobs", title: `Blobs: ${totals(blobs)}`, unit: "", ...drawn(blobs, STEPS) },
    { name: "memory", title: "Resident memory", unit: "MiB", ...drawn(memory, { width: 2 }) },
    {
      name: "waits",
      title: "Share of time that nodes waited for a CPU, if 25 % or more",
      unit: "%",
      data: drawn(waits, LINE).data,
      series: [dots("waiting", colour(1), 8)],
    },
    ...Object.entries(histograms).map(([title, bins]) => histogram(title, bins)),
  ];
  return charts
    .filter(({ isMetric, data: [, ...lines] }) => isMetric || lines.some((line) => line.some(Boolean)))
    .map((chart) => ({ ...chart, limits: run.limits.filter((limit) => limit.chart === chart.name) }));
}

type Drawn = Pick<Chart, "data" | "series">;

function drawn({ times, values }: Lines, style: uPlot.Series): Drawn {
  return {
    data: [[...times], ...Object.values(values).map((line) => [...line])],
    series: Object.keys(values).map((label, i) => ({ label, stroke: colour(i), ...style })),
  };
}

function metric({ lines, isTotal, ...chart }: MetricChart): Omit<Chart, "limits"> {
  // Samples may share a time, and `uPlot.join` would keep only one of them.
  const all = lines
    .flatMap(({ points }, line) => points.map(([t, value]) => ({ t, value, line })))
    .sort((a, b) => a.t - b.t);
  const values = lines.map((_, i) => all.map(({ value, line }) => (line === i ? value : null)));
  const marks = all.length > 2_000 ? specks : dots;
  return {
    ...chart,
    isMetric: true,
    data: [all.map(({ t }) => t), ...(isTotal ? values.map(held) : values)],
    series: lines.map(({ label }, i) => (isTotal ? { label, stroke: colour(i), ...STEPS } : marks(label, colour(i)))),
  };
}

function histogram(title: string, bins: Lines): Omit<Chart, "limits"> {
  const { data, series } = drawn(bins, BARS);
  // Translucent, because the bars of several series overlap.
  return {
    name: "histogram",
    title,
    unit: "",
    data,
    series: series.map((one, i) => ({ ...one, fill: `${colour(i)}c0` })),
  };
}

function latencies({ series, limits }: RunData): Drawn {
  const times = [...series.dots.times];
  const all = [...(series.dots.values["transaction"] ?? [])];
  const marks = times.length > 2_000 ? specks : dots;
  const broken = limits.find(({ chart, isBroken }) => chart === "latency" && isBroken);
  if (!broken) return { data: [times, all], series: [marks("transaction", colour(0))] };
  const only = (isSlow: boolean) => all.map((ms) => ((ms ?? 0) > broken.value === isSlow ? ms : null));
  return {
    data: [times, only(false), only(true)],
    series: [marks("within the limit", colour(0)), marks("slower", RED)],
  };
}

function gaps({ history }: RunData): Drawn {
  const points = history.gaps.flatMap(({ from, to, fromSlot, toSlot }) => [
    [from, toSlot - fromSlot + 1] as const,
    [to, 0] as const,
  ]);
  return {
    data: [
      [0, ...points.map(([t]) => t), history.end],
      [0, ...points.map(([, slots]) => slots), 0],
    ],
    series: [{ label: "empty slots", stroke: colour(0), fill: `${colour(0)}40`, ...STEPS }],
  };
}

function leaders({ history: { blocks, end }, lanes, focus }: RunData): Drawn {
  const chain = blocks.filter(({ isCanonical }) => isCanonical).sort((a, b) => a.seenAt - b.seenAt);
  const shown = lanes.slice(0, MOST_LINES).map(({ node }) => node);
  const lines = shown.map((node) => {
    let sum = 0;
    return [0, ...chain.map(({ leader }) => (sum += Number(leader === node))), sum];
  });
  return {
    data: [[0, ...chain.map(({ seenAt }) => seenAt), end], ...lines],
    series: shown.map((node, i) => lineOf(node, i, focus)),
  };
}

/** Returns the style of a node's line. The node that is most to blame for a failure gets a bold line. */
function lineOf(node: string, i: number, { nodes }: Focus): uPlot.Series {
  return { label: node, stroke: colour(i), ...STEPS, width: node === nodes[0] ? 3 : 1.5 };
}

function heights({ history: { nodes, blocks, end }, lanes, focus }: RunData): Drawn {
  const shown = lanes.slice(0, MOST_LINES).flatMap(({ node }) => nodes.find(({ name }) => name === node) ?? []);
  const final = blocks.flatMap(({ finalAt, height }) => (finalAt === null ? [] : [[finalAt, height] as const]));
  const switches = shown.flatMap((node) => {
    const heightAt = (time: number) => node.heights.findLast(([t]) => t <= time)?.[1] ?? 0;
    return node.reorganisations.map(([t]) => [t, heightAt(t)] as const);
  });
  const lines = [...shown.map((node) => node.heights), final, switches].map(
    (points): uPlot.AlignedData => [points.map(([t]) => t), points.map(([, height]) => height)],
  );
  // The extra point at `end` extends the line of a stalled node to the end of the run.
  const [times, ...joined] = uPlot.join([...lines, [[end]]]);
  return {
    data: [times, ...joined.slice(0, -1).map(held), ...joined.slice(-1)],
    series: [
      ...shown.map(({ name }, i) => lineOf(name, i, focus)),
      { label: "final", stroke: "#8b949e", dash: [4, 4], ...STEPS, width: 1.5 },
      dots("reorganisation", RED),
    ],
  };
}

/** Fills each gap in a line with the previous value. */
function held(line: ArrayLike<number | null | undefined>): (number | null)[] {
  let last: number | null = null;
  return Array.from(line, (value) => (last = value ?? last));
}

/** Returns the highest value that a chart must have room for. */
export function peakOf({ data: [, ...lines], limits, isMetric }: Chart): number {
  let peak = 0;
  for (const line of lines) for (const value of line) peak = Math.max(peak, value ?? 0);
  // Leave out limits far above the data, because making room for them would flatten the lines.
  const near = limits.filter(({ value, isBroken }) => isBroken || isMetric || value <= 5 * peak);
  return Math.max(peak, ...near.map(({ value }) => value));
}

/** Returns the lowest value that a chart must have room for. Only a metric goes below 0. */
export function floorOf({ data: [, ...lines], limits, isMetric }: Chart): number {
  if (!isMetric) return 0;
  let floor = Math.min(0, ...limits.map(({ value }) => value));
  for (const line of lines) for (const value of line) floor = Math.min(floor, value ?? 0);
  return floor;
}
