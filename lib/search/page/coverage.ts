/** Shows what a search has tried, and what it never has. */
import { largest } from "../../core/statistics/extremes.ts";
import { counted } from "../../model/evidence/text.ts";
import { type Content, html } from "../../report/page/markup.ts";
import { changedCodeText } from "../compare/changed-code.ts";
import { uncompared } from "../compare/text.ts";
import { neverReached } from "../generate/coverage.ts";
import type { JoinedSearch } from "../store/shard-results.ts";
import { cellOf, type History } from "./history.ts";

/** A gap in the coverage: items that a search hasn't tested. */
export interface Gap {
  readonly what: string;
  readonly items: readonly string[];
}

/** Returns the gaps, the widest first. */
export function gapsOf(search: JoinedSearch): readonly Gap[] {
  const { comparison, leftOut, verdicts, reasons, trials } = search;
  const never = (counts: Readonly<Record<string, number>>, noun: string, what: string): Gap => {
    const items = neverReached(Object.entries(counts));
    return { what: `${items.length} of ${counted(Object.keys(counts).length, noun)} ${what}`, items };
  };
  const explained = (texts: Readonly<Record<string, string>>) =>
    [...Map.groupBy(Object.keys(texts), (name) => texts[name])].map(([why, same]) => `${same.join(", ")} (${why})`);
  const unjudged = trials - (verdicts["passed"] ?? 0) - (verdicts["failed"] ?? 0);
  const changed = comparison?.changed && changedCodeText(comparison.changed);
  const gaps: readonly Gap[] = [
    { what: "Real nodes", items: search.history?.isEmbedded ? ["only the embedded node ran"] : [] },
    {
      what: `${unjudged} of ${counted(trials, "trial")} couldn't be judged`,
      items: unjudged === 0 ? [] : Object.keys(reasons).length > 0 ? mostFirst(reasons) : ["they ended with an error"],
    },
    { what: `Changed code: ${changed?.summary}`, items: changed?.places ?? [] },
    { what: "Not compared", items: comparison ? uncompared(comparison) : [] },
    never(search.themes, "theme", "had no trial"),
    never(search.faults, "fault", "never took effect"),
    never(search.sometimes, "state", "never came about"),
    { what: "Operations that the build didn't take", items: Object.values(search.untested) },
    { what: "Assumptions that the build breaks", items: explained(search.differences) },
    { what: `${counted(Object.keys(leftOut).length, "theme")} can't run here`, items: explained(leftOut) },
    never(search.operations, "operation", "never succeeded"),
    never(search.rules, "rule", "had nothing to judge"),
  ];
  return gaps.filter(({ items }) => items.length > 0);
}

function mostFirst(counts: Readonly<Record<string, number>>): string[] {
  return Object.keys(counts).sort((a, b) => (counts[b] ?? 0) - (counts[a] ?? 0));
}

/** Draws the themes against the faults. A search of a file has no themes, so it gets the pairs of faults. */
export function grid({ themes, faults }: JoinedSearch, { judged, failed }: History): Content {
  const sort = Object.keys(themes).length > 0 ? "theme" : "fault";
  const [rows, columns] = [Object.keys(sort === "theme" ? themes : faults), Object.keys(faults)];
  const most = largest(Object.values(judged), 1);
  const cell = (row: string, fault?: string) => {
    if (sort === "fault" && row === fault) return html`<td></td>`;
    const key = cellOf(sort, row, fault);
    const [all, bad] = [judged[key] ?? 0, failed[key] ?? 0];
    const title = `${fault ? `${row} with ${fault}` : row}: ${all === 0 ? "never tried" : `${bad} of ${counted(all, "trial")} failed`}`;
    const depth = Math.round(10 + 35 * (bad > 0 ? bad / all : Math.sqrt(all / most)));
    return all === 0
      ? html`<td class="never" title="${title}"></td>`
      : html`<td class="${bad > 0 ? "failed" : "passed"}" style="--depth:${depth}%" title="${title}">${bad > 0 && `${bad}/`}${all}</td>`;
  };
  const head = ["all", ...columns].map((name) => html`<th scope="col">${name}</th>`);
  const body = rows.map(
    (row) => html`<tr><th scope="row">${row}</th>${cell(row)}${columns.map((fault) => cell(row, fault))}</tr>\n`,
  );
  return (
    rows.length > 0 &&
    html`<p class="dim">Each cell counts the judged trials that had both. A red one reads failed/all, and an empty one was never tried.</p>
<div class="grid" tabindex="0"><table><thead><tr><td></td>${head}</tr></thead><tbody>${body}</tbody></table></div>`
  );
}
