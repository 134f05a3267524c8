import uPlot from "uplot";
import { type ChartName, type Focus, type Limit, type Lines, MOST_LINES, type RunData } from "../page/data.ts";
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
    .filter(({ data: [, ...lines] }) => lines.some((line) => line.some(Boolean)))
    .map((chart) => ({ ...chart, limits: run.limits.filter((limit) => limit.chart === chart.name) }));
}

type Drawn = Pick<Chart, "data" | "series">;

function drawn({ times, values }: Lines, style: uPlot.Series): Drawn {
  return {
    data: [[...times], ...Object.values(values).map((line) => [...line])],
    series: Object.keys(values).map((label, i) => ({ label, stroke: colour(i), ...style })),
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
  const size = times.length > 2_000 ? 4 : 6;
  const broken = limits.find(({ chart, isBroken }) => chart === "latency" && isBroken);
  if (!broken) return { data: [times, all], series: [dots("transaction", colour(0), size)] };
  const only = (isSlow: boolean) => all.map((ms) => ((ms ?? 0) > broken.value === isSlow ? ms : null));
  return {
    data: [times, only(false), only(true)],
    series: [dots("within the limit", colour(0), size), dots("slower", RED, size + 1)],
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

/** The line of the worst culprit is bold. */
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
  // The extra time draws the line of a node that stalled up to the end.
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

/** Repeats each value until the next, so that every time has one. */
function held(line: ArrayLike<number | null | undefined>): (number | null)[] {
  let last: number | null = null;
  return Array.from(line, (value) => (last = value ?? last));
}

/** Returns the highest value that a chart must have room for. */
export function peakOf({ data: [, ...lines], limits }: Chart): number {
  let peak = 0;
  for (const line of lines) for (const value of line) peak = Math.max(peak, value ?? 0);
  // A limit that is far away would flatten the lines.
  const near = limits.filter(({ value, isBroken }) => isBroken || value <= 5 * peak);
  return Math.max(peak, ...near.map(({ value }) => value));
}
