/** Puts the old build and the new one side by side. */
import { type Content, html, state, table } from "../../report/page/markup.ts";
import { compareMetrics } from "../compare/metrics.ts";
import { entriesOf, type Outcome, type State, symptomsOf } from "../compare/outcome.ts";
import { COLOURS, type LinkTo } from "./findings.ts";

/**
 * For each state of a bug, whether the old build and the new build show it. Other states have their own description.
 */
const SIDES: Readonly<Partial<Record<State, readonly [string, string]>>> = {
  new: ["no", "yes"],
  fixed: ["yes", "no"],
  "in both": ["yes", "yes"],
};

export function changesTable(outcome: Outcome, linkTo: LinkTo): Content {
  const entries = entriesOf(outcome);
  const rows = (Object.keys(COLOURS) as State[]).flatMap((shown) =>
    entries[shown].map((entry) => {
      const { name, title, what, evidence, path, isPrivate } = entry;
      const symptoms = symptomsOf(entry, outcome).map(
        (one) => `also ${[one.name, one.what].filter(Boolean).join(": ")}`,
      );
      const link = linkTo(path);
      const more = [shown === "new" && title, what, evidence, ...symptoms].map(
        (text) => text && html`<div class="dim">${text}</div>`,
      );
      return [
        state(shown, COLOURS[shown]),
        html`<b>${link ? html`<a href="${link}">${name}</a>` : name}</b> ${isPrivate && state("private", "private")}${more}`,
        ...(SIDES[shown] ?? ["", ""]).map(
          (text) => html`<span class="${text === "yes" ? "failed" : "dim"}">${text}</span>`,
        ),
      ];
    }),
  );
  const { together } = outcome;
  return [
    rows.length > 0
      ? table(["", "what", "old build", "new build"], rows)
      : html`<p>No run has told the builds apart.</p>`,
    together.length > 0 && html`<p>${state("work together", "passed")} ${together.join(", ")}</p>`,
  ];
}

export function metricsTable({ pairs }: Outcome): Content {
  const percent = (share: number) => `${Math.round(100 * Math.abs(share))} %`;
  const rows = compareMetrics(pairs).map(({ name, before, after, change, noise, pairs: count, outcome }) => [
    name,
    before,
    after,
    `${change < 0 ? "−" : "+"}${percent(change)}`,
    count > 1 ? `±${percent(noise)}` : "unknown",
    count,
    state(outcome, outcome === "differs" ? COLOURS.differs : "dim"),
  ]);
  return rows.length > 0 && table(["figure", "old build", "new build", "change", "noise", "pairs of runs", ""], rows);
}
