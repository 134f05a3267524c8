import { rmSync } from "node:fs";
import { basename, relative, resolve } from "node:path";
import type { WrittenDocument } from "../plan/written.ts";
import { bugOf, type Failure, identityOf, leadsOf, withFormerName } from "../search/failure.ts";
import { inParallel, type Trial } from "../search/trial.ts";
import { FailureFile, freePath } from "./failure-file.ts";
import type { FindingsOptions, SavedRun } from "./saved-scenarios.ts";
import { type Shrunk, shrinkInto } from "./shrinking.ts";

/** The runs that show one bug. The other fields describe the first of them. */
export interface Group {
  readonly file: FailureFile;
  readonly document: WrittenDocument;
  readonly naturalConflict: number;
  readonly build: string;
  readonly folder: string | null;
  /** The number of the trial; null for a scenario that an earlier search saved. */
  readonly trial: number | null;
  readonly seconds: number;
  /** True if the search wrote the file, so that it may replace it with a smaller one. */
  readonly mayShrink: boolean;
  /** False if a saved scenario already stood for the bug. */
  readonly isNew: boolean;
  runs: number;
  shrunk?: Shrunk;
}

/** A trial, or a saved scenario. `isOwn` is true if that file stands for the bug. */
type Origin = { readonly number: number } | { readonly path: string; readonly isOwn: boolean };

/** The bugs that a search has found, each with its scenario file and its page. */
export class Findings {
  readonly groups = new Map<string, Group>();
  /** The bugs whose saved scenarios are marked to fail, each with the name of its file. They are no findings. */
  readonly known = new Map<string, string>();
  readonly #foundBefore = new Set<string>();
  readonly #options: FindingsOptions;

  constructor(options: FindingsOptions) {
    this.#options = options;
  }

  get unshrunk(): readonly Group[] {
    return [...this.groups.values()].filter(({ mayShrink, shrunk }) => mayShrink && !shrunk);
  }

  /** Returns one failure for each bug of a trial that isn't known. */
  leadsOf({ failures }: Trial): readonly Failure[] {
    return leadsOf(failures).filter((failure) => this.markOf(failure) === undefined);
  }

  /** Returns the name of the marked file that makes a failure known. */
  markOf(failure: Failure): string | undefined {
    return withFormerName(failure).flatMap((one) => this.known.get(bugOf(one)) ?? [])[0];
  }

  /** Returns true if a trial shows a bug that has no group yet. */
  isNew(trial: Trial): boolean {
    return this.leadsOf(trial).some((failure) => !this.groups.has(bugOf(failure)));
  }

  /** Returns true if a trial is the first one of a bug. Trials that run side by side can end in any order. */
  wants(trial: Trial, number: number): boolean {
    const isEarlier = (failure: Failure) => (this.groups.get(bugOf(failure))?.trial ?? 0) > number;
    return this.leadsOf(trial).some(isEarlier) || this.isNew(trial);
  }

  add(trial: Trial, number: number): void {
    for (const failure of this.leadsOf(trial)) this.#add(failure, trial, { number });
  }

  /** A file can show more bugs than its own. Such a bug gets a new file, unless its own file shows it too. */
  addSaved(runs: readonly SavedRun[]): void {
    for (const { path, bugs, known } of runs) {
      for (const bug of bugs) this.#foundBefore.add(bug);
      for (const bug of known) this.known.set(bug, basename(path).replace(/(\.scenario)?\.\w+$/, ""));
    }
    for (const isOwn of [true, false]) {
      for (const { path, trial, bugs } of runs) {
        const failures = this.leadsOf(trial).filter((failure) => bugs.includes(bugOf(failure)) === isOwn);
        for (const failure of failures) this.#add(failure, trial, { path, isOwn });
      }
    }
  }

  #add(failure: Failure, { run }: Trial, origin: Origin): void {
    if (!run) return;
    const group = this.groups.get(bugOf(failure));
    if (group) group.runs++;
    else this.#open(failure, run, origin);
    if (group && "number" in origin && origin.number < (group.trial ?? 0))
      this.#replace(group, failure, run, origin.number);
  }

  /** Lets an earlier trial stand for its bug, so that a seed gives the same findings with any number of workers. */
  #replace(old: Group, failure: Failure, run: NonNullable<Trial["run"]>, trial: number): void {
    const { session, setting, saved, memory } = this.#options;
    const bug = bugOf(failure);
    const file = new FailureFile(old.file.path, failure, setting, session);
    const group = { ...old, ...run, folder: run.folder && session.shown(run.folder), file, trial };
    this.groups.set(bug, group);
    file.write(run.document);
    file.writePage(group);
    memory?.addFinding(relative(saved, file.path), bug, false);
    if (old.folder !== null && ![...this.groups.values()].some(({ folder }) => folder === old.folder))
      rmSync(resolve(session.folder, old.folder), { recursive: true, force: true });
  }

  #open(failure: Failure, run: NonNullable<Trial["run"]>, origin: Origin): void {
    const { session, setting, saved, memory } = this.#options;
    const bug = bugOf(failure);
    const trial = "number" in origin ? origin.number : null;
    const earlier = "path" in origin && origin.isOwn ? origin.path : undefined;
    const path = earlier ?? freePath(saved, identityOf(failure));
    const file = new FailureFile(path, failure, setting, session);
    const folder = run.folder && session.shown(run.folder);
    const name = relative(saved, path);
    const isNew = !withFormerName(failure).some((one) => this.#foundBefore.has(bugOf(one)));
    const mayShrink = earlier === undefined || memory?.awaitsShrinking(name) === true;
    const group = { ...run, folder, file, trial, seconds: session.seconds, runs: 1, mayShrink, isNew };
    this.groups.set(bug, group);
    if (earlier === undefined) {
      file.write(run.document);
      file.writePage(group);
      memory?.addFinding(name, bug, false);
    }
    const who = "path" in origin ? `${session.shown(origin.path)} ${origin.isOwn ? "still" : "now"}` : `trial ${trial}`;
    session.note(`${who} fails ${identityOf(failure)}${bug === identityOf(failure) ? "" : `: ${bug}`}`);
  }

  /**
   * Shrinks the new findings. Real runs mostly wait, so several findings shrink side by side.
   * @param budget the time for each, or the time for all together
   */
  async shrink(budget: { readonly eachMs: number } | { readonly allMs: number }, isSimulated: boolean): Promise<void> {
    const { session, jobs, memory } = this.#options;
    const waiting = [...this.unshrunk];
    const lanes = isSimulated ? 1 : Math.max(1, Math.min(jobs, waiting.length));
    const begun = session.seconds;
    await inParallel(lanes, async () => {
      for (let group = waiting.shift(); group && !session.interrupted.aborted; group = waiting.shift()) {
        const rounds = Math.ceil((waiting.length + 1) / lanes);
        const budgetMs =
          "eachMs" in budget ? budget.eachMs : (budget.allMs - 1_000 * (session.seconds - begun)) / rounds;
        if (budgetMs <= 0) continue;
        const { file } = group;
        const remember = (isShrunk: boolean, alias?: string) =>
          memory?.addFinding(basename(file.shown), bugOf(file.failure), isShrunk, alias);
        const means = { ...this.#options, budgetMs, jobs: Math.max(1, Math.floor(jobs / lanes)) };
        group.shrunk = await shrinkInto(file, group.document, means, () => remember(false));
        file.writePage(group);
        remember(group.shrunk.end === "smallest" || group.shrunk.end === "lost", group.shrunk.shownBy?.trace?.bug);
      }
    });
  }
}
