import type { ResolvedPlan } from "../../plan/resolve.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { RefusedPlan } from "../../plan/written.ts";
import { checked, type Planner } from "../generate/planner.ts";
import type { Failure } from "../triage/failure.ts";
import { isOfStart } from "../triage/start-failure.ts";
import { inParallel, isDecided, leastRate, runsToRuleOut, shows, type Trial } from "../trial.ts";
import type { Candidate, Cut } from "./candidate.ts";
import { BOLD_CUTS, CUTS } from "./cuts.ts";
import { type Accept, guesses } from "./guesses.ts";
import { repeated } from "./repeated.ts";

/** Of `runs` decided runs, `failed` showed the failure. */
export interface Rate {
  readonly failed: number;
  readonly runs: number;
}

export interface ShrinkOptions {
  readonly failure: Failure;
  readonly planner: Planner;
  /** True if a seed repeats a run exactly. */
  readonly isExact: boolean;
  readonly jobs: number;
  /** Ends the shrinking. The smallest scenario so far stays. */
  readonly signal: AbortSignal;
  run(document: WrittenDocument, signal: AbortSignal): Promise<Trial>;
  onSmaller(document: WrittenDocument): void;
  /** The same scenario has shown the failure in one run and not in another. */
  onLuck?(): void;
}

/** A measurement ends when it has seen the failure this often, or after this many runs. */
const ENOUGH_FAILURES = 4;
const MOST_MEASURED = 20;
/** A simulation tries each cut with so many seeds that it misses the failure in only 2 % of the cases. */
const SEEDS_CONFIDENCE = 0.98;
/** A lower rate would take too many seeds. */
const LEAST_RATE = 0.1;
/** A longer scenario would be hard to read, and slow to measure. */
const MOST_REPEATS = 5;
/** The repeats aim at this rate. */
const REPEATED_RATE = 0.95;
/** An idle network can also fail before and after its drive, and makes about this many blocks then. */
const BLOCKS_AROUND_DRIVE = 15;

/** Most cuts have fewer candidates than there are workers. Together they keep all busy. */
const ALL_CUTS: Cut = (...now) =>
  CUTS.flatMap((cut, i) => [...cut(...now)].map(([change, document]): Candidate => [`${i} ${change}`, document]));

/** Measures how often runs show a failure. @param isEnough ends the measurement sooner */
export async function measureRate(
  run: () => Promise<Trial>,
  { failure, isExact, jobs, signal }: Pick<ShrinkOptions, "failure" | "isExact" | "jobs" | "signal">,
  isEnough: (rate: Rate) => boolean = () => false,
): Promise<Rate> {
  const rate = { failed: 0, runs: 0 };
  let left = isExact ? 1 : MOST_MEASURED;
  while (!signal.aborted && rate.failed < ENOUGH_FAILURES && left > 0 && !isEnough(rate)) {
    // More runs than the rate so far calls for would only keep candidates waiting.
    const needed = Math.ceil(((ENOUGH_FAILURES - rate.failed) * (rate.runs + 1)) / (rate.failed + 1));
    await inParallel(Math.min(jobs, needed, left), async () => {
      left--;
      const trial = await run();
      rate.runs += Number(isDecided(trial));
      rate.failed += Number(shows(trial, failure));
    });
  }
  return rate;
}

/** Returns a careful estimate of a failure's probability: a few failures in a row don't prove that it always happens. */
export function probabilityOf({ failed, runs }: Rate): number {
  return failed / (runs + 1);
}

/** Makes a scenario smaller for as long as it fails in the same way. */
export class Shrinker {
  readonly #options: ShrinkOptions;
  readonly #original: ResolvedPlan;
  /** The digests of the plans that were accepted or ruled out. */
  readonly #tried = new Set<string>();
  /** Says for each plan's digest whether its last decided run showed the failure. */
  readonly #outcomes = new Map<string, boolean>();
  #best: WrittenDocument;
  /** The changes that have kept the failure in some run beside the last accepted one. */
  #promising = new Set<string>();

  /** @throws RefusedPlan */
  constructor(document: WrittenDocument, options: ShrinkOptions) {
    this.#options = options;
    this.#best = document;
    this.#original = options.planner.resolve(document);
    this.#tried.add(this.#original.digest);
  }

  /**
   * Measures how often the unchanged scenario fails. A simulation that doesn't gets other seeds. In real time, a guess
   * that fails makes this needless, and the rate is that of the one run which found the failure.
   */
  async reproduce(): Promise<Rate> {
    const { signal, isExact, failure } = this.#options;
    const guessed = isExact ? [] : guesses(this.#best, failure, this.#accept);
    if (await this.#tryOnce(() => this.#takeFirst(guessed, new Set(), 1))) return { failed: 1, runs: 1 };
    const rate = await measureRate(() => this.#run(this.#best, signal), this.#options);
    if (rate.failed > 0 || !isExact || this.#original.plan.snapshot) return rate;
    const isFound = await this.#takeFirst(this.#reseeded(["", this.#best], MOST_MEASURED), new Set(), 1);
    return isFound ? { failed: 1, runs: 1 } : rate;
  }

  /** Applies all cuts in rounds, until a round changes nothing. @param rate the result of `reproduce` */
  async shrink(rate: Rate): Promise<void> {
    const { isExact } = this.#options;
    const repeats = isExact ? 1 : runsToRuleOut(probabilityOf(rate));
    if (!isExact) await this.#tryOnce(() => this.#exhaust(ALL_CUTS, 1));
    for (let before: WrittenDocument | undefined; before !== this.#best; ) {
      before = this.#best;
      for (const cut of CUTS) await this.#exhaust(cut, repeats);
      if (isExact && before === this.#best && !this.#original.plan.snapshot) await this.#cutWithOtherSeeds();
    }
  }

  /** Returns the smallest scenario with its faults and its drive repeated, so that it fails more often. Null if it can't run. */
  likelier(rate: Rate): WrittenDocument | null {
    const times = Math.min(MOST_REPEATS, runsToRuleOut(rate.failed / rate.runs, REPEATED_RATE));
    const { plan, forecast } = this.#options.planner.resolve(this.#best);
    const leastMs = this.#best.workloads.length === 0 ? BLOCKS_AROUND_DRIVE * forecast.blockIntervalMs : 0;
    const durationMs = Math.max(plan.durationMs, 1_000 * Math.ceil(leastMs / 1_000));
    const document = repeated(this.#best, { ...plan, durationMs }, times);
    return document && this.#accept(document) && document;
  }

  async #run(document: WrittenDocument, signal: AbortSignal): Promise<Trial> {
    const { run, planner, failure, onLuck } = this.#options;
    const trial = await run(document, signal);
    if (!isDecided(trial)) return trial;
    const { digest } = planner.resolve(document);
    const isShown = shows(trial, failure);
    if (this.#outcomes.get(digest) === !isShown) onLuck?.();
    this.#outcomes.set(digest, isShown);
    return trial;
  }

  /** One pass doesn't rule a candidate out, so those of this work get their full number of runs later. */
  async #tryOnce<T>(work: () => Promise<T>): Promise<T> {
    const result = await work();
    this.#tried.clear();
    this.#tried.add(this.#original.digest).add(this.#options.planner.resolve(this.#best).digest);
    return result;
  }

  /** A seed may fail only by luck, which any change undoes. Then a smaller scenario still fails, but with other seeds. */
  async #cutWithOtherSeeds(): Promise<void> {
    const { run, signal } = this.#options;
    const others = this.#reseeded(["", this.#best], MOST_MEASURED).map(([, document]) => document);
    const next = () => run(others.pop() ?? this.#best, signal);
    // Several runs at a time would make the rate, and so the result, depend on which ends first.
    const rate = await measureRate(next, { ...this.#options, isExact: false, jobs: 1 });
    const seeds = runsToRuleOut(Math.max(LEAST_RATE, leastRate(rate)), SEEDS_CONFIDENCE);
    for (const cut of BOLD_CUTS) {
      await this.#exhaust((...now) => [...cut(...now)].flatMap((one) => this.#reseeded(one, seeds)), 1);
    }
  }

  #reseeded([change, document]: Candidate, seeds: number): readonly Candidate[] {
    const { seed } = this.#original.plan;
    return Array.from({ length: seeds }, (_, i) => [`${change} ${i}`, { ...document, seed: `${seed}-${i + 1}` }]);
  }

  async #exhaust(cut: Cut, repeats: number): Promise<void> {
    const { planner, failure } = this.#options;
    const rejected = new Set<string>();
    this.#promising.clear();
    for (let isSmaller = true; isSmaller; ) {
      const single = cut(this.#best, planner.resolve(this.#best), failure);
      isSmaller = await this.#takeFirst(chained(this.#together(cut), single), rejected, repeats);
    }
  }

  /** Makes all promising changes at once. Otherwise each would cost two more runs, one after the other. */
  #together(cut: Cut): Candidate[] {
    const { planner, failure } = this.#options;
    const changes = [...this.#promising];
    this.#promising = new Set();
    const document = changes.reduce((now, wanted) => {
      const [, next] = [...cut(now, planner.resolve(now), failure)].find(([change]) => change === wanted) ?? [];
      return next && this.#accept(next) ? next : now;
    }, this.#best);
    return changes.length > 1 ? [[JSON.stringify(changes), document]] : [];
  }

  /**
   * Accepts the first candidate that fails in the same way. Later ones run ahead on free workers, but their results
   * count only in order, so the outcome doesn't depend on the number of workers.
   */
  async #takeFirst(candidates: Iterable<Candidate>, rejected: Set<string>, repeats: number): Promise<boolean> {
    const { jobs, onSmaller } = this.#options;
    const over = new AbortController();
    const signal = AbortSignal.any([this.#options.signal, over.signal]);
    const waiting = this.#worthTrying(candidates, rejected);
    const start = () => {
      const next = signal.aborted ? undefined : waiting.next().value;
      return next ? [{ ...next, fails: this.#fails([next.change, next.document], repeats, signal) }] : [];
    };
    const running = Array.from({ length: jobs }, start).flat();
    for (const { change, document, digest, fails } of running) {
      this.#tried.add(digest);
      if (await fails) {
        over.abort();
        await Promise.all(running.map((one) => one.fails));
        this.#promising.delete(change);
        this.#best = document;
        onSmaller(document);
        return true;
      }
      rejected.add(change);
      this.#promising.delete(change);
      running.push(...start());
    }
    return false;
  }

  readonly #accept: Accept = (document) => {
    const { planner, failure } = this.#options;
    const fits = ({ plan }: ResolvedPlan) => plan.fitted?.length ?? 0;
    const resolved = checked(() => planner.resolve(document), this.#original);
    // Fitting would undo the change.
    if (resolved instanceof RefusedPlan || fits(resolved) > fits(this.#original)) return null;
    const { expectations, workloads } = resolved.plan;
    const isChecked = [...expectations, ...workloads].some(({ name }) => name === failure.expectation);
    return isChecked || isOfStart(failure) ? resolved : null;
  };

  *#worthTrying(candidates: Iterable<Candidate>, rejected: ReadonlySet<string>) {
    const listed = new Set<string>();
    for (const [change, document] of candidates) {
      const digest = rejected.has(change) ? undefined : this.#accept(document)?.digest;
      if (digest === undefined || this.#tried.has(digest) || listed.has(digest)) continue;
      listed.add(digest);
      yield { change, document, digest };
    }
  }

  /** In real time a candidate must fail twice. One lucky run could lead to a scenario that hardly ever fails. */
  async #fails([change, document]: Candidate, repeats: number, signal: AbortSignal): Promise<boolean> {
    const { failure, isExact, run } = this.#options;
    if (isExact) return shows(await run(document, signal), failure);
    const failsOnce = async () => {
      for (let [decided, all] = [0, 0]; decided < repeats && all < 2 * repeats && !signal.aborted; all++) {
        const trial = await this.#run(document, signal);
        if (shows(trial, failure)) return true;
        decided += Number(isDecided(trial));
      }
      return false;
    };
    if (!(await failsOnce())) return false;
    this.#promising.add(change);
    if (await failsOnce()) return true;
    const digestOf = (one: WrittenDocument) => this.#options.planner.resolve(one).digest;
    const { digest } = this.#original;
    // If the original has failed only once too, it needn't stay when there is no time for a second run.
    const isAsGood = digestOf(this.#best) === digest && !this.#outcomes.has(digest);
    return isAsGood && this.#options.signal.aborted && this.#outcomes.get(digestOf(document)) === true;
  }
}

function* chained<T>(first: Iterable<T>, second: Iterable<T>): Generator<T> {
  yield* first;
  yield* second;
}
