/** Writes the list of all findings and anomalies (leads) of a folder. */

import { shortIds } from "../../expectations/diagnosis/words.ts";
import { wholeWords } from "../../model/evidence/text.ts";
import { HARMS, type Harm, isPrivate, WORST_FIRST } from "./harm.ts";
import type { LeadResult } from "./lead.ts";
import { code, link, prose, sealed } from "./markdown.ts";

const STATES = ["new", "known", "marked", "undecided", "gone"] as const;

export interface IndexEntry {
  readonly state: (typeof STATES)[number];
  readonly title: string;
  /** Absent if an earlier version saved the finding, and no run has shown it since. */
  readonly harm: Harm | undefined;
  /** The path of the finding's page, or else of its scenario, relative to the index. */
  readonly path: string;
}

/** An anomaly, with the path of its scenario relative to the index of findings. */
type LeadEntry = LeadResult & { readonly path: string };

const STATE_WORDS = { new: "**new**", known: "known", marked: "known, marked", undecided: "undecided", gone: "gone" };

export function findingIndex(entries: readonly IndexEntry[], leads: readonly LeadEntry[] = []): string {
  const isGone = ({ state }: IndexEntry) => Number(state === "gone");
  const badness = ({ harm = "rule" }: IndexEntry) => WORST_FIRST.indexOf(harm);
  const age = ({ state }: IndexEntry) => STATES.indexOf(state);
  const rows = entries
    .toSorted(
      (a, b) => isGone(a) - isGone(b) || badness(a) - badness(b) || age(a) - age(b) || (a.path < b.path ? -1 : 1),
    )
    .map(({ state, title, harm, path }) => {
      const words = harm ? `${HARMS[harm]}${isPrivate(harm) ? " (**private**)" : ""}` : "";
      return `| ${STATE_WORDS[state]} | ${words} | ${link(title, path)} |`;
    });
  const findings = [
    `The worst come first. A finding is *new* if the last search was the first to see it, *known* if it has shown again, and *gone* if the last search didn't see it, not even with its saved scenario. It is *undecided* if its scenario had no verdict. A *marked* finding has ${code(".fail")} in its scenario.`,
    ["| State | Harm | Finding |", "|---|---|---|", ...rows].join("\n"),
  ];
  return sealed(["# Findings", ...(rows.length > 0 ? findings : ["No check has failed."]), ...leadParts(leads)]);
}

function leadParts(leads: readonly LeadEntry[]): readonly string[] {
  if (leads.length === 0) return [];
  const rows = leads.map(({ state, id, title = id, text, why, trials, path, folder }) => {
    const logs = folder === null ? "" : prose(folder);
    const cells = [state === "open" ? "**open**" : state, link(title, path), prose(why), trials];
    return `| ${[...cells, prose(wholeWords(shortIds(text), 300)), logs].join(" | ")} |`;
  });
  return [
    "## Leads",
    "A lead is suspicious behaviour that fails no check. Each lead links to the scenario that first showed it.",
    ["| State | Lead | Why | Trials | First seen | Logs |", "|---|---|---|--:|---|---|", ...rows].join("\n"),
  ];
}
