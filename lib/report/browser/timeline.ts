import type { RunData } from "../page/data.ts";
import { type Chart, chartsOf, peakOf } from "./charts.ts";
import { box, h, type Links, note, seconds, section, type View } from "./dom.ts";
import { bandsOf, faultLabels, nodeLanes, stepLanes } from "./lanes.ts";
import { board, gutter, MARGIN, metricOf, plot } from "./plot.ts";
import type { TimeAxis } from "./time-axis.ts";

const KEY =
  "Orange bands are faults, and grey bands are slots without a block. Click to select a moment, drag to zoom, and double-click to zoom out.";
/** The first screen has room for this many lanes of nodes. */
const FIRST_LANES = 5;

function labelled(chart: Chart, run: RunData, axis: TimeAxis, within: HTMLElement, links: Links): HTMLElement {
  const width = within.clientWidth - gutter() - MARGIN;
  return metricOf(chart.title, ...(chart.name === "histogram" ? [] : faultLabels(run, axis, width, links)));
}

/** Creates the chart that explains the verdict, above the steps and the lanes of the nodes that matter most. */
export function explainingView(axis: TimeAxis, links: Links): View {
  let run: RunData;
  const { element, draw } = board(axis, (within) => {
    const charts = chartsOf(run);
    const [chart] = run.focus.charts.flatMap((wanted) => charts.find(({ name }) => name === wanted) ?? []);
    const steps = stepLanes(run, axis, 2);
    const lanes = [
      ...steps,
      nodeLanes(run, axis, links, chart ? FIRST_LANES - Number(steps.length > 1) : 3 * FIRST_LANES),
    ];
    if (!chart) {
      const labels = faultLabels(run, axis, within.clientWidth - gutter() - MARGIN, links);
      within.replaceChildren(metricOf(`State of each node from 0 to ${seconds(axis.end)}`, ...labels), ...lanes);
      return [];
    }
    const figure = labelled(chart, run, axis, within, links);
    within.replaceChildren(figure, ...lanes);
    const drawn = plot(chart, figure, { height: 200, peak: peakOf(chart), axis, bands: bandsOf(run) });
    // Size the chart to fill the rest of the first screen. That space depends on the height of the chart's legend.
    const bottom = (lanes.at(-1)?.getBoundingClientRect().bottom ?? 0) + scrollY - drawn.root.clientHeight;
    const height = Math.max(150, Math.min(340, Math.floor(innerHeight - bottom - 28)));
    if (innerWidth >= 900) drawn.setSize({ width: drawn.width, height });
    return [drawn];
  });
  return {
    element: h("section", { className: "card", ariaLabel: "Explaining chart" }, element),
    show(next) {
      run = next;
      draw();
    },
  };
}

/** Creates the lanes and all charts. @param others returns the runs whose charts must have the same axes */
export function timelineView(axis: TimeAxis, links: Links, others: () => readonly RunData[]): View {
  let run: RunData;
  const shown = h("span", {});
  const slider = h("input", {
    type: "range",
    step: "500",
    value: "0",
    ariaLabel: "Moment",
    oninput: () => axis.select(slider.valueAsNumber),
  });
  axis.addEventListener("moment", () => {
    slider.valueAsNumber = axis.moment ?? 0;
    shown.textContent = slider.ariaValueText = seconds(axis.moment ?? 0);
  });
  const { element, draw } = board(axis, (within) => {
    // Omit two redundant charts: the other charts already shade the gaps, and the table of nodes shows who made the
    // blocks.
    const charts = chartsOf(run).filter(({ name }) => name !== "gaps" && name !== "leaders");
    const beside = others().flatMap(chartsOf);
    const metrics = charts.map((chart) => ({ chart, figure: labelled(chart, run, axis, within, links) }));
    const labels = faultLabels(run, axis, within.clientWidth - gutter() - MARGIN, links);
    const lanes = box(
      "lanes",
      h("h3", {}, "State of each node"),
      ...labels,
      ...stepLanes(run, axis, 8),
      nodeLanes(run, axis, links),
    );
    within.replaceChildren(lanes, ...metrics.map(({ figure }) => figure));
    const bands = [...run.history.gaps.map(({ from, to }) => ({ from, to, colour: "#8882" })), ...bandsOf(run)];
    return metrics.map(({ chart, figure }) => {
      const isAlike = ({ name, title }: Chart) =>
        chart.isMetric || chart.name === "histogram" ? title === chart.title : name === chart.name;
      const alike = [chart, ...beside.filter(isAlike)];
      const longest = Math.max(...alike.map(({ data }) => data[0].at(-1) ?? 0));
      return plot(chart, figure, { height: 160, peak: Math.max(...alike.map(peakOf)), longest, axis, bands });
    });
  });
  return {
    element: section(
      "Timeline",
      note(KEY),
      h("label", { className: "moment interactive" }, "Moment ", shown, slider),
      element,
    ),
    show(next) {
      run = next;
      slider.max = String(Math.ceil(axis.end));
      draw();
    },
  };
}
