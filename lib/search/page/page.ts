/** The page of a search or a comparison. It is plain HTML, because CI servers often block scripts. */
import { counted, longDuration } from "../../model/evidence/text.ts";
import { FILTER_SCRIPT } from "../../report/page/filtered-list.ts";
import { htmlDocument } from "../../report/page/html.ts";
import { type Content, type Dashboard, dashboard, Html, html, list, state, table } from "../../report/page/markup.ts";
import type { JoinedSearch } from "../store/shard-results.ts";
import { HARMS } from "../triage/harm.ts";
import { nextSteps } from "./advice.ts";
import { changesTable, metricsTable } from "./builds.ts";
import { charts, trendOf } from "./charts.ts";
import { type Gap, gapsOf, grid } from "./coverage.ts";
import { type Finding, findingsList, findingsOf, type LinkTo } from "./findings.ts";
import { SEARCH_STYLE } from "./style.ts";

export interface PageOptions {
  readonly linkTo: LinkTo;
  /** Set if the search hasn't ended: the time of this page, in ISO 8601. */
  readonly runningAt?: string | undefined;
  /** True if a server has newer versions of the page. */
  readonly isLive?: boolean;
}

/**
 * A script that replaces the page with the server's newest version until the search ends. Findings that the reader has
 * expanded stay open.
 */
const LIVE_SCRIPT = `const update = async () => {
  const text = await fetch(location.pathname).then((answer) => answer.text()).catch(() => null);
  if (text === null) return void (document.querySelector("h1 .state").textContent = "connection lost");
  const next = new DOMParser().parseFromString(text, "text/html");
  const titleOf = (entry) => entry.querySelector("b").textContent;
  const open = [...document.querySelectorAll(".entry[open]")].map(titleOf);
  for (const entry of next.querySelectorAll(".entry")) entry.open = open.includes(titleOf(entry));
  document.title = next.title;
  const isRunning = next.querySelector("h1 .running");
  if (!isRunning || getSelection().isCollapsed) document.body.replaceChildren(...next.body.children);
  if (isRunning) setTimeout(update, 2000);
};
setTimeout(update, 2000);`;

/** The number of gaps that fit on the first screen. */
const MAX_GAPS = 5;

export function searchHtml(search: JoinedSearch, { linkTo, runningAt, isLive = false }: PageOptions): string {
  const { comparison, history, leads } = search;
  const findings = findingsOf(search);
  const gaps = gapsOf(search);
  const isPrivate = [...findings, ...(comparison?.entries ?? [])].some((one) => one.isPrivate);
  const notice =
    isPrivate &&
    html`<p class="notice private"><b>Don't publish this page.</b> It holds private findings, by which a stranger might stop nodes or make money.</p>`;
  const course = history && [
    charts(history, findings, search.seconds),
    html`<p class="dim">${trendOf(history).text}</p>`,
  ];
  const changes = { title: "Old and new", content: comparison && changesTable(comparison, linkTo) };
  const found = { title: "Findings", content: findings.length > 0 && findingsList(findings, linkTo, !isLive) };
  const [first, ...others] = [
    // If there is no new finding, put the table of changes first, because it explains a comparison's verdict.
    ...(findings[0]?.state === "new" ? [found, changes] : [changes, found]),
    { title: "Figures", content: comparison && metricsTable(comparison) },
    {
      title: "Trials over time",
      content: course ?? html`<p>An earlier version stored this search without its trials.</p>`,
    },
    { title: "What was tried", content: history && grid(search, history) },
    { title: "Leads", content: leads.length > 0 && leadsTable(leads) },
    {
      title: "Known bugs",
      content: list(Object.entries(search.known).map(([id, n]) => `${id}: ${counted(n, "trial")}`)),
    },
    {
      title: "All that wasn't tested",
      content: list(gaps.map(({ what, items }) => html`<b>${what}</b>: ${items.join(", ")}`)),
    },
  ].filter(({ content }) => content);
  const advice = { title: "What to do next", content: [nextSteps(search, findings), gapsText(gaps)] };
  const verdict = runningAt ? "running" : search.verdict;
  const title = titleOf(search, findings);
  const body = dashboard({
    verdict,
    title,
    sentence: sentenceOf(search, findings, runningAt),
    description: descriptionOf(search),
    tiles: [],
    sections: [...(first ? [{ ...first, content: [notice, first.content] }] : []), advice, ...others],
  });
  return htmlDocument({
    title: `${verdict}: ${title}`,
    body: html`<style>${new Html(SEARCH_STYLE)}</style>${body}`,
    script: isLive ? LIVE_SCRIPT : FILTER_SCRIPT,
    isLive,
  });
}

function titleOf({ comparison, trials }: JoinedSearch, { length }: readonly Finding[]): string {
  if (comparison) return `Comparison with ${comparison.against}`;
  return `${length === 0 ? "No finding" : counted(length, "finding")} in ${counted(trials, "trial")}`;
}

function sentenceOf({ why, comparison }: JoinedSearch, [worst]: readonly Finding[], runningAt?: string): string {
  if (runningAt)
    return `This is how the search stood at ${runningAt.slice(11, 19)} UTC on ${runningAt.slice(0, 10)}. It had no verdict yet.`;
  // Don't mention the harm `rule`: it is the mildest, and each finding already names the rule that was violated.
  const harm = !comparison && worst?.harm !== "rule" && worst?.harm;
  return harm ? `${why}; the worst harm is that ${HARMS[harm]}` : why;
}

function descriptionOf(search: JoinedSearch): Dashboard["description"] {
  const { history, comparison, verdicts, shards, seconds, seeds, name, clock, proofs } = search;
  const themes = Object.keys(search.themes).length;
  const outcomes = Object.entries(verdicts).map(([verdict, trials]) => `${trials} ${verdict}`);
  const nodes = history?.nodes ?? "";
  const build = (side: "old" | "new") =>
    comparison && {
      name: `${side} build`,
      text: comparison.builds[side],
      detail: side === "old" ? counted(comparison.runs.old, "run") : nodes,
    };
  const began = history && `from ${history.startedAt.slice(0, 10)} ${history.startedAt.slice(11, 16)} UTC`;
  return [
    build("old"),
    build("new") ?? { name: "Software", text: nodes || "unknown", detail: history?.build ?? "" },
    {
      name: "Search",
      text: themes > 0 ? counted(themes, "theme") : name,
      detail: `seed ${seeds.join(", ")}${shards && `, ${shards}`}`,
    },
    { name: "Trials", text: String(search.trials), detail: outcomes.join(", ") },
    {
      name: "Time",
      text: longDuration(1_000 * seconds) + (clock ? ", fast clock" : "") + (proofs ? ", dev proofs" : ""),
      detail: began ?? "",
    },
  ].filter((fact) => fact !== undefined);
}

function gapsText(gaps: readonly Gap[]): Content {
  const shown = gaps.slice(0, MAX_GAPS).map(({ what, items }) => {
    const text = items.join(", ");
    return html`<div class="gap"><b>${what}</b><div class="dim" title="${text}">${text}</div></div>`;
  });
  const more =
    gaps.length > MAX_GAPS && html`<div class="dim">and ${gaps.length - MAX_GAPS} more, at the end of this page</div>`;
  return html`<h2>Not tested</h2>${gaps.length > 0 ? shown : "The search reached every theme, fault and rule that it has."}${more}`;
}

function leadsTable(leads: JoinedSearch["leads"]): Content {
  const rows = leads.map(({ state: shown, text, why, trials, command }) => [
    state(shown, shown === "open" ? "inconclusive" : "dim"),
    html`${text}<div class="dim">${why}</div>${shown === "open" && html`<pre>${command}</pre>`}`,
    trials,
  ]);
  return table(["", "lead", "trials"], rows);
}
