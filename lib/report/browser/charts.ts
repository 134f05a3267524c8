import uPlot from "uplot";
import type { Lines, RunData } from "../page/data.ts";

/** The content of one chart. Its x values are seconds of the run. */
export interface Chart {
  readonly title: string;
  readonly data: uPlot.AlignedData;
  readonly series: readonly uPlot.Series[];
  /** Set for histograms, whose x values are durations in ms. */
  readonly isHistogram?: true;
}

/** These colours are readable on both light and dark backgrounds. */
const COLOURS = [
  "#2f81f7",
  "#e16f24",
  "#2da44e",
  "#bf4b8a",
  "#8957e5",
  "#1b9aaa",
  "#b08800",
  "#e5534b",
  "#768390",
  "#7a9c1e",
];
const colour = (i: number) => COLOURS[i % COLOURS.length] as string;

const STEPS = { paths: uPlot.paths.stepped?.({ align: 1 }), points: { show: false }, width: 1.5 } as uPlot.Series;
const DOTS: uPlot.Series = { paths: () => null, points: { show: true, size: 7, width: 3 } };
const BARS = { paths: uPlot.paths.bars?.({ size: [0.9] }), points: { show: false } } as uPlot.Series;

/** Returns the charts for which a run has data. */
export function chartsOf({ history, series }: RunData): readonly Chart[] {
  const { transactions, blobs, latency, percentiles, histograms, waits } = series;
  const totals = ({ values }: Lines) =>
    Object.entries(values)
      .map(([name, counts]) => `${counts.at(-1)} ${name}`)
      .join(", ");
  const overall = Object.entries(percentiles)
    .map(([name, ms]) => `${name} ${ms}`)
    .join(", ");
  const charts: readonly Chart[] = [
    heights(history),
    chartOf(`Transactions: ${totals(transactions)}`, transactions, STEPS),
    chartOf(`Time until inclusion in ms: ${overall}`, latency, { width: 1.5 }),
    chartOf(`Blobs: ${totals(blobs)}`, blobs, STEPS),
    chartOf("Share of time that nodes waited for a processor, in percent (25 and above)", waits, DOTS),
    ...Object.entries(histograms).map(([title, bins]) => histogram(title, bins)),
  ];
  return charts.filter(({ data: [, ...lines] }) => lines.some((line) => line.some(Boolean)));
}

function chartOf(title: string, { times, values }: Lines, style: uPlot.Series): Chart {
  return {
    title,
    data: [times.map((t) => t / 1_000), ...Object.values(values).map((line) => [...line])],
    series: Object.keys(values).map((label, i) => ({ label, stroke: colour(i), ...style })),
  };
}

function histogram(title: string, { times, values }: Lines): Chart {
  return {
    title,
    isHistogram: true,
    data: [[...times], ...Object.values(values).map((counts) => [...counts])],
    // Translucent, because the bars of several series overlap.
    series: Object.keys(values).map((label, i) => ({ label, stroke: colour(i), fill: `${colour(i)}a0`, ...BARS })),
  };
}

function heights({ nodes, blocks }: RunData["history"]): Chart {
  const lagOf = ({ lag }: (typeof nodes)[number]) => (lag ? lag.to - lag.from : 0);
  const shown =
    nodes.length <= COLOURS.length ? nodes : nodes.toSorted((a, b) => lagOf(b) - lagOf(a)).slice(0, COLOURS.length);
  const final = blocks.flatMap(({ finalAt, height }) => (finalAt === null ? [] : [[finalAt, height] as const]));
  const switches = shown.flatMap((node) => {
    const heightAt = (time: number) => node.heights.findLast(([t]) => t <= time)?.[1] ?? 0;
    return node.reorganisations.map(([t]) => [t, heightAt(t)] as const);
  });
  const lines = [...shown.map((node) => node.heights), final, switches].map(
    (points): uPlot.AlignedData => [points.map(([t]) => t / 1_000), points.map(([, height]) => height)],
  );
  const [times, ...joined] = uPlot.join(lines);
  return {
    title: shown === nodes ? "Height of each node" : `Height of the ${shown.length} nodes that lagged most`,
    data: [times, ...joined.slice(0, -1).map(held), ...joined.slice(-1)],
    series: [
      ...shown.map(({ name }, i) => ({ label: name, stroke: colour(i), ...STEPS })),
      { label: "final", stroke: "#888", dash: [5, 4], ...STEPS },
      { label: "reorganisation", stroke: "#e5534b", ...DOTS },
    ],
  };
}

/** Repeats each value until the next, so that the legend has one for every time. */
function held(line: ArrayLike<number | null | undefined>): (number | null)[] {
  let last: number | null = null;
  return Array.from(line, (value) => (last = value ?? last));
}
