import uPlot from "uplot";
import type { Span } from "../../model/evidence/span.ts";
import { type Chart, floorOf } from "./charts.ts";
import { box, brief, h, LONG_MS } from "./dom.ts";
import type { TimeAxis } from "./time-axis.ts";

/** The room for the y axis and for the names of lanes, in pixels. The style sheet gets it as `--gutter`. */
export const gutter = () => (innerWidth < 640 ? 76 : 92);
/** The room to the right of the time axis, in pixels. */
export const MARGIN = 16;

/** These greys are readable on both light and dark backgrounds. */
const AXIS: uPlot.Axis = {
  stroke: "#7d8590",
  font: "11px Inter, system-ui, sans-serif",
  grid: { stroke: "#8882", width: 1 },
  ticks: { show: false },
};
const ROUND_MS = [0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 50, 100, 200, 500].concat(
  [1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1_200, 1_800, 3_600, 7_200, 21_600, 86_400, 604_800].map((s) => 1_000 * s),
);
const WHOLE = Array.from({ length: 10 }, (_, power) => [1, 2, 5].map((digit) => digit * 10 ** power)).flat();
const ANY = Array.from({ length: 28 }, (_, i) => [1, 2, 5].map((digit) => Number(`${digit}e${i - 9}`))).flat();

/** In these charts the lines rise to the top right, so limit labels go on the left. */
const RISING: ReadonlySet<Chart["name"]> = new Set(["heights", "transactions", "refusals", "blobs"]);

/** A time span that is shaded in a chart's background. */
export interface Band extends Span {
  readonly colour: string;
}

export interface PlotOptions {
  readonly height: number;
  /** The highest value of the y axis. */
  readonly peak: number;
  readonly axis: TimeAxis;
  readonly bands: readonly Band[];
  /** The longest duration on a histogram's axis, if the axis must extend beyond the histogram's data. */
  readonly longest?: number;
}

/** Creates the frame of a chart. {@link plot} draws into it once it is on the page. */
export function metricOf(title: string, ...above: readonly Node[]): HTMLElement {
  return h("figure", {}, box("heading", h("figcaption", {}, title), box("legend")), ...above);
}

export function plot(chart: Chart, metric: HTMLElement, options: PlotOptions): uPlot {
  const { name, unit, data, series, isMetric } = chart;
  const floor = floorOf(chart);
  const span = options.peak - floor || 1;
  // Leave a margin below a metric's lowest value, so that its dots aren't cut off.
  const [bottom, top] = [floor - (isMetric ? 0.04 * span : 0), floor + 1.12 * span];
  const text = (value: number) =>
    unit === "ms"
      ? brief(value)
      : `${value.toLocaleString("en", isMetric && Math.abs(value) < 1 ? { maximumSignificantDigits: 3 } : {})} ${unit}`.trim();
  const tip = h("div", { className: "tip", hidden: true });
  const onTime = name === "histogram" ? null : onTimeAxis(options);
  // Leaves room for the outer halves of the first and the last bar.
  const bins = { from: 0, to: (options.longest ?? data[0].at(-1) ?? 0) + (data[0][0] ?? 0) };
  const { from, to } = onTime ? options.axis.range : bins;
  const drawn = new uPlot(
    {
      width: metric.clientWidth,
      height: options.height,
      padding: [4, MARGIN, 0, 0],
      scales: { x: { time: false, range: [from, to] }, y: { range: [bottom, top] } },
      axes: [
        {
          ...AXIS,
          size: 26,
          gap: 6,
          space: 70,
          incrs: ROUND_MS,
          values: (_plot, ticks) => ticks.map((tick) => brief(tick, to >= LONG_MS && to - from >= 20_000)),
        },
        {
          ...AXIS,
          size: gutter(),
          space: 28,
          incrs: unit === "ms" ? ROUND_MS : isMetric ? ANY : WHOLE,
          values: (_plot, ticks) => ticks.map(text),
        },
      ],
      series: [{}, ...series],
      legend: {
        live: false,
        markers: { width: 0, fill: (_plot, i) => series[i - 1]?.stroke as string },
        mount: (_plot, legend) => metric.querySelector(".legend")?.append(legend),
      },
      cursor: { y: false, drag: { setScale: false, x: false }, ...onTime?.cursor },
      hooks: { ...onTime?.hooks, setCursor: [(self) => showValues(self, tip, text)] },
    },
    data,
    metric,
  );
  const limits = chart.limits
    .filter(({ value }) => value <= top)
    .map(({ value, label, isBroken }, i) => {
      const className = `limit ${isBroken ? "failed" : ""} ${i % 2 === 1 ? "middle" : RISING.has(name) || isMetric ? "left" : ""}`;
      return h(
        "div",
        { className, style: `bottom: ${(100 * (value - bottom)) / (top - bottom)}%` },
        h("span", {}, label),
      );
    });
  drawn.over.append(...limits, ...(onTime ? [box("now")] : []), tip);
  return drawn;
}

function showValues({ cursor, data, series, over }: uPlot, tip: HTMLElement, text: (value: number) => string): void {
  const { idx, left = 0 } = cursor;
  tip.hidden = typeof idx !== "number" || !over.matches(":hover");
  if (typeof idx !== "number" || tip.hidden) return;
  const values = series.flatMap(({ label, show }, i) => {
    const value = data[i]?.[idx];
    return i > 0 && show && typeof value === "number" ? [box("", `${label as string}: ${text(value)}`)] : [];
  });
  tip.replaceChildren(h("strong", {}, brief(data[0][idx] ?? 0)), ...values);
  tip.style = left < over.clientWidth / 2 ? `left: ${left + 12}px` : `right: ${over.clientWidth - left + 12}px`;
}

function onTimeAxis({ axis, bands }: PlotOptions): Pick<uPlot.Options, "cursor" | "hooks"> {
  const listen = (self: uPlot) => {
    self.over.addEventListener("click", ({ offsetX }) => axis.select(self.posToVal(offsetX, "x")));
    self.over.addEventListener("dblclick", () => axis.zoomTo(null));
  };
  const selected = (self: uPlot) => {
    const { left, width } = self.select;
    if (width > 0) axis.zoomTo({ from: self.posToVal(left, "x"), to: self.posToVal(left + width, "x") });
  };
  const drawBands = ({ ctx, bbox }: uPlot) => {
    const x = (t: number) => bbox.left + bbox.width * Math.max(0, Math.min(1, axis.fraction(t)));
    ctx.save();
    for (const { from, to, colour } of bands.filter((band) => axis.shows(band))) {
      ctx.fillStyle = colour;
      ctx.fillRect(x(from), 0, from === to ? 2 : x(to) - x(from), bbox.top + bbox.height);
    }
    ctx.restore();
  };
  return {
    cursor: { sync: { key: axis.key }, drag: { setScale: false, dist: 5 } },
    hooks: { init: [listen], setSelect: [selected], drawAxes: [drawBands] },
  };
}

/** An element whose charts are drawn again when its width or the zoom changes. */
export interface Board {
  readonly element: HTMLElement;
  draw(): void;
}

/** @param fill puts the content into the element, and returns its plots */
export function board(axis: TimeAxis, fill: (element: HTMLElement) => readonly uPlot[]): Board {
  const element = box("board");
  let plots: readonly uPlot[] = [];
  let width: number | undefined;
  const mark = () => {
    const at = axis.moment === null ? -1 : axis.fraction(axis.moment);
    element.style.setProperty("--now", `${100 * at}%`);
    element.classList.toggle("marked", at >= 0 && at <= 1);
  };
  const draw = () => {
    // Keep the element's height while redrawing. Otherwise it would be empty for a moment, and the page would scroll.
    element.style = `--gutter: ${gutter()}px; --margin: ${MARGIN}px; min-height: ${element.clientHeight}px`;
    width = element.clientWidth;
    for (const old of plots) old.destroy();
    plots = fill(element);
    // Release the height only in a microtask, because that is when uPlot sets the size of its charts.
    queueMicrotask(() => element.style.removeProperty("min-height"));
    mark();
  };
  const fit = () => {
    if (width !== undefined && width !== element.clientWidth) draw();
  };
  new ResizeObserver(() => requestAnimationFrame(fit)).observe(element);
  matchMedia("print").addEventListener("change", fit);
  axis.addEventListener("zoom", () => requestAnimationFrame(draw));
  axis.addEventListener("moment", mark);
  return { element, draw };
}
