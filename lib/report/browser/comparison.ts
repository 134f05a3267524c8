/* The header of a page that compares two runs. */

import uPlot from "uplot";
import type { Change, Lines, PageData, RunData } from "../page/data.ts";
import { type Chart, colour, LINE, peakOf, STEPS } from "./charts.ts";
import { box, h, section, table } from "./dom.ts";
import { type Board, board, metricOf, plot } from "./plot.ts";
import type { TimeAxis } from "./time-axis.ts";

export const LETTERS = ["A", "B"];
/** A change below this percentage gets no colour, because two runs rarely agree more closely than that. */
const SMALL = 5;

function percentOf({ percent, isBetter }: Change): HTMLElement {
  const className = isBetter === null || Math.abs(percent ?? SMALL) < SMALL ? "" : isBetter ? "passed" : "failed";
  if (percent === null) return h("strong", { className }, "from 0");
  const size = Number(Math.abs(percent).toFixed(Math.abs(percent) < 10 ? 1 : 0));
  if (size === 0) return h("strong", { className: "dim" }, "0 %");
  return h("strong", { className }, `${percent > 0 ? "+" : "−"}${size} %`);
}

function judged({ isBetter }: Change): string {
  return isBetter === null ? "" : isBetter ? "better" : "worse";
}

/** Shows how the key metrics changed from A to B. */
export function keyChanges({ changes }: PageData): HTMLElement {
  const tiles = changes
    .filter(({ isKey }) => isKey)
    .map((change) =>
      box("card tile", box("dim", change.name), percentOf(change), box("dim", `${change.before} → ${change.after}`)),
    );
  return h("section", { className: "tiles", ariaLabel: "Key figures" }, ...tiles);
}

export function allChanges({ changes, differences }: PageData): readonly HTMLElement[] {
  const rows = changes
    .filter(({ percent }) => percent !== 0)
    .map((change) => [change.name, change.before, change.after, percentOf(change), judged(change)]);
  return [
    section("Differences between the plans", table(["Field", ...LETTERS], differences)),
    section("Figures that changed", table(["Figure", ...LETTERS, "Change", "B is"], rows)),
  ];
}

function lineOf({ times, values }: Lines, name: string): uPlot.AlignedData {
  return [[...times], [...(values[name] ?? [])]];
}

function chainOf({ history }: RunData): uPlot.AlignedData {
  const chain = history.blocks.filter(({ isCanonical }) => isCanonical).sort((a, b) => a.seenAt - b.seenAt);
  return [chain.map(({ seenAt }) => seenAt), chain.map(({ height }) => height)];
}

const OVERLAID: readonly (Pick<Chart, "name" | "title" | "unit"> & { of(run: RunData): uPlot.AlignedData })[] = [
  {
    name: "percentiles",
    title: "Time until inclusion, p50",
    unit: "ms",
    of: (run) => lineOf(run.series.latency, "p50"),
  },
  {
    name: "percentiles",
    title: "Time until inclusion, p95",
    unit: "ms",
    of: (run) => lineOf(run.series.latency, "p95"),
  },
  { name: "heights", title: "Height of the chain", unit: "", of: chainOf },
  {
    name: "transactions",
    title: "Transactions included",
    unit: "",
    of: (run) => lineOf(run.series.transactions, "included"),
  },
];

/** Draws both runs into the same charts. */
export function overlaid({ runs }: PageData, axis: TimeAxis): Board {
  const charts = OVERLAID.map(({ of, ...chart }): Chart => {
    const style = chart.unit === "ms" ? { ...LINE, spanGaps: true } : { ...STEPS, spanGaps: true };
    const series = runs.map((_, i) => ({ label: LETTERS[i] ?? "", stroke: colour(i), ...style }));
    return { ...chart, data: uPlot.join(runs.map(of)), series, limits: [] };
  }).filter((chart) => peakOf(chart) > 0);
  return board(axis, (within) => {
    const metrics = charts.map((chart) => ({ chart, figure: metricOf(chart.title) }));
    within.replaceChildren(box("beside", ...metrics.map(({ figure }) => figure)));
    return metrics.map(({ chart, figure }) =>
      plot(chart, figure, { height: 150, peak: peakOf(chart), axis, bands: [] }),
    );
  });
}
