import uPlot from "uplot";
import type { RunData } from "../page/data.ts";
import { type Chart, chartsOf } from "./charts.ts";
import { h, note, seconds, section, type View } from "./dom.ts";

const HEIGHT = 170;
/** These greys are readable on both light and dark backgrounds. */
const AXIS: uPlot.Axis = { stroke: "#7d8590", grid: { stroke: "#8882", width: 1 }, ticks: { show: false } };
const KEY =
  "Orange bands are active faults, and orange lines are faults that didn't start. Grey bands are slots without a block. Click to select a moment, drag to zoom, and double-click to zoom out.";

/** Creates the charts, which share one time axis. @param onSelect called when the reader selects a moment */
export function timelineView(onSelect: (t: number) => void): View & { select(t: number): void } {
  let run: RunData;
  let plots: readonly uPlot[] = [];
  let moment: number | null = null;
  let zoom: [from: number, to: number] | null = null;
  const sync = { key: crypto.getRandomValues(new Uint32Array(1)).join() };
  const shown = h("span", {});
  const slider = h("input", {
    type: "range",
    step: "500",
    value: "0",
    ariaLabel: "Moment",
    oninput: () => onSelect(slider.valueAsNumber),
  });
  const figures = h("div", {});
  const element = section(
    "Timeline",
    note(KEY),
    h("label", { className: "moment interactive" }, "Moment ", shown, slider),
    figures,
  );
  new ResizeObserver(() => {
    for (const plot of plots) plot.setSize({ width: figures.clientWidth, height: HEIGHT });
  }).observe(figures);

  function draw(): void {
    const width = figures.clientWidth;
    for (const plot of plots) plot.destroy();
    const charts = chartsOf(run).map((chart) => ({ chart, figure: h("figure", {}, h("figcaption", {}, chart.title)) }));
    figures.replaceChildren(...charts.map(({ figure }) => figure));
    plots = charts.map(
      ({ chart, figure }) =>
        new uPlot({ ...optionsOf(chart, width), ...(!chart.isHistogram && onTimeAxis()) }, chart.data, figure),
    );
  }

  function onTimeAxis(): Partial<uPlot.Options> {
    const zoomTo = (range: typeof zoom) => {
      zoom = range;
      requestAnimationFrame(draw);
    };
    const listen = (plot: uPlot) => {
      plot.over.addEventListener("click", ({ offsetX }) => onSelect(1_000 * plot.posToVal(offsetX, "x")));
      plot.over.addEventListener("dblclick", () => zoomTo(null));
    };
    const selected = (plot: uPlot) => {
      const { left, width } = plot.select;
      if (width > 0) zoomTo([plot.posToVal(left, "x"), plot.posToVal(left + width, "x")]);
    };
    return {
      scales: { x: { time: false, range: zoom ?? [0, run.history.end / 1_000] } },
      cursor: { sync, y: false, drag: { setScale: false, dist: 5 } },
      hooks: { init: [listen], setSelect: [selected], drawAxes: [drawBands] },
    };
  }

  function drawBands(plot: uPlot): void {
    const { left, top, width, height } = plot.bbox;
    const band = (from: number, to: number, colour: string) => {
      const start = Math.max(left, plot.valToPos(from / 1_000, "x", true));
      const end = Math.min(left + width, plot.valToPos(to / 1_000, "x", true));
      plot.ctx.fillStyle = colour;
      if (end >= start) plot.ctx.fillRect(start, top, from === to ? 2 : end - start, height);
    };
    plot.ctx.save();
    for (const { from, to } of run.history.gaps) band(from, to, "#8883");
    for (const { inForce, intended } of run.history.faults) {
      if (inForce) band(inForce.from, inForce.to, "#f803");
      else band(intended, intended, "#f80");
    }
    if (moment !== null) band(moment, moment, "#2f81f7");
    plot.ctx.restore();
  }

  return {
    element,
    show(next) {
      run = next;
      slider.max = String(Math.ceil(run.history.end));
      draw();
    },
    select(t) {
      moment = t;
      slider.valueAsNumber = t;
      shown.textContent = slider.ariaValueText = seconds(t);
      for (const plot of plots) plot.redraw(false);
    },
  };
}

function optionsOf({ series, isHistogram }: Chart, width: number): uPlot.Options {
  const unit = isHistogram ? "ms" : "s";
  return {
    width,
    height: HEIGHT,
    padding: [8, 16, 0, 0],
    // Leaves room for the outer halves of the first and the last bar.
    scales: { x: { time: false, range: (_plot, first, last) => [0, last + first] } },
    axes: [
      { ...AXIS, size: 28, space: 70, values: (_plot, ticks) => ticks.map((tick) => `${tick}${unit}`) },
      { ...AXIS, size: 56 },
    ],
    series: [{ label: `time in ${unit}` }, ...series],
  };
}
