/** The findings on a search's page. */

import { counted, longDuration } from "../../model/evidence/text.ts";
import { filteredList } from "../../report/page/filtered-list.ts";
import { type Content, html, state } from "../../report/page/markup.ts";
import { entriesOf, type State } from "../compare/outcome.ts";
import { isFinished } from "../store/failure-file.ts";
import type { JoinedSearch } from "../store/shard-results.ts";
import { HARMS, isPrivate, WORST_FIRST } from "../triage/harm.ts";
import { checkOf } from "../triage/identity.ts";
import { findingNamed, nameOf } from "../triage/observations.ts";
import { isAccepted } from "../triage/stored-names.ts";

/** Returns the address of a run's report; undefined if there is none. */
export type LinkTo = (runFolder: string | null | undefined) => string | undefined;

export type Finding = ReturnType<typeof findingsOf>[number];

/** Maps each state of a comparison's entry to the verdict whose colour it uses. */
export const COLOURS: Readonly<Record<State, string>> = {
  new: "failed",
  undecided: "inconclusive",
  differs: "inconclusive",
  fixed: "passed",
  "open lead": "dim",
  unconfirmed: "dim",
  accepted: "dim",
  "in both": "dim",
};

/** Returns one finding for each bug of all shards, worst first. In a comparison, the new ones come before all others. */
export function findingsOf({ failures, comparison }: JoinedSearch) {
  const entries = Object.entries(comparison ? entriesOf(comparison) : {}).flatMap(([shown, same]) =>
    same.map((entry) => ({ ...entry, state: shown as State })),
  );
  const all = [...Map.groupBy(failures, (one) => one.bug ?? checkOf(one))].flatMap(([bug, same]) => {
    const effort = ({ shrunk }: (typeof same)[number]) => Number(Boolean(shrunk)) + Number(isFinished(shrunk));
    const [best] = same.toSorted((a, b) => effort(b) - effort(a) || a.steps.length - b.steps.length);
    const [first] = same.toSorted((a, b) => a.seconds - b.seconds);
    if (!best || !first) return [];
    const own = nameOf(findingNamed(bug, best.rest));
    const alike = entries.filter(({ name }) => isAccepted(name, [own]));
    // Prefer the comparison's entry that links to this finding. Another entry with the same name may be about a panic
    // that is harmless in the old build, or that is in another crate.
    const linking = alike.filter(({ path }) => same.some(({ page, file }) => path === (page ?? file)));
    const entry =
      linking.find(({ state }) => state !== "in both") ??
      linking[0] ??
      alike.find(({ name }) => name === own) ??
      alike[0];
    // Take the worst harm: only shrinking shows if an attacker can cause a failure, and a shard may lack time for it.
    const harm = WORST_FIRST.find((one) => same.some((other) => other.harm === one));
    return {
      ...best,
      bug,
      harm,
      title: best.title ?? best.summary,
      trial: first.trial,
      seconds: first.seconds,
      runs: same.reduce((sum, { runs }) => sum + runs, 0),
      state: entry?.state,
      isPrivate: entry?.isPrivate === true || (harm !== undefined && isPrivate(harm)),
    };
  });
  const rankOf = (one: (typeof all)[number]) =>
    WORST_FIRST.length * Object.keys(COLOURS).indexOf(one.state ?? "undecided") +
    WORST_FIRST.indexOf(one.harm ?? "rule");
  return all
    .sort((a, b) => rankOf(a) - rankOf(b) || a.seconds - b.seconds)
    .map((one, i) => ({ ...one, number: i + 1 }));
}

/** A shorter list needs no filters. */
const MAX_UNFILTERED = 5;

export function findingsList(findings: readonly Finding[], linkTo: LinkTo, mayFilter: boolean): Content {
  const entries = findings.map((finding) => {
    const { number, title, harm, steps, shrunk } = finding;
    const link = linkTo(finding.folder);
    const marks = [
      finding.state && state(finding.state, COLOURS[finding.state]),
      finding.isPrivate && state("private", "private"),
      !finding.state && !finding.isNew && state("found before", "dim"),
      harm && state(HARMS[harm], "failed"),
    ];
    const hasFilters = mayFilter && findings.length > MAX_UNFILTERED;
    return {
      head: html`${badge(number)}<span><b>${title}</b><span class="facts">${marks}<span>${rateText(finding)}</span></span><span class="steps">${steps.map((step) => html`<span>${step}</span>`)}</span></span><span class="whole">${link && html`<a href="${link}">${shrunk?.shownBy ? "smallest run" : "report"}</a>`}</span>`,
      details: detailsOf(finding, findings),
      isOpen: false,
      choices: hasFilters ? { Harm: harm ? [HARMS[harm]] : [] } : {},
    };
  });
  return filteredList("findings", entries);
}

export function badge(number: number): Content {
  return html`<span class="badge">${number}</span>`;
}

function rateText({ shrunk, runs }: Finding): string {
  const { rate, rateOverSeeds: others } = shrunk ?? {};
  return [
    rate?.runs ? `fails ${rate.failed} of ${counted(rate.runs, "repeat")}` : [],
    others?.runs ? `${others.failed} of ${others.runs} with other seeds` : [],
    `seen in ${counted(runs, "run")}`,
    isFinished(shrunk) ? [] : shrunk && shrunk.end !== "lost" ? "partly shrunk" : "not shrunk",
  ]
    .flat()
    .join(" · ");
}

function detailsOf(finding: Finding, all: readonly Finding[]): Content {
  const { summary, trial, seconds, symptoms, linked, steps, page, command, file } = finding;
  const beside = all.filter(({ bug }) => linked.includes(bug)).map(({ number }) => `finding ${number}`);
  const rows: readonly [string, Content][] = [
    ["Steps", steps.length > 0 && html`<ol>${steps.map((step) => html`<li>${step}</li>`)}</ol>`],
    ["Seen", summary],
    ["Also fails", [...new Set(symptoms)].join(", ")],
    ["In the same run", beside.join(", ")],
    ["First", `${trial === null ? "a saved scenario" : `trial ${trial}`}, after ${longDuration(1_000 * seconds)}`],
    ["For the tracker", page && html`<code>${page}</code>`],
    ["Repeat", html`<pre>${command ?? file}</pre>`],
  ];
  return html`<dl>${rows.map(([name, content]) => content && html`<dt>${name}</dt><dd>${content}</dd>`)}</dl>`;
}
