/** Stores the leads of this and earlier searches, each with the scenario and the logs of its first trial. */

import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import * as v from "valibot";
import { digestOf } from "../../core/canonical-json.ts";
import { must } from "../../core/errors.ts";
import { isTaken } from "../../host/files/own-files.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import type { Findings } from "../explore/findings.ts";
import type { FindingsOptions } from "../explore/saved-scenarios.ts";
import { bugOf } from "../triage/failure.ts";
import {
  byUrgency,
  hasWrongInput,
  type Inquiry,
  LEAD_STATES,
  type LeadResult,
  OTHER_LEADS,
  provocationIn,
  REPEATING,
  STEPS,
  showHarm,
  standingOf,
} from "../triage/inquiry.ts";
import { LEAD_KINDS, type Lead } from "../triage/lead.ts";
import { failedToStart } from "../triage/start-failure.ts";
import { hasEndedEarly, type Trial } from "../trial.ts";
import { FailureFile, runCommand } from "./failure-file.ts";
import { DocumentSchema, isForeign, StoredFile } from "./stored-file.ts";

/** The trial in which one or more leads first appeared. */
export interface LeadScenario {
  readonly document: WrittenDocument;
  readonly trial: number;
  /** The duration of the run. */
  readonly seconds: number;
  /** The run folder, as a path for display. */
  readonly folder: string | null;
}

export interface KeptLead extends Inquiry {
  /** The name of its scenario's file. */
  readonly scenario: string;
}

export const LEADS_FILE = "leads.json";
/** The files in this folder don't end in `.scenario.ts`, so no search runs them as saved findings. */
export const LEADS_FOLDER = "leads";

const flag = v.optional(v.literal(true));
const fileName = v.pipe(v.string(), v.regex(/^[\w-]+\.ts$/));
const keptLead = v.object({
  lead: v.object({
    id: v.string(),
    kind: v.picklist(LEAD_KINDS),
    text: v.string(),
    count: v.number(),
    atMs: v.optional(v.number()),
    stem: v.optional(v.string()),
    isDuringFault: flag,
    wasBusy: flag,
  }),
  hasHarm: v.boolean(),
  provocation: v.nullable(v.picklist(["faults", "wrong input", "own code"])),
  repeats: v.array(v.object({ step: v.picklist(STEPS), count: v.nullable(v.number()), hasHarm: v.boolean() })),
  bug: v.optional(v.string()),
  keepsComing: flag,
  scenario: fileName,
});
const scenario = v.object({
  document: DocumentSchema,
  trial: v.number(),
  seconds: v.number(),
  folder: v.nullable(v.string()),
});
const subject = v.pipe(
  v.object({ leads: v.array(keptLead), scenarios: v.record(fileName, scenario) }),
  v.check(({ leads, scenarios }) => leads.every((one) => one.scenario in scenarios)),
);
const schema = v.object({ "nomos-run": v.literal("leads 1"), subjects: v.record(v.string(), subject) });
interface Stored {
  readonly "nomos-run": "leads 1";
  readonly subjects: Record<string, { leads: readonly KeptLead[]; scenarios: Record<string, LeadScenario> }>;
}

/** The limit on open leads, so that ever-changing errors can't fill the disk. Further leads are counted as one. */
const MOST_LEADS = 200;
/** A search reopens a closed lead at most this many times. */
const MOST_REOPENINGS = 3;

/** A placeholder for the heading of a saved trial that has leads but no failure. */
const NO_FAILURE = { expectation: "no check, but has leads", finding: "", summary: "" };

export class Leads {
  readonly #options: FindingsOptions;
  readonly #findings: Findings;
  readonly #file: StoredFile<Stored> | undefined;
  readonly #leads: Map<string, KeptLead>;
  readonly #scenarios: Map<string, LeadScenario>;
  /** How often this search has seen and opened each lead. */
  readonly #own = new Map<string, { trials: number; openings: number }>();

  /**
   * Loads the leads of earlier searches.
   * @throws CodedError NR-HOST-WRITE
   */
  constructor(options: FindingsOptions, findings: Findings) {
    const { saved, memory } = options;
    this.#options = options;
    this.#findings = findings;
    const path = join(saved, LEADS_FILE);
    const empty = (): Stored => ({ "nomos-run": "leads 1", subjects: {} });
    const format = { schema, empty, loss: "the leads of earlier searches are unknown", isCompact: true } as const;
    this.#file = memory && !isForeign(path) ? new StoredFile<Stored>(path, format) : undefined;
    const earlier = this.#file?.read().subjects[memory?.subject ?? ""];
    this.#leads = new Map(earlier?.leads.map((one) => [one.lead.id, one]));
    this.#scenarios = new Map(Object.entries(earlier?.scenarios ?? {}));
  }

  get all(): readonly KeptLead[] {
    return [...this.#leads.values()];
  }

  scenarioOf({ scenario: name }: KeptLead): LeadScenario {
    return must(this.#scenarios.get(name), `the scenario ${name}`);
  }

  /** The leads to report, open ones first. Closed leads of earlier searches are omitted unless they have recurred. */
  get results(): readonly LeadResult[] {
    const { session, setting, saved } = this.#options;
    const results = byUrgency(this.all).flatMap((kept): LeadResult[] => {
      const { id, kind, text } = kept.lead;
      const { state, why } = standingOf(kept);
      const own = this.#own.get(id);
      if (state !== "open" && !own) return [];
      const file = session.shown(join(saved, LEADS_FOLDER, kept.scenario));
      const command = runCommand(file, setting, session);
      const { folder: first } = this.scenarioOf(kept);
      const folder = first !== null && existsSync(resolve(session.folder, first)) ? first : null;
      return [{ id, kind, text, state, why, trials: own?.trials ?? 0, file, command, folder }];
    });
    return session.hide(results.sort((a, b) => LEAD_STATES.indexOf(a.state) - LEAD_STATES.indexOf(b.state)));
  }

  /** Returns true if a trial's scenario and logs would be kept. */
  wants(trial: Trial): boolean {
    return this.#leadsOf(trial).some((lead) => this.#opens(lead, trial));
  }

  /** Removes from a repeat's result the leads that are already known. */
  onlyNew(repeat: Trial): Trial {
    return { ...repeat, leads: repeat.leads?.filter(({ id }) => !this.#leads.has(id)) ?? [] };
  }

  add(trial: Trial, origin: Pick<LeadScenario, "trial" | "seconds">): void {
    const { run, leads = [] } = trial;
    if (!run) return;
    const opened = this.#leadsOf(trial).filter((lead) => this.#opens(lead, trial));
    for (const { id } of this.#leadsOf(trial)) this.#ownOf(id).trials++;
    const persistent = this.#leadsOf(trial).flatMap((lead) => {
      const kept = opened.includes(lead) ? undefined : this.#leads.get(lead.id);
      const isBack = kept && standingOf(kept).state === "explained" && this.#refutes(kept, lead, trial);
      return isBack ? { ...kept, keepsComing: true as const } : [];
    });
    if (persistent.length > 0) this.update(persistent);
    if (opened.length === 0) return;
    const { document } = run;
    const name = this.#keep(
      { ...origin, document, folder: run.folder && this.#options.session.shown(run.folder) },
      trial,
    );
    const facts = { hasHarm: showHarm(leads), provocation: provocationIn(document), bug: this.causeOf(trial) };
    for (const { id } of opened) this.#ownOf(id).openings++;
    this.update(opened.map((lead) => ({ lead, ...facts, repeats: [], scenario: name })));
  }

  /** Stores these leads at once, so that a killed search loses nothing. */
  update(changed: readonly KeptLead[]): void {
    const { memory, session } = this.#options;
    for (const kept of changed) {
      this.#leads.set(kept.lead.id, kept);
      this.#ownOf(kept.lead.id);
    }
    this.#file?.change(({ subjects }) => {
      const key = memory?.subject ?? "";
      const others = subjects[key]?.leads.filter(({ lead }) => !changed.some((one) => one.lead.id === lead.id)) ?? [];
      const leads = [...others, ...changed];
      const all = new Map([...Object.entries(subjects[key]?.scenarios ?? {}), ...this.#scenarios]);
      const used = [...all].filter(([name]) => leads.some((one) => one.scenario === name));
      subjects[key] = session.hide({ leads, scenarios: Object.fromEntries(used) });
    });
    this.#findings.listLeads(this.results);
  }

  #ownOf(id: string) {
    const own = this.#own.get(id) ?? { trials: 0, openings: 0 };
    this.#own.set(id, own);
    return own;
  }

  #leadsOf(trial: Trial): readonly Lead[] {
    // Ignore the leads of a network that didn't start. That is already reported as a finding or an error.
    const { leads = [] } = failedToStart(trial) ? {} : trial;
    const { length: open } = this.all.filter((kept) => standingOf(kept).state === "open");
    const hasRoom = ({ id }: Lead) => this.#leads.has(id) || (open < MOST_LEADS && this.#own.size < 2 * MOST_LEADS);
    const [other] = leads.filter((lead) => !hasRoom(lead));
    return [...leads.filter(hasRoom), ...(other ? [{ ...other, id: OTHER_LEADS, kind: "warning" as const }] : [])];
  }

  /** Returns the bug that may have caused the leads of a trial. A broken rule counts only if it ended the run early. */
  causeOf(trial: Trial): string | undefined {
    const cause = this.#findings
      .mainFailures(trial)
      .find(({ trace }) => hasEndedEarly(trial) || trace?.role !== "proof");
    return cause && bugOf(cause);
  }

  /** Returns true if a lead is new, or if this trial is better evidence for it than the stored one. */
  #opens(lead: Lead, trial: Trial): boolean {
    const kept = this.#leads.get(lead.id);
    if (!kept) return true;
    if (this.causeOf(trial) !== undefined) return false;
    if ((this.#own.get(lead.id)?.openings ?? 0) > MOST_REOPENINGS) return false;
    if (kept.bug !== undefined) return !this.#hasErrorOf(kept.bug, trial);
    if (lead.kind === "error" && lead.count >= REPEATING && kept.lead.count < REPEATING) return true;
    if (lead.kind === "error" && !kept.hasHarm && showHarm(trial.leads ?? [])) return true;
    return standingOf(kept).state === "open" ? this.#lacksEvidence(kept) : this.#refutes(kept, lead, trial);
  }

  /** Returns true if an earlier search left a lead open, and its files are gone or its scenario no longer runs. */
  #lacksEvidence(kept: KeptLead): boolean {
    if (this.#own.get(kept.lead.id)?.openings) return false;
    const { saved, session } = this.#options;
    const { folder } = this.scenarioOf(kept);
    const hasLogs = folder !== null && existsSync(resolve(session.folder, folder));
    return !hasLogs || !isTaken(join(saved, LEADS_FOLDER, kept.scenario)) || kept.repeats.at(-1)?.count === null;
  }

  /** Returns true if a trial shows an explained lead, but lacks what explained it. */
  #refutes({ repeats, provocation }: KeptLead, lead: Lead, trial: Trial): boolean {
    if (!trial.run || this.causeOf(trial) !== undefined) return false;
    if (repeats.at(-1)?.step !== "calm") return true;
    return provocation === "faults" ? !lead.isDuringFault : !hasWrongInput(trial.run.document);
  }

  /** Returns true if a trial logged the error behind this finding. The trial's own checks don't fail on that error. */
  #hasErrorOf(bug: string, { leads = [] }: Trial): boolean {
    const { groups, known } = this.#findings;
    const errors = leads.flatMap(({ id, kind }) => (kind === "error" && this.#leads.get(id)) || []);
    const isOfBug = (one: KeptLead) => one.bug === bug && one.repeats.at(-1)?.step === "strict";
    return (groups.has(bug) || known.has(bug)) && errors.some(isOfBug);
  }

  /** Writes a scenario's file, and returns its name. */
  #keep(kept: LeadScenario, { failures: [failure = NO_FAILURE] }: Trial): string {
    const { saved, setting, session } = this.#options;
    const name = `trial-${kept.trial}-${digestOf(session.hide(kept.document)).slice(-8)}.ts`;
    const path = join(saved, LEADS_FOLDER, name);
    if (!isTaken(path)) new FailureFile(path, failure, setting, session).write(kept.document);
    this.#scenarios.set(name, kept);
    return name;
  }
}
