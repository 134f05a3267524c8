/** Tells the reader of a search's page what to do next. */
import { counted, names } from "../../model/evidence/text.ts";
import { type Content, html } from "../../report/page/markup.ts";
import { entriesOf } from "../compare/outcome.ts";
import { neverReached } from "../generate/coverage.ts";
import type { JoinedSearch } from "../store/shard-results.ts";
import { trendOf } from "./charts.ts";
import type { Finding } from "./findings.ts";

/** Returns the steps, the most urgent first. */
export function nextSteps(search: JoinedSearch, findings: readonly Finding[]): Content {
  const { comparison, firstError, leads } = search;
  const entries = comparison && entriesOf(comparison);
  const own = findings.filter(({ state }) => !comparison || state === "new");
  const [worst] = own;
  const hidden = own.filter(({ isPrivate }) => isPrivate).map(({ number }) => String(number));
  const open = comparison ? 0 : leads.filter(({ state }) => state === "open").length;
  const steps = [
    search.absence && step("Run the missing shards.", `${search.absence.why}.`),
    worst && step(`Repeat finding ${worst.number}.`, "", worst.command),
    hidden.length > 0 &&
      step(`Report finding${hidden.length > 1 ? "s" : ""} ${names(hidden)} in private`, "to the node's team."),
    !comparison &&
      hidden.length < own.length &&
      step(
        hidden.length > 0 ? "File the others." : "File each finding.",
        html`Each has a page for the tracker. Then mark its scenario with <code>.fail("its issue")</code>.`,
      ),
    entries?.new[0] && step("Fix what is new.", html`If a change is meant, give its name to <code>--accept</code>.`),
    entries?.undecided[0] && step("Compare for longer.", `${entries.undecided.length} stayed undecided.`),
    firstError && step("Mend the first error:", firstError.why, firstError.command),
    open > 0 && step(`Read ${counted(open, "open lead")}.`, "A lead fails nothing, but it may be a bug."),
    goingOn(search, findings.length > 0),
  ];
  return html`<ol class="next">${steps}</ol>`;
}

function goingOn({ history, themes }: JoinedSearch, hasFindings: boolean): Content {
  const untried = neverReached(Object.entries(themes)).length;
  if (untried > 0) return step("Search for longer.", `${counted(untried, "theme")} had no trial.`);
  const trend = history && trendOf(history);
  // More trials don't help if a finding fails nearly all of them.
  if (!trend || (trend.is === "unknown" && hasFindings)) return null;
  return step(trend.is === "flat" ? "Search another build or other settings." : "Search for longer.", trend.text);
}

function step(what: string, why: Content, command?: string): Content {
  return html`<li><b>${what}</b> ${why}${command && html`<pre>${command}</pre>`}</li>`;
}
