import { existsSync } from "node:fs";
import { join } from "node:path";
import { counted } from "../../evidence/text.ts";
import { folderContent } from "../../loader/folder.ts";
import type { Verdict } from "../../model/verdict.ts";
import { RefusedPlan } from "../../plan/problem.ts";
import { type Coverage, CoverageTotals, count, reasonOf } from "../../search/coverage.ts";
import { bugOf, leadsOf } from "../../search/failure.ts";
import { SEARCH_FALSE_ALARM } from "../../search/false-alarms.ts";
import { families } from "../../search/families.ts";
import { Mixes, NOTHING_COVERED } from "../../search/mixes.ts";
import type { Space } from "../../search/space.ts";
import type { Carried } from "../../search/themes/carried.ts";
import { inParallel, isDecided, type Trial } from "../../search/trial.ts";
import type { Shard } from "../running/shard.ts";
import { FailureFile, freePath } from "./failure-file.ts";
import { Findings } from "./findings.ts";
import type { Memory } from "./memory.ts";
import { asError, type Means } from "./shrinking.ts";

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
  /** How long to shrink each finding. If absent, the findings share the last part of the budget. */
  readonly shrinkMs: number | undefined;
  /** Both are set for a search without a file. */
  readonly carried?: Carried | undefined;
  readonly memory?: Memory | undefined;
}

/** After this many errors in a row, the machine or the nodes can't run any plan. */
const MOST_ERRORS = 3;
/** This share of the budget is kept for shrinking, if there is something to shrink. */
const SHRINKING_SHARE = 0.25;

/** A search for failures, and its results so far. */
export class Exploration {
  readonly options: ExploreOptions;
  readonly verdicts = new Map<Verdict, number>();
  readonly coverage = new CoverageTotals();
  readonly findings: Findings;
  /** The verdict of each saved scenario, by its path. */
  readonly saved = new Map<string, Verdict>();
  firstError: { readonly why: string; readonly command?: string } | null = null;
  /** True if further trials would make a false alarm too likely. */
  isOutOfChance = false;
  #errorsInARow = 0;
  readonly #enough = new AbortController();
  readonly #signal: AbortSignal;
  readonly #mixes: Mixes | undefined;

  constructor(options: ExploreOptions) {
    const { carried, seed, memory, shard } = options;
    this.options = options;
    this.findings = new Findings(options);
    // Shards must agree on the themes of each trial, whatever their machines remember.
    this.#mixes = carried && new Mixes(carried.themes, seed, (shard.count === 1 && memory?.earlier) || NOTHING_COVERED);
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
        this.saved.set(file, withoutKnown(trial).verdict);
        session.log(`${file}${outcomeOf(withoutKnown(trial))}`);
        if (trial.verdict === "error") this.firstError ??= { why: `${file}: ${trial.why}` };
        this.#keep(trial, { path });
      }
    });
  }

  /** @throws RefusedPlan if no plan can be drawn */
  async search(): Promise<void> {
    const { session, space, seed, jobs } = this.options;
    const { findings } = this;
    const waiting = this.#families();
    const running = new Map<number, readonly string[]>();
    const mixOf = (number: number) => this.#mixes?.of(number, this.#adapts ? [...running.values()].flat() : []);
    session.status = () => `exploring: ${counted(this.trials, "trial")}, ${counted(findings.groups.size, "finding")}`;
    await inParallel(jobs, async () => {
      for (const family of waiting) {
        for (const [number, mix] of family.map((one) => [one, mixOf(one)] as const)) {
          if (this.#signal.aborted || this.#isTimeToShrink) return;
          running.set(number, mix ?? []);
          const seeds = { family: `${seed}-${family[0]}`, trial: `${seed}-${number}` };
          const trial = await session.workers
            .run({ type: "draw", space, seeds, mix }, this.#signal, (ended) => findings.wants(ended, number))
            .catch((thrown: unknown) => {
              // One mix that finds no room says nothing about the others.
              if (mix && thrown instanceof RefusedPlan) return undrawn(thrown);
              throw thrown;
            });
          running.delete(number);
          if (trial.verdict !== "interrupted") this.#count(withoutKnown(trial), number);
        }
      }
    });
  }

  /** True if trials guide later ones. Simulated trials are cheap, and a seed must repeat them whichever ends first. */
  get #adapts(): boolean {
    return !this.options.space.isSimulated && this.options.shard.count === 1;
  }

  get #isTimeToShrink(): boolean {
    const { session, budgetMs, shrinkMs } = this.options;
    const isLate = 1_000 * session.seconds >= (1 - SHRINKING_SHARE) * budgetMs;
    return shrinkMs === undefined && isLate && this.findings.unshrunk.length > 0;
  }

  async shrink(): Promise<void> {
    const { session, budgetMs, shrinkMs, space } = this.options;
    const budget = shrinkMs === undefined ? { allMs: budgetMs - 1_000 * session.seconds } : { eachMs: shrinkMs };
    await this.findings.shrink(budget, space.isSimulated);
  }

  #count(trial: Trial, number: number): void {
    const { jobs, shard, session } = this.options;
    count(this.verdicts, trial.verdict);
    session.log(`trial ${number}${outcomeOf(trial)}`);
    this.#errorsInARow = trial.verdict === "error" ? this.#errorsInARow + 1 : 0;
    if (trial.verdict === "error") this.firstError ??= this.#saveError(trial, number);
    if (trial.run) this.#cover(trial, trial.run.coverage);
    else if (trial.verdict === "inconclusive") count(this.coverage.reasons, trial.why);
    this.#keep(trial, { number });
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

  #cover(trial: Trial, coverage: Coverage): void {
    const { memory } = this.options;
    const isRepeat = trial.failures.length > 0 && !this.findings.isNew(trial);
    // A trial that couldn't be judged hasn't tested its themes.
    const themes = isDecided(trial) ? coverage.themes : [];
    const isUnexplained = trial.verdict === "inconclusive" && coverage.reasons.length === 0;
    const reasons = isUnexplained ? [reasonOf({ expectation: "the run", summary: trial.why })] : coverage.reasons;
    this.coverage.add({ ...coverage, themes, reasons: trial.verdict === "inconclusive" ? reasons : [] });
    if (!isDecided(trial) && !isRepeat) return;
    memory?.addTrial(coverage.themes, isRepeat);
    const hasCrashed = trial.failures.some(({ trace }) => trace?.role === "crash");
    if (this.#adapts) this.#mixes?.note(coverage.themes, isRepeat, hasCrashed);
  }

  #keep(trial: Trial, origin: { path: string } | { number: number }): void {
    this.findings.add(trial, origin);
    if (this.options.untilFailure && this.findings.groups.size > 0) this.#enough.abort();
  }
}

/** A run that only a known crash has failed is no finding. It isn't a pass either, because it ended early. */
function withoutKnown(trial: Trial): Trial {
  if (trial.failures.length === 0 || leadsOf(trial.failures).length > 0) return trial;
  return { ...trial, verdict: "inconclusive", why: "a known fault crashed a node" };
}

/** Returns the rest of a trial's line in a log. */
function outcomeOf({ verdict, why, failures, run }: Trial): string {
  const themes = run?.coverage.themes ?? [];
  const detail = verdict === "failed" ? leadsOf(failures).map(bugOf).join("; ") : verdict === "passed" ? "" : why;
  return `${themes.length > 0 ? ` (${themes.join(", ")})` : ""}: ${verdict}${detail && `, ${detail}`}`;
}

function undrawn({ problems }: RefusedPlan): Trial {
  return { verdict: "inconclusive", why: `no plan could be drawn: ${problems.at(-1)?.code}`, failures: [] };
}
