/** The entries in the file of the run table, one per line. */
import * as v from "valibot";
import { VERDICTS_WORST_FIRST } from "../../model/verdict.ts";
import { DocumentSchema } from "../store/stored-file.ts";
import { LEAD_STATES, LeadSchema } from "../triage/lead.ts";

/** The purposes that a run can have. `queue.ts` defines their priority. */
export const PURPOSES = [
  "start",
  "saved",
  "confirm",
  "rate",
  "trial",
  "shrink",
  "difference",
  "lead",
  "seeds",
  "real time",
] as const;
export type Purpose = (typeof PURPOSES)[number];

/** The builds in a run: the one under test, the old one of a comparison, or both. */
const SIDES = ["new", "old", "mixed"] as const;
export type Side = (typeof SIDES)[number];

const names = v.array(v.string());

const RowSchema = v.object({
  type: v.literal("run"),
  search: v.string(),
  subject: v.string(),
  purpose: v.picklist(PURPOSES),
  /** The number of this trial, or of the trial that this run investigates. */
  trial: v.optional(v.number()),
  side: v.picklist(SIDES),
  /** These four fields determine a run's result. The first three are digests. */
  scenario: v.string(),
  program: v.string(),
  settings: v.string(),
  clock: v.picklist(["real", "fast"]),
  /** The time from the start of the search to the run's end, and the run's own length. */
  atSeconds: v.number(),
  seconds: v.number(),
  verdict: v.picklist(VERDICTS_WORST_FIRST),
  themes: names,
  /** The kinds of fault that took effect. */
  faults: names,
  /** The bugs that the run showed, without their symptoms. */
  bugs: names,
  /** The run's failures, known bugs and anomalies, under names that are the same for every build. */
  seen: names,
  /** The coverage signals that no earlier trial of this program had reached. Only a trial that passed has them. */
  signals: v.optional(names),
});
export type Row = v.InferOutput<typeof RowSchema>;

export const LeadFileSchema = v.pipe(v.string(), v.regex(/^[\w-]+\.ts$/));

/** The state of an anomaly's investigation. A later entry for the same anomaly replaces it. */
const LeadEntrySchema = v.object({
  type: v.literal("lead"),
  subject: v.string(),
  lead: LeadSchema,
  /** The trial that showed the anomaly: its number, scenario, file and run folder. */
  trial: v.number(),
  scenario: v.string(),
  file: LeadFileSchema,
  folder: v.nullable(v.string()),
  /** True if that trial also had a delay or an undecided check. */
  hasHarm: v.boolean(),
  state: v.picklist(LEAD_STATES),
  why: v.string(),
  /** The bug that the anomaly was traced to. */
  bug: v.optional(v.string()),
  /** The part of the scenario that explains the anomaly. */
  needs: v.optional(v.picklist(["faults", "wrong input"])),
});
export type LeadEntry = v.InferOutput<typeof LeadEntrySchema>;

export const EntrySchema = v.variant("type", [
  RowSchema,
  LeadEntrySchema,
  v.object({ type: v.literal("scenario"), id: v.string(), document: DocumentSchema }),
]);
export type Entry = v.InferOutput<typeof EntrySchema>;
