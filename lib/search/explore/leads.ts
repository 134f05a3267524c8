/**
 * Keeps the leads of this and earlier searches, and starts their investigation. A lead is an anomaly that fails no
 * check. Each is kept with the trial that shows it best.
 */
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { getOrMake } from "../../core/get-or-make.ts";
import { isTaken } from "../../host/files/own-files.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import type { LeadEntry } from "../runs/entries.ts";
import type { Queue } from "../runs/queue.ts";
import { idOf } from "../runs/table.ts";
import { FailureFile, proofsOf, runCommand } from "../store/failure-file.ts";
import { belongsTo, type Conclusion } from "../triage/follow-ups.ts";
import { bugOf } from "../triage/identity.ts";
import { isFrequentError, isHarm, LEAD_STATES, type Lead, type LeadResult, showHarm } from "../triage/lead.ts";
import { hasWrongInput } from "../triage/provocation.ts";
import { failedToStart } from "../triage/start-failure.ts";
import type { Trial } from "../trial.ts";
import type { Findings } from "./findings.ts";
import { causeOf, Inquirer } from "./inquirer.ts";
import type { FindingsOptions } from "./saved-scenarios.ts";

/** The files in this folder don't end in `.scenario.ts`, so no search runs them as saved findings. */
export const LEADS_FOLDER = "leads";

/**
 * At most this many anomalies (leads) are tracked, so that ever-changing errors can't fill the disk. Any more count as
 * one.
 */
const MAX_LEADS = 200;
const OTHER_LEADS = "further leads beyond the limit";
/** A search resumes the investigation of the same anomaly (lead) at most this many times. */
const MAX_REOPENINGS = 3;

const WAITING: Conclusion = { state: "open", why: "its scenario hasn't run again yet" };
/** A placeholder for the heading of a saved trial that has leads but no failure. */
const NO_FAILURE = { expectation: "no check, but has leads", finding: "", summary: "" };

interface KeptLead extends Pick<LeadEntry, "lead" | "trial" | "file" | "folder" | "hasHarm"> {
  /** The trial's scenario. If it comes from an earlier search, it has placeholders for its secrets. */
  readonly document: WrittenDocument;
  conclusion: Conclusion;
  /** Absent if an earlier search made the trial. */
  readonly shownBy?: Trial;
  isFollowed?: true;
}

export class Leads {
  readonly #options: FindingsOptions;
  readonly #findings: Findings;
  readonly #queue: Queue;
  readonly #inquirer: Inquirer;
  readonly #leads = new Map<string, KeptLead>();
  /** For each anomaly (lead), how many trials of this search showed it, and how often its investigation was started. */
  readonly #counts = new Map<string, { trials: number; openings: number }>();

  constructor(options: FindingsOptions, findings: Findings, queue: Queue, onFinding?: () => void) {
    this.#options = options;
    this.#findings = findings;
    this.#queue = queue;
    this.#inquirer = new Inquirer(options, findings, queue, (trial) => this.wants(this.#onlyNew(trial)), onFinding);
    for (const { lead, trial, file, folder, hasHarm, scenario, state, why, bug, needs } of queue.table.earlierLeads) {
      const document = queue.table.documentOf(scenario);
      const conclusion = { state, why, bug, needs };
      if (document) this.#leads.set(lead.id, { lead, trial, file, folder, hasHarm, document, conclusion });
    }
    queue.listeners.push(({ purpose, scenario, trial }) => {
      if (purpose === "lead" && scenario.trial !== undefined) this.add(this.#onlyNew(trial), scenario.trial);
    });
  }

  /** The number of repeats that have ended. */
  get repeats(): number {
    return this.#inquirer.runs;
  }

  /**
   * The anomalies to report, unresolved ones first. Resolved ones of earlier searches are omitted unless they recurred.
   */
  get results(): readonly LeadResult[] {
    const { session, setting, saved } = this.#options;
    const results = this.#byUrgency().flatMap((kept): LeadResult[] => {
      const { id, title, kind, text } = kept.lead;
      const { state, why } = kept.conclusion;
      const counts = this.#counts.get(id);
      if (state !== "open" && !counts) return [];
      const file = session.shown(join(saved, LEADS_FOLDER, kept.file));
      const command = runCommand(file, setting, session, { proofs: proofsOf(kept.document, session) });
      const trials = counts?.trials ?? 0;
      return [{ id, title, kind, text, state, why, trials, file, command, folder: this.#folderOf(kept) }];
    });
    return session.hide(results.sort((a, b) => LEAD_STATES.indexOf(a.state) - LEAD_STATES.indexOf(b.state)));
  }

  /** Returns true if a trial's scenario and logs would be kept. */
  wants(trial: Trial): boolean {
    return this.#leadsOf(trial).some((lead) => this.#opens(lead, trial));
  }

  add(trial: Trial, number: number): void {
    const { session } = this.#options;
    const { run } = trial;
    if (!run) return;
    for (const lead of this.#leadsOf(trial)) {
      const counts = this.#countsOf(lead.id);
      const kept = this.#leads.get(lead.id);
      counts.trials++;
      if (this.#opens(lead, trial)) {
        counts.openings++;
        const origin = { trial: number, file: this.#save(trial, run.document, number), document: run.document };
        const folder = run.folder && session.shown(run.folder);
        const opened = { lead, ...origin, folder, shownBy: trial, hasHarm: showHarm(trial.leads), conclusion: WAITING };
        this.#leads.set(lead.id, opened);
        this.#conclude(opened, this.#firstConclusion(lead, trial));
      } else if (kept && this.#refutes(kept, lead, trial)) {
        this.#conclude(kept, { state: "open", why: "its repeats didn't show it, but trials keep showing it" });
      }
    }
  }

  /** Starts to investigate each unresolved anomaly, unless this search already has. The likeliest bugs come first. */
  follow(): void {
    for (const kept of this.#byUrgency()) {
      if (kept.conclusion.state !== "open" || kept.isFollowed || kept.lead.id === OTHER_LEADS) continue;
      kept.isFollowed = true;
      this.#queue.spawn(this.#follow(kept));
    }
  }

  async #follow(kept: KeptLead): Promise<void> {
    const document = this.#options.session.reveal(kept.document);
    if (!document) return;
    // Pass the times of all anomalies in this trial, so that their investigations can share the same extended reruns.
    const times = [...this.#leads.values()].filter(({ file }) => file === kept.file).map(({ lead }) => lead.atMs);
    const isCurrent = () => this.#leads.get(kept.lead.id) === kept;
    const conclusion = await this.#inquirer.inquire({ ...kept, document }, times, isCurrent);
    if (conclusion && isCurrent()) this.#conclude(kept, conclusion);
    // Check again, because a rerun may have shown new anomalies.
    this.follow();
  }

  /** Stores the result of an anomaly's investigation at once, so that a killed search loses nothing. */
  #conclude(kept: KeptLead, conclusion: Conclusion): void {
    const { lead, trial, file, folder, hasHarm, document } = kept;
    kept.conclusion = conclusion;
    this.#countsOf(lead.id);
    this.#queue.table.addLead({ lead, trial, file, folder, hasHarm, ...conclusion }, document);
    this.#findings.listLeads(this.results);
  }

  #firstConclusion({ id }: Lead, trial: Trial): Conclusion {
    const bug = causeOf(trial, this.#findings);
    if (bug !== undefined) return belongsTo(bug);
    return id === OTHER_LEADS
      ? { state: "open", why: "there are too many different leads to follow them all" }
      : WAITING;
  }

  /** Sorts the anomalies: frequent errors, then delays and undecided checks, then the rest by their count. */
  #byUrgency(): KeptLead[] {
    const rankOf = ({ lead, hasHarm }: KeptLead) => (isFrequentError(lead) ? 0 : isHarm(lead) ? 1 : hasHarm ? 2 : 3);
    return [...this.#leads.values()].sort((a, b) => rankOf(a) - rankOf(b) || b.lead.count - a.lead.count);
  }

  #countsOf(id: string) {
    return getOrMake(this.#counts, id, () => ({ trials: 0, openings: 0 }));
  }

  #folderOf({ folder }: KeptLead): string | null {
    return folder !== null && existsSync(resolve(this.#options.session.folder, folder)) ? folder : null;
  }

  #onlyNew(repeat: Trial): Trial {
    return { ...repeat, leads: repeat.leads?.filter(({ id }) => !this.#leads.has(id)) ?? [] };
  }

  #leadsOf(trial: Trial): readonly Lead[] {
    // A network that didn't start is already reported as a finding or an error.
    const { leads = [] } = failedToStart(trial) ? {} : trial;
    const hasRoom = ({ id }: Lead) => this.#leads.has(id) || this.#counts.size < MAX_LEADS;
    const [other] = leads.filter((lead) => !hasRoom(lead));
    return [
      ...leads.filter(hasRoom),
      ...(other ? [{ ...other, id: OTHER_LEADS, title: undefined, kind: "warning" as const }] : []),
    ];
  }

  /** Returns true if an anomaly is new, or if this trial is better evidence for it than the stored trial. */
  #opens(lead: Lead, trial: Trial): boolean {
    const kept = this.#leads.get(lead.id);
    if (!kept) return true;
    const { openings = 0 } = this.#counts.get(lead.id) ?? {};
    if (causeOf(trial, this.#findings) !== undefined || openings > MAX_REOPENINGS) return false;
    const { state, bug } = kept.conclusion;
    if (bug !== undefined) return !this.#showsFinding(bug, trial);
    if (isFrequentError(lead) && !isFrequentError(kept.lead)) return true;
    if (lead.kind === "error" && !kept.hasHarm && showHarm(trial.leads)) return true;
    if (state === "explained") return this.#refutes(kept, lead, trial);
    // Use this trial instead if the files that an earlier search kept as evidence are gone.
    return openings === 0 && (!this.#folderOf(kept) || !isTaken(join(this.#options.saved, LEADS_FOLDER, kept.file)));
  }

  /** Returns true if a trial refutes an anomaly's explanation, by showing the anomaly without the supposed cause. */
  #refutes({ conclusion: { state, needs } }: KeptLead, lead: Lead, trial: Trial): boolean {
    if (state !== "explained" || !trial.run || causeOf(trial, this.#findings) !== undefined) return false;
    return !needs || (needs === "faults" ? !lead.isDuringFault : !hasWrongInput(trial.run.document));
  }

  /** Returns true if a trial shows a finding's bug, or logs the finding's error, which doesn't fail a trial. */
  #showsFinding(bug: string, { leads = [], failures }: Trial): boolean {
    const findings = this.#findings;
    const isItsError = ({ stem }: Lead) => stem !== undefined && bug.includes(stem);
    return (
      (findings.has(bug) || findings.known.has(bug)) && (leads.some(isItsError) || failures.map(bugOf).includes(bug))
    );
  }

  /** Writes a trial's scenario, and returns the name of its file. */
  #save({ failures: [failure = NO_FAILURE] }: Trial, document: WrittenDocument, number: number): string {
    const { saved, setting, session } = this.#options;
    const name = `trial-${number}-${idOf(session.hide(document)).slice(-8)}.ts`;
    const path = join(saved, LEADS_FOLDER, name);
    if (!isTaken(path)) new FailureFile(path, failure, setting, session).write(document);
    return name;
  }
}
