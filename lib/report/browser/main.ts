/* Entry point of the HTML report's script, which the build bundles for browsers. */

import type { PageData } from "../page/data.ts";
import { h, type Links, note, section, state, table, type View } from "./dom.ts";
import { logsView } from "./logs.ts";
import { lookUpView } from "./look-up.ts";
import { expectations, facts, faults, gaps, nodes, reasons, type Summary, stages } from "./summaries.ts";
import { timelineView } from "./timeline.ts";

/** The style sheet of uPlot. The build defines it. */
declare const CHART_STYLE: string;

/** Creates the sections for one run, from top to bottom. */
function viewsOfRun(): readonly View[] {
  const select = (t: number) => {
    timeline.select(t);
    logs.select(t);
  };
  const links: Links = {
    lookUp: (id) => lives.lookUp(id),
    jumpTo(t) {
      select(t);
      logs.focus();
    },
  };
  const [timeline, logs, lives] = [timelineView(select), logsView(), lookUpView(links)];
  const part = (title: string | null, render: Summary): View => {
    const body = h("div", {});
    let drawn = "";
    return {
      element: title === null ? body : section(title, body),
      show(run) {
        const next = h("div", {}, ...render(run, links));
        // Leave unchanged sections alone, so that they keep their focus and expanded details.
        if (next.textContent !== drawn) body.replaceChildren(next);
        drawn = next.textContent;
      },
    };
  };
  return [
    part(null, ({ verdict, name, why }) => [h("h1", {}, state(verdict), " ", name), h("p", {}, why)]),
    part("Why", reasons),
    part("Expectations", expectations),
    timeline,
    logs,
    lives,
    part("Faults", faults),
    part("Longest gaps", gaps),
    part("Nodes", nodes),
    part("Stages", stages),
    part("This run", facts),
  ];
}

const first = JSON.parse(document.querySelector("#data")?.textContent ?? "") as PageData;
const main = document.querySelector("main") as HTMLElement;
const columns = first.runs.map(viewsOfRun);

function show({ runs }: PageData): void {
  document.title = runs.map(({ name, verdict }) => `${name}: ${verdict}`).join(" | ");
  for (const [i, run] of runs.entries()) for (const view of columns[i] ?? []) view.show(run);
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
const rows = (columns[0] ?? []).map((_, row) =>
  h("div", { className: "beside" }, ...columns.flatMap((views) => views[row]?.element ?? [])),
);
main.replaceChildren(...rows);
if (columns.length > 1)
  rows[0]?.after(section("Differences between the plans", table(["Field", "First", "Second"], first.differences)));
show(first);
if (first.isLive) follow();
