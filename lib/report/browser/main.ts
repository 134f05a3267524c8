/* Entry point of the HTML report's script, which the build bundles for browsers. */

import { getOrMake } from "../../core/get-or-make.ts";
import type { PageData } from "../page/data.ts";
import { mentionFinder } from "../page/mentions.ts";
import { allChanges, keyChanges, LETTERS, overlaid } from "./comparison.ts";
import { box, h, type Links, note, type Summary, section, type View, viewOf } from "./dom.ts";
import { logsView } from "./logs.ts";
import { lookUpView } from "./look-up.ts";
import { findings, keyMetrics, verdict } from "./overview.ts";
import { steps } from "./steps.ts";
import { expectations, facts, faults, gaps, nodes, reasons, stages } from "./summaries.ts";
import { TimeAxis } from "./time-axis.ts";
import { explainingView, timelineView } from "./timeline.ts";

/** The style sheet of uPlot. The build defines it. */
declare const CHART_STYLE: string;

let page = JSON.parse(document.querySelector("#data")?.textContent ?? "") as PageData;
const main = document.querySelector("main") as HTMLElement;
const nav = h("nav", { className: "interactive" });

/** Creates the parts of the page for one run. */
function columnOf(index: number) {
  const axis = new TimeAxis();
  const finders = new WeakMap<object, Links["partsOf"]>();
  const links: Links = {
    lookUp: (id) => lives.lookUp(id),
    partsOf(text) {
      const history = page.runs[index]?.history;
      if (!history) return [{ text, isMention: false }];
      const { nodes, services = [], faults } = history;
      const make = () => mentionFinder([...nodes, ...services, ...faults].map(({ name }) => name));
      return getOrMake(finders, history, make)(text);
    },
    jumpTo(t) {
      axis.select(t);
      logs.focus();
    },
  };
  const [logs, lives] = [logsView(), lookUpView(links)];
  axis.addEventListener("moment", () => logs.select(axis.moment ?? 0));
  const part = (title: string, render: Summary): View => {
    const body = h("div", {});
    return viewOf(render, links, body, section(title, body));
  };
  return {
    axis,
    head: viewOf(verdict, links, h("header", {})),
    tiles: viewOf(keyMetrics, links, h("section", { className: "tiles", ariaLabel: "Key figures" })),
    aside: viewOf(findings, links, h("aside", { className: "card" })),
    chart: explainingView(axis, links),
    sections: [
      part("Why", reasons),
      part("Steps", steps),
      part("Expectations", expectations),
      timelineView(axis, links, () => page.runs.toSpliced(index, 1)),
      part("Nodes", nodes),
      part("Faults", faults),
      logs,
      lives,
      part("Longest gaps", gaps),
      part("Stages", stages),
      part("This run", facts),
    ],
  };
}

const columns = page.runs.map((_, index) => columnOf(index));
const rows = (columns[0]?.sections ?? []).map((_, row) =>
  box("beside", ...columns.flatMap(({ sections }) => sections[row]?.element ?? [])),
);

/** Returns the end of the time axis. For a run in progress, this is the expected end, so that the charts fill up. */
function endOf({ runs }: PageData): number {
  return Math.max(1, ...runs.map(({ history, progress }) => history.end + (progress?.time?.leftMs ?? 0)));
}

function show(next: PageData): void {
  page = next;
  document.title = page.runs.map(({ name, verdict: word }) => `${name}: ${word}`).join(" | ");
  for (const [i, { axis, head, tiles, aside, chart, sections }] of columns.entries()) {
    const run = page.runs[i];
    if (!run) continue;
    axis.end = endOf(page);
    for (const view of [head, tiles, aside, chart, ...sections]) if (view.element.isConnected) view.show(run);
    if (axis.moment === null && run.focus.t !== null) axis.select(run.focus.t);
  }
  navigate();
}

/** Links to the sections that have content. */
function navigate(): void {
  const entries = rows.flatMap((row, i) => {
    const title = row.querySelector("section:not([hidden])")?.ariaLabel;
    row.id = `part-${i}`;
    row.hidden = !title;
    return title ? [h("a", { href: `#${row.id}` }, title)] : [];
  });
  const next = box("", h("a", { href: "#", className: "brand" }, "nomos-run"), ...entries);
  if (next.textContent !== nav.textContent) nav.replaceChildren(next);
}

/** Applies updates from the server until all runs have ended. */
function follow(): void {
  const news = new EventSource("news");
  const lost = note("The connection to nomos-run is lost. This is the last known state.");
  news.addEventListener("error", () => main.prepend(lost));
  news.addEventListener("message", (message) => {
    const data = JSON.parse(message.data) as PageData;
    if (!data.isLive) news.close();
    lost.remove();
    show(data);
  });
}

document.head.append(h("style", {}, CHART_STYLE));
main.before(nav);
const [first, second] = columns;
if (second) {
  const axis = Object.assign(new TimeAxis(), { end: endOf(page) });
  const both = overlaid(page, axis);
  for (const [i, { head, sections }] of columns.entries())
    for (const { element } of [head, ...sections]) element.dataset["run"] = LETTERS[i];
  main.replaceChildren(
    box("beside", ...columns.map(({ head }) => head.element)),
    keyChanges(page),
    h("section", { className: "card", ariaLabel: "Both runs" }, both.element),
    box("beside", ...allChanges(page)),
    ...rows,
  );
  both.draw();
} else if (first) {
  const { head, tiles, chart, aside } = first;
  main.replaceChildren(head.element, tiles.element, box("explanation", chart.element, aside.element), ...rows);
}
show(page);
if (page.isLive) follow();
