import { existsSync } from "node:fs";
import { join } from "node:path";
import { counted } from "../../evidence/text.ts";
import { folderContent } from "../../loader/folder.ts";
import type { Verdict } from "../../model/verdict.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { CoverageTotals, count } from "../../search/coverage.ts";
import { identityOf } from "../../search/failure.ts";
import { SEARCH_FALSE_ALARM } from "../../search/false-alarms.ts";
import { families } from "../../search/families.ts";
import type { Space } from "../../search/space.ts";
import { inParallel, type Trial } from "../../search/trial.ts";
import type { Shard } from "../running/shard.ts";
import { FailureFile, freePath } from "./failure-file.ts";
import { asError, type Means, type Shrunk, shrinkInto } from "./shrinking.ts";

/** The runs that failed with one identity. The other fields describe the first of them. */
export interface Group {
  readonly file: FailureFile;
  readonly document: WrittenDocument;
  readonly naturalConflict: number;
  readonly folder: string | null;
  /** The number of the trial; null for a scenario that an earlier search saved. */
  readonly trial: number | null;
  readonly seconds: number;
  runs: number;
  shrunk?: Shrunk;
}

export interface ExploreOptions extends Means {
  readonly space: Space;
  readonly seed: string;
  /** The number of trials of all shards together. */
  readonly trials: number;
  readonly shard: Shard;
  readonly untilFailure: boolean;
  /** The folder of the saved scenarios. */
  readonly saved: string;
  /** The folder that stores runs. */
  readonly out: string;
}

/** After this many errors in a row, the machine or the nodes can't run any plan. */
const MOST_ERRORS = 3;

/** A search for failures, and its results so far. */
export class Exploration {
  readonly options: ExploreOptions;
  readonly verdicts = new Map<Verdict, number>();
  readonly coverage = new CoverageTotals();
  readonly groups = new Map<string, Group>();
  /** The verdict of each saved scenario, by its path. */
  readonly saved = new Map<string, Verdict>();
  firstError: { readonly why: string; readonly command?: string } | null = null;
  /** True if further trials would make a false alarm too likely. */
  isOutOfChance = false;
  #errorsInARow = 0;
  readonly #enough = new AbortController();
  readonly #signal: AbortSignal;

  constructor(options: ExploreOptions) {
    this.options = options;
    this.#signal = AbortSignal.any([options.session.within(options.budgetMs), this.#enough.signal]);
  }

  get trials(): number {
    return [...this.verdicts.values()].reduce((sum, trials) => sum + trials, 0);
  }

  /** True if the other shards make all trials. */
  get isSpare(): boolean {
    return this.#families().next().done === true;
  }

  #families(): Generator<readonly number[]> {
    const { trials, space, shard } = this.options;
    return families(trials, space.isSimulated, shard);
  }

  /** Runs the scenarios that earlier searches saved. The budget doesn't cut this short, or a known failure could go unseen. */
  async runSaved(): Promise<void> {
    const { session, saved, jobs } = this.options;
    const files = existsSync(saved) ? folderContent(saved).files.map((file) => join(saved, file)) : [];
    const waiting = files.values();
    session.status = () => `${this.saved.size} of ${counted(files.length, "saved scenario")} run`;
    await inParallel(jobs, async () => {
      for (const path of waiting) {
        const file = session.shown(path);
        const trial = await session.workers
          .run({ type: "file", file, round: 1 }, session.interrupts.first, () => true)
          .catch(asError);
        this.saved.set(file, trial.verdict);
        if (trial.verdict === "error") this.firstError ??= { why: `${file}: ${trial.why}` };
        this.#group(trial, { path });
      }
    });
  }

  /** @throws RefusedPlan if no plan can be drawn */
  async search(): Promise<void> {
    const { session, space, seed, jobs } = this.options;
    const isNew = ({ failures: [first] }: Trial) => first !== undefined && !this.groups.has(identityOf(first));
    const waiting = this.#families();
    session.status = () => `exploring: ${counted(this.trials, "trial")}, ${this.verdicts.get("failed") ?? 0} failed`;
    await inParallel(jobs, async () => {
      for (const family of waiting) {
        for (const number of family) {
          if (this.#signal.aborted) return;
          const seeds = { family: `${seed}-${family[0]}`, trial: `${seed}-${number}` };
          const trial = await session.workers.run({ type: "draw", space, seeds }, this.#signal, isNew);
          if (trial.verdict !== "interrupted") this.#count(trial, number);
        }
      }
    });
  }

  async shrink(budgetMs: number): Promise<void> {
    for (const group of this.groups.values()) {
      if (group.trial === null || budgetMs === 0 || this.options.session.interrupts.first.aborted) continue;
      group.shrunk = await shrinkInto(group.file, group.document, { ...this.options, budgetMs });
    }
  }

  #count(trial: Trial, number: number): void {
    const { jobs, shard } = this.options;
    count(this.verdicts, trial.verdict);
    this.#errorsInARow = trial.verdict === "error" ? this.#errorsInARow + 1 : 0;
    if (trial.verdict === "error") this.firstError ??= this.#saveError(trial, number);
    if (trial.run) this.coverage.add(trial.run.coverage);
    this.#group(trial, { number });
    const ahead = jobs * (trial.run?.coverage.falseAlarm ?? 0);
    this.isOutOfChance ||= this.coverage.falseAlarm + ahead > SEARCH_FALSE_ALARM / shard.count;
    if (this.isOutOfChance || this.#errorsInARow === MOST_ERRORS) this.#enough.abort();
  }

  /** An error says nothing about the nodes, so its scenario doesn't join the saved ones. */
  #saveError({ why: summary, run }: Trial, number: number): Exploration["firstError"] {
    const { out, setting, session } = this.options;
    const why = `trial ${number}: ${summary}`;
    if (!run) return { why };
    const failure = { expectation: "with an error", finding: "", summary };
    const file = new FailureFile(freePath(out, `trial-${number}`), failure, setting, session);
    file.write(run.document);
    return { why, command: file.command };
  }

  #group({ failures: [failure], run }: Trial, origin: { path: string } | { number: number }): void {
    if (!failure || !run) return;
    const { session, setting, saved, untilFailure } = this.options;
    const identity = identityOf(failure);
    const known = this.groups.get(identity);
    if (known) {
      known.runs++;
      return;
    }
    const trial = "number" in origin ? origin.number : null;
    const file = new FailureFile("path" in origin ? origin.path : freePath(saved, identity), failure, setting, session);
    if (trial !== null) file.write(run.document);
    const folder = run.folder && session.shown(run.folder);
    this.groups.set(identity, { ...run, folder, file, trial, seconds: session.seconds, runs: 1 });
    session.note(`${trial === null ? `${file.shown} still` : `trial ${trial}`} fails ${identity}`);
    if (untilFailure) this.#enough.abort();
  }
}
