import { rmSync } from "node:fs";
import { basename, relative, resolve } from "node:path";
import type { WrittenDocument } from "../../plan/written.ts";
import { bugOf, type Failure, identityOf, leadsOf } from "../../search/failure.ts";
import { inParallel, type Trial } from "../../search/trial.ts";
import { FailureFile, freePath } from "./failure-file.ts";
import type { Memory } from "./memory.ts";
import { type Means, type Shrunk, shrinkInto } from "./shrinking.ts";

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
  runs: number;
  shrunk?: Shrunk;
}

interface FindingsOptions extends Omit<Means, "budgetMs"> {
  /** The folder of the saved scenarios. */
  readonly saved: string;
  readonly memory?: Memory | undefined;
}

/** The bugs that a search has found, each with its scenario file and its page. */
export class Findings {
  readonly groups = new Map<string, Group>();
  readonly #options: FindingsOptions;

  constructor(options: FindingsOptions) {
    this.#options = options;
  }

  get unshrunk(): readonly Group[] {
    return [...this.groups.values()].filter(({ mayShrink, shrunk }) => mayShrink && !shrunk);
  }

  /** Returns true if a trial shows a bug that has no group yet. */
  isNew({ failures }: Pick<Trial, "failures">): boolean {
    return leadsOf(failures).some((failure) => !this.groups.has(bugOf(failure)));
  }

  /** Returns true if a trial is the first one of a bug. Trials that run side by side can end in any order. */
  wants({ failures }: Trial, number: number): boolean {
    return (
      leadsOf(failures).some((failure) => (this.groups.get(bugOf(failure))?.trial ?? 0) > number) ||
      this.isNew({ failures })
    );
  }

  add({ failures, run }: Trial, origin: { path: string } | { number: number }): void {
    if (!run) return;
    for (const failure of leadsOf(failures)) {
      const known = this.groups.get(bugOf(failure));
      if (known) known.runs++;
      else this.#open(failure, run, origin);
      if (known && "number" in origin && origin.number < (known.trial ?? 0))
        this.#replace(known, failure, run, origin.number);
    }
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
      rmSync(resolve(session.world.folder, old.folder), { recursive: true, force: true });
  }

  #open(failure: Failure, run: NonNullable<Trial["run"]>, origin: Parameters<Findings["add"]>[1]): void {
    const { session, setting, saved, memory } = this.#options;
    const bug = bugOf(failure);
    const trial = "number" in origin ? origin.number : null;
    // A file that was saved for one bug may now show another, which needs a file of its own.
    const fileFor = (path: string) =>
      (memory?.bugIn(relative(saved, path)) ?? bug) === bug ? path : memory?.savedFor(bug);
    // The saved files have all run before the first trial. None of them showed a trial's new bug, whatever its name.
    const earlier = "path" in origin ? fileFor(origin.path) : undefined;
    const path = earlier ?? freePath(saved, identityOf(failure));
    const file = new FailureFile(path, failure, setting, session);
    const folder = run.folder && session.shown(run.folder);
    const name = relative(saved, path);
    const isWaiting = memory?.awaitsShrinking(name) === true && memory.bugIn(name) === bug;
    const mayShrink = earlier === undefined || isWaiting;
    const group = { ...run, folder, file, trial, seconds: session.seconds, runs: 1, mayShrink };
    this.groups.set(bug, group);
    if (earlier === undefined) {
      file.write(run.document);
      file.writePage(group);
      memory?.addFinding(name, bug, false);
    }
    const who = trial === null ? `${session.shown("path" in origin ? origin.path : path)} still` : `trial ${trial}`;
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
      for (let group = waiting.shift(); group && !session.interrupts.first.aborted; group = waiting.shift()) {
        const rounds = Math.ceil((waiting.length + 1) / lanes);
        const budgetMs =
          "eachMs" in budget ? budget.eachMs : (budget.allMs - 1_000 * (session.seconds - begun)) / rounds;
        if (budgetMs <= 0) continue;
        const { file } = group;
        const remember = (isShrunk: boolean) => memory?.addFinding(basename(file.shown), bugOf(file.failure), isShrunk);
        const means = { ...this.#options, budgetMs, jobs: Math.max(1, Math.floor(jobs / lanes)) };
        group.shrunk = await shrinkInto(file, group.document, means, () => remember(false));
        file.writePage(group);
        remember(group.shrunk.end === "smallest" || group.shrunk.end === "lost");
      }
    });
  }
}
