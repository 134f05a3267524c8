/**
 * Reads the files that earlier versions kept in place of the table. They are never changed. `old-builds.json` isn't
 * read, because it doesn't say under which variables a build ran.
 */
import { join } from "node:path";
import * as v from "valibot";
import type { WrittenDocument } from "../../plan/written.ts";
import { isEqual } from "../generate/document.ts";
import { DocumentSchema, isForeign, StoredFile } from "../store/stored-file.ts";
import { LeadSchema } from "../triage/lead.ts";
import { type Entry, LeadFileSchema } from "./entries.ts";
import { idOf, type Search } from "./table.ts";

export const EARLIER_FILES = { leads: "leads.json", corpus: "corpus.json" } as const;

const names = v.array(v.string());
const leadsOfSubject = v.pipe(
  v.object({
    leads: v.array(
      v.object({ lead: LeadSchema, hasHarm: v.boolean(), bug: v.optional(v.string()), scenario: LeadFileSchema }),
    ),
    scenarios: v.record(
      LeadFileSchema,
      v.object({ document: DocumentSchema, trial: v.number(), folder: v.nullable(v.string()) }),
    ),
  }),
  v.check(({ leads, scenarios }) => leads.every((one) => one.scenario in scenarios)),
);
const keptTrial = v.object({
  document: DocumentSchema,
  themes: names,
  signals: names,
  settings: v.optional(v.string()),
});

/**
 * Returns the entries for one search.
 * @param base the scenario that the search varies
 * @throws CodedError NR-HOST-WRITE if a file is damaged
 */
export function migratedEntries(folder: string, search: Search, base: WrittenDocument): Entry[] {
  return [...leadsIn(folder, search), ...keptTrialsIn(folder, search, base)];
}

function read<Content>(path: string, format: string, subject: string, content: v.GenericSchema<unknown, Content>) {
  if (isForeign(path)) return undefined;
  const schema = v.object({ "nomos-run": v.literal(format), subjects: v.record(v.string(), content) });
  const empty = () => ({ "nomos-run": format, subjects: {} as Record<string, Content> });
  const { subjects } = new StoredFile(path, {
    schema,
    empty,
    loss: "the results of earlier searches are unknown",
  }).read();
  return subjects[subject];
}

/**
 * Reads the anomalies (leads) that an earlier version stored. Those that aren't tied to a finding are investigated
 * again.
 */
function leadsIn(folder: string, { subject }: Search): Entry[] {
  const stored = read(join(folder, EARLIER_FILES.leads), "leads 1", subject, leadsOfSubject);
  return (stored?.leads ?? []).flatMap(({ scenario: file, ...kept }): Entry[] => {
    const first = stored?.scenarios[file];
    if (!first) return [];
    const { document, ...origin } = first;
    const id = idOf(document);
    const conclusion = kept.bug
      ? ({ state: "finding", why: `it belongs to the finding ${kept.bug}` } as const)
      : ({ state: "open", why: "an earlier search has left it" } as const);
    return [
      { type: "scenario", id, document },
      { type: "lead", subject, scenario: id, file, ...kept, ...origin, ...conclusion },
    ];
  });
}

function keptTrialsIn(folder: string, { subject, settings }: Search, base: WrittenDocument): Entry[] {
  const schema = v.object({ trials: v.array(keptTrial) });
  const { trials = [] } = read(join(folder, EARLIER_FILES.corpus), "corpus 1", subject, schema) ?? {};
  // If a stored trial has no digest of its settings, use it only if its document seems to have the same settings as
  // this search.
  const looksAlike = ({ nodeEnv = {}, consensus, chain }: WrittenDocument) =>
    isEqual(nodeEnv, base.nodeEnv ?? {}) && (chain?.epoch !== undefined || isEqual(consensus, base.consensus));
  return trials
    .filter((trial) => (trial.settings === undefined ? looksAlike(trial.document) : trial.settings === settings))
    .flatMap(({ document, themes, signals }): Entry[] => {
      const id = idOf(document);
      const unknown = { search: "", program: "", clock: "real", atSeconds: 0, seconds: 0 } as const;
      const result = { verdict: "passed" as const, themes, faults: [], bugs: [], seen: [], signals };
      return [
        { type: "scenario", id, document },
        { type: "run", subject, purpose: "trial", side: "new", scenario: id, settings, ...unknown, ...result },
      ];
    });
}
