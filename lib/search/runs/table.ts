/**
 * The table of all runs of the searches that share a folder. Open investigations, the corpus of trials and what old
 * builds have shown are all derived from it.
 */
import { randomUUID } from "node:crypto";
import { digestOf } from "../../core/canonical-json.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { BUILD } from "../../host/runtime/build-stamp.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { bugOf } from "../triage/identity.ts";
import { nameOf, recallable } from "../triage/observations.ts";
import { mainFailures } from "../triage/symptoms.ts";
import type { Trial } from "../trial.ts";
import type { Job } from "../workers/protocol.ts";
import type { Entry, LeadEntry, Purpose, Row, Side } from "./entries.ts";
import type { TableFile } from "./table-file.ts";

/** A scenario whose runs add up to one measurement. */
export interface Scenario {
  /** A digest. Scenarios with the same one share their runs. */
  readonly id: string;
  /** @param round counts the runs on this side, from 1 */
  jobFor(side: Side, round: number): Job;
  /** The number of the trial that the scenario comes from. Absent if no finding may be saved from its runs. */
  readonly trial?: number | undefined;
  /** Set if its runs take a fraction of the usual time. */
  readonly isShort?: true;
  /** Gives the failures of a saved file the names that the search uses for them. */
  readonly renamed?: (trial: Trial) => Trial;
}

export function idOf(content: unknown): string {
  return digestOf(content).slice(-20);
}

/** A run that has ended. */
export interface EndedRun {
  readonly purpose: Purpose;
  readonly scenario: Scenario;
  readonly side: Side;
  readonly job: Job;
  readonly trial: Trial;
  /** The time from the start of the search to the run's end, and the run's own length. */
  readonly atSeconds: number;
  readonly seconds: number;
}

/** The properties that all runs of one search share. */
export interface Search {
  /** The node kind and the backend, or the name of the scenario that the search varies. */
  readonly subject: string;
  /** The digest of the variables and settings. */
  readonly settings: string;
}

export class Table {
  readonly search: Search & { readonly id: string };
  /** The rows of this search, in the order in which their runs ended. */
  readonly rows: Row[] = [];
  /** Says which program has changed since its first run. No run counts from then on. */
  replaced: string | undefined;
  readonly #file: TableFile | undefined;
  readonly #earlier: readonly Entry[];
  readonly #documents = new Map<string, WrittenDocument>();
  /** The scenarios that this search has stored because they showed an anomaly. */
  readonly #written = new Set<string>();
  /**
   * The full results of the measured runs. Trials are left out: they are too many, and would bias a measurement because
   * they were chosen for what they showed.
   */
  readonly #results = new Map<string, Trial[]>();
  readonly #digests = new Map<string, string>();
  /** The coverage signals of all rows, by program. */
  readonly #reached = new Map<string, Set<string>>();

  /**
   * @param file absent if no later search needs the table
   * @param migrated the entries from the files of earlier versions
   */
  constructor(search: Search = { subject: "", settings: "" }, file?: TableFile, migrated: readonly Entry[] = []) {
    this.search = { ...search, id: randomUUID().slice(0, 8) };
    this.#file = file;
    this.#earlier = [...migrated, ...(file?.entries ?? [])];
    for (const entry of this.#earlier) if (entry.type === "scenario") this.#documents.set(entry.id, entry.document);
    for (const { program, signals = [] } of this.earlierRows) {
      for (const signal of signals) getOrMake(this.#reached, program, () => new Set<string>()).add(signal);
    }
  }

  /** The rows of earlier searches with the same subject, variables and settings. Other rows don't apply. */
  get earlierRows(): readonly Row[] {
    const { subject, settings } = this.search;
    return this.#earlier
      .filter((entry) => entry.type === "run")
      .filter((row) => row.subject === subject && row.settings === settings);
  }

  /** The last state in which earlier searches have left the investigation of each anomaly. */
  get earlierLeads(): readonly LeadEntry[] {
    const all = this.#earlier.filter((entry) => entry.type === "lead");
    const own = all.filter(({ subject }) => subject === this.search.subject);
    return [...new Map(own.map((entry) => [entry.lead.id, entry])).values()];
  }

  /** Returns the results of a scenario's measured runs in this search. */
  resultsOf({ id }: Pick<Scenario, "id">, side: Side): readonly Trial[] {
    return this.#results.get(`${side} ${id}`) ?? [];
  }

  /** Returns a stored scenario. One from an earlier search has placeholders for its secrets. */
  documentOf(id: string): WrittenDocument | undefined {
    return this.#documents.get(id);
  }

  /** Adds a run, and returns its row. Returns null if a program has been replaced. */
  add(ended: EndedRun): Row | null {
    const { purpose, scenario, side, trial } = ended;
    for (const { name, digest } of trial.run?.programs ?? []) {
      if (getOrMake(this.#digests, name, () => digest) !== digest)
        this.replaced ??= `${name} was replaced during the search`;
    }
    if (this.replaced) return null;
    const row = this.#rowOf(ended);
    this.rows.push(row);
    if (purpose !== "trial") getOrMake(this.#results, `${side} ${scenario.id}`, (): Trial[] => []).push(trial);
    // Store a scenario that reached new coverage, unless it starts from a snapshot, which is deleted when the search
    // ends.
    const kept = row.signals && trial.run && !trial.run.document.snapshot ? trial.run.document : undefined;
    this.#file?.append([...(kept ? [{ type: "scenario", id: row.scenario, document: kept } as const] : []), row]);
    return row;
  }

  /** Stores the state of an anomaly's investigation, with the scenario that showed it. */
  addLead(entry: Omit<LeadEntry, "type" | "subject" | "scenario">, document: WrittenDocument): void {
    const id = idOf(document);
    const scenario = this.#written.has(id) ? [] : [{ type: "scenario", id, document } as const];
    this.#written.add(id);
    this.#file?.append([...scenario, { type: "lead", subject: this.search.subject, scenario: id, ...entry }]);
  }

  #rowOf({ purpose, scenario, side, job, trial, atSeconds, seconds }: EndedRun): Row {
    const { id: search, subject, settings } = this.search;
    const { verdict, run, failures } = trial;
    // Include the build of nomos-run in the digest, because another version may name the same bug differently.
    const patches = job.programs?.map(({ embeddedPatch = {} }) => embeddedPatch) ?? [];
    const program = idOf([
      BUILD,
      run?.programs?.map(({ digest }) => digest) ?? [],
      patches,
      ...(run?.proofs ? [run.proofs] : []),
    ]);
    const reached = getOrMake(this.#reached, program, () => new Set<string>());
    const isKept = purpose === "trial" && verdict === "passed";
    const signals = isKept ? (trial.signals ?? []).filter((signal) => !reached.has(signal)) : [];
    for (const signal of signals) reached.add(signal);
    return {
      type: "run",
      search,
      subject,
      purpose,
      trial: scenario.trial,
      side,
      scenario: scenario.id,
      program,
      settings,
      clock: run?.clock ?? "real",
      atSeconds,
      seconds,
      verdict,
      themes: [...(run?.coverage.themes ?? [])],
      faults: [...new Set(run?.coverage.faults)],
      bugs: [...new Set(mainFailures(failures).map(bugOf))],
      seen: [...new Set(recallable(trial).map(nameOf))],
      ...(signals.length > 0 && { signals }),
    };
  }
}
