import { must } from "../../core/errors.ts";
import type { ResolvedPlan } from "../../plan/resolve.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import type { Planner } from "../generate/planner.ts";
import type { Failure } from "../triage/failure.ts";
import { leastRate, type Rate, runsToRuleOut, type StoppingRule, type Tally } from "../trial.ts";
import type { Candidate, Cut } from "./candidate.ts";
import { BOLD_CUTS, CHEAPEST_FIRST, CUTS, CUTS_OF_PARTS, fewerKinds, kindsIn, ROUGH_CUTS } from "./cuts.ts";
import { type Accept, accepting, guesses } from "./guesses.ts";
import { repeated } from "./repeated.ts";

export interface ShrinkOptions {
  readonly failure: Failure;
  readonly planner: Planner;
  /** True if a seed repeats a run exactly. */
  readonly isExact: boolean;
  readonly jobs: number;
  /** Ends the shrinking. The smallest scenario so far stays. */
  readonly signal: AbortSignal;
  /** Tells how often a scenario shows the failure. Its earlier runs count too. */
  measure(document: WrittenDocument, until: StoppingRule, signal: AbortSignal): Promise<Tally>;
  onSmaller(document: WrittenDocument): void;
  /**
   * Called for each candidate whose result counts. Speculative runs are left out, as they depend on the number of
   * workers.
   */
  onTried?(document: WrittenDocument): void;
  /** True to stop after about ten runs, and leave the details as they are. */
  readonly isRough?: boolean;
}

/** A measurement ends when it has seen the failure this often, or after this many runs. */
export const ENOUGH_FAILURES = 4;
const MAX_MEASURED = 20;
/**
 * Quick shrinking tries `all` candidates in total. At least `cuts` of them come after the initial guesses, even if the
 * guesses have used up the total.
 */
const ROUGH_CANDIDATES = { all: 8, cuts: 4 };
/** A simulation tries each shrinking step with enough seeds to miss the failure in only 2 % of cases. */
const SEEDS_CONFIDENCE = 0.98;
/** The number of seeds to try assumes at least this failure rate, because a lower rate would take too many seeds. */
const MIN_RATE = 0.1;
/** A scenario's faults and traffic are repeated at most this often. More would be hard to read, and slow to measure. */
const MAX_REPEATS = 5;
/** The failure rate that repeating the drive aims for. */
const REPEATED_RATE = 0.95;
/** A run makes about this many blocks before and after its stage `drive`. An idle network can fail during those too. */
const BLOCKS_AROUND_DRIVE = 15;

/**
 * Combines shrinking steps into one list to keep all workers busy, because most have fewer candidates than there are
 * workers.
 */
function inOneList(cuts: readonly Cut[]): Cut {
  return function* (...now) {
    yield* fewerKinds(...now);
    for (const [i, cut] of cuts.entries())
      for (const [change, document] of cut(...now)) yield [`${i} ${change}`, document];
  };
}
/**
 * A search for one candidate looks through at most this many, because generating all candidates for a long list of
 * actions would take minutes.
 */
const MAX_LOOKED_THROUGH = 200;

/** A candidate is accepted after this many failures, unless it first passes `passes` times in a row. */
interface Proof {
  readonly failures: 1 | 2;
  readonly passes: number;
}
const ONE_RUN: Proof = { failures: 1, passes: 1 };
/**
 * Requires two failures in a row. Accepting a candidate after one lucky run could yield a scenario that hardly ever
 * fails.
 */
const TWO_IN_A_ROW: Proof = { failures: 2, passes: 1 };
const ANOTHER_FAILURE: Proof = { failures: 2, passes: 2 };

/** A shrinking step that was accepted after a single failing run. If it has to be undone, it isn't tried again. */
interface Step {
  readonly from: WrittenDocument;
  readonly rejected: Set<string>;
}

/**
 * Returns a stopping rule that asks for enough runs to measure a failure rate. A seed repeats a simulation exactly, so
 * one run is enough there.
 */
export function forRate(isExact: boolean): StoppingRule {
  return ({ failed, runs, tries }) => {
    // Ask only for the runs that the rate so far suggests are needed, because more would keep other work waiting.
    const needed = Math.ceil(((ENOUGH_FAILURES - failed) * (runs + 1)) / (failed + 1));
    return Math.min(needed, (isExact ? 1 : MAX_MEASURED) - tries);
  };
}

export function rateOf({ failed, runs }: Rate): Rate {
  return { failed, runs };
}

function alwaysFails({ failed, runs }: Rate): boolean {
  return failed > 0 && failed === runs;
}

/** Returns a careful estimate of a failure's probability: a few failures in a row don't prove that it always happens. */
function probabilityOf({ failed, runs }: Rate): number {
  return failed / (runs + 1);
}

/** Makes a scenario smaller for as long as it fails in the same way. */
export class Shrinker {
  readonly #options: ShrinkOptions;
  readonly #original: ResolvedPlan;
  readonly #accept: Accept;
  /** The digests of the plans that were accepted or ruled out. */
  readonly #tried = new Set<string>();
  #best: WrittenDocument;
  /** True while the scenario is the original, and has failed only in the run that found the failure. */
  #isUnproven = true;
  /**
   * The candidate changes that also kept the failure in some run, but weren't accepted because another one came first.
   */
  #promising = new Set<string>();
  /** True if the scenario has failed in each of its repeats before shrinking began. */
  #isSteady = false;
  readonly #steps: Step[] = [];
  /** The changes of which no run could be judged. Nothing has ruled them out. */
  readonly #undecided = new Set<string>();
  readonly #candidates = { tried: 0, most: Infinity };

  /** @throws RefusedPlan */
  constructor(document: WrittenDocument, options: ShrinkOptions) {
    this.#options = options;
    this.#best = document;
    this.#original = options.planner.resolve(document);
    this.#accept = accepting(this.#original, options.failure, options.planner);
    this.#tried.add(this.#original.digest);
  }

  /**
   * Measures how often the unchanged scenario fails. If a simulation doesn't fail, other seeds are tried. In real time,
   * small guessed scenarios run first. If one of them fails, nothing is measured, and the result is one failure in one
   * run.
   */
  async reproduce(): Promise<Rate> {
    const { signal, isExact, isRough, failure, measure } = this.#options;
    const guessed = isExact ? [] : guesses(this.#best, failure, this.#accept);
    this.#isSteady = await this.#tryOnce(() => this.#takeFirst(guessed, new Set(), TWO_IN_A_ROW));
    this.#undecided.clear();
    if (this.#isSteady) return { failed: 1, runs: 1 };
    // In quick shrinking, stop at the first repeat that fails, because the original scenario is the most costly to run.
    const again: StoppingRule = isRough
      ? ({ failed, tries }) => Number(failed === 0 && tries < ENOUGH_FAILURES)
      : forRate(isExact);
    const until: StoppingRule = (tally) => (tally.tries > tally.failed ? again(tally) : 1 - tally.tries);
    const rate = rateOf(await measure(this.#best, until, signal));
    this.#isUnproven = rate.runs === 0;
    this.#isSteady = alwaysFails(rate);
    if (rate.failed > 0 || !isExact || this.#original.plan.snapshot) return rate;
    const isFound = await this.#takeFirst(this.#reseeded(["", this.#best], MAX_MEASURED), new Set(), ONE_RUN);
    return isFound ? { failed: 1, runs: 1 } : rate;
  }

  /**
   * Shrinks the scenario until no step keeps the failure. Outside the simulation, each change first gets only one run,
   * which is enough for most bugs, because they show in every run.
   * @param measureBest measures the smallest scenario so far with fresh runs, until one passes
   */
  async shrink(measureBest?: () => Promise<Rate>): Promise<"smallest" | "small" | "undecided" | "unfinished"> {
    const { isExact, isRough, signal } = this.#options;
    const end = () => (this.#undecided.size > 0 ? "undecided" : "smallest");
    if (isRough) return await this.#cutRoughly();
    for (let rejected: Set<string> | undefined = new Set(); rejected && !isExact; ) {
      const known = rejected;
      await this.#tryOnce(() =>
        this.#exhaust(inOneList(CHEAPEST_FIRST), this.#isSteady ? ONE_RUN : TWO_IN_A_ROW, known),
      );
      const rate = signal.aborted ? undefined : await measureBest?.();
      if (rate && alwaysFails(rate) && rate.failed >= ENOUGH_FAILURES) return end();
      rejected = await this.#undoLuckySteps();
    }
    await this.#cutInRounds(!isExact && this.#isSteady ? CUTS_OF_PARTS : CUTS);
    return signal.aborted ? "unfinished" : end();
  }

  async #cutRoughly(): Promise<"small" | "undecided" | "unfinished"> {
    const candidates = this.#candidates;
    candidates.most = Math.max(ROUGH_CANDIDATES.all, candidates.tried + ROUGH_CANDIDATES.cuts);
    await this.#exhaust(inOneList(ROUGH_CUTS), ONE_RUN);
    if (this.#options.signal.aborted) return "unfinished";
    return 2 * this.#undecided.size > candidates.tried ? "undecided" : "small";
  }

  /**
   * Undoes shrinking steps until the scenario fails a second time. If it undoes any, returns the changes that are ruled
   * out.
   */
  async #undoLuckySteps(): Promise<Set<string> | undefined> {
    const { signal, onSmaller } = this.#options;
    let undone: Step | undefined;
    while (
      this.#steps.length > 0 &&
      !(await this.#fails(["", this.#best], ANOTHER_FAILURE, signal)) &&
      !signal.aborted
    ) {
      undone = must(this.#steps.pop(), "the last step");
      this.#best = undone.from;
      onSmaller(undone.from);
    }
    if (!signal.aborted && !undone) this.#steps.length = 0;
    return undone?.rejected;
  }

  /** The smallest scenario that has failed twice. Undefined if that is the current smallest scenario. */
  get proven(): WrittenDocument | undefined {
    return this.#steps[0]?.from;
  }

  /** Applies the shrinking steps in rounds, until a round changes nothing. */
  async #cutInRounds(cuts: readonly Cut[]): Promise<void> {
    const { isExact, measure, signal } = this.#options;
    for (let before: WrittenDocument | undefined; before !== this.#best; ) {
      before = this.#best;
      this.#undecided.clear();
      // Measure the failure rate first. Most candidates no longer fail, and the higher the rate, the fewer passing runs
      // are needed to rule one out.
      const passes = isExact ? 1 : runsToRuleOut(probabilityOf(await measure(before, forRate(false), signal)));
      for (const cut of cuts) await this.#exhaust(cut, { failures: 2, passes });
      if (isExact && before === this.#best && !this.#original.plan.snapshot) await this.#cutWithOtherSeeds();
    }
  }

  /** Returns the smallest scenario with its faults and its drive repeated, so that it fails more often. Null if it can't run. */
  likelier(rate: Rate): WrittenDocument | null {
    const times = Math.min(MAX_REPEATS, runsToRuleOut(rate.failed / rate.runs, REPEATED_RATE));
    const { plan, forecast } = this.#options.planner.resolve(this.#best);
    const leastMs = this.#best.workloads.length === 0 ? BLOCKS_AROUND_DRIVE * forecast.blockIntervalMs : 0;
    const durationMs = Math.max(plan.durationMs, 1_000 * Math.ceil(leastMs / 1_000));
    const document = repeated(this.#best, { ...plan, durationMs }, times);
    return document && this.#accept(document) && document;
  }

  /** Runs `work`, then forgets the candidates that it tried, because one passing run doesn't rule a candidate out. */
  async #tryOnce<T>(work: () => Promise<T>): Promise<T> {
    const result = await work();
    this.#tried.clear();
    this.#tried.add(this.#original.digest).add(this.#options.planner.resolve(this.#best).digest);
    return result;
  }

  /**
   * Tries the shrinking steps with other seeds, because any change can make one seed pass while other seeds still fail.
   */
  async #cutWithOtherSeeds(): Promise<void> {
    const { measure, signal } = this.#options;
    const rate = { failed: 0, runs: 0 };
    // Several runs at a time would make the rate, and so the result, depend on which ends first.
    for (const [, document] of this.#reseeded(["", this.#best], MAX_MEASURED).toReversed()) {
      if (rate.failed === ENOUGH_FAILURES) break;
      const { failed, runs } = await measure(document, forRate(true), signal);
      rate.failed += failed;
      rate.runs += runs;
    }
    const seeds = runsToRuleOut(Math.max(MIN_RATE, leastRate(rate)), SEEDS_CONFIDENCE);
    for (const cut of BOLD_CUTS) {
      await this.#exhaust((...now) => [...cut(...now)].flatMap((one) => this.#reseeded(one, seeds)), ONE_RUN);
    }
  }

  #reseeded([change, document]: Candidate, seeds: number): readonly Candidate[] {
    const { seed } = this.#original.plan;
    return Array.from({ length: seeds }, (_, i) => [`${change} ${i}`, { ...document, seed: `${seed}-${i + 1}` }]);
  }

  async #exhaust(cut: Cut, proof: Proof, rejected = new Set<string>()): Promise<void> {
    const { planner, failure } = this.#options;
    this.#promising.clear();
    for (let isSmaller = true; isSmaller; ) {
      const single = cut(this.#best, planner.resolve(this.#best), failure);
      isSmaller = await this.#takeFirst(chained(this.#together(cut), single), rejected, proof);
    }
  }

  /**
   * Combines all changes that kept the failure into one candidate. Trying them in turn would cost two more runs each.
   */
  #together(cut: Cut): Candidate[] {
    const { planner, failure } = this.#options;
    const changes = [...this.#promising];
    this.#promising = new Set();
    const document = changes.reduce((now, wanted) => {
      const next = withChange(cut(now, planner.resolve(now), failure), wanted);
      return next && this.#accept(next) ? next : now;
    }, this.#best);
    return changes.length > 1 ? [[JSON.stringify(changes), document]] : [];
  }

  /**
   * Accepts the first candidate that fails in the same way. Later ones run ahead on free workers, but their results
   * count only in order, so the outcome doesn't depend on the number of workers.
   */
  async #takeFirst(candidates: Iterable<Candidate>, rejected: Set<string>, proof: Proof): Promise<boolean> {
    const { isExact, jobs, onSmaller, onTried } = this.#options;
    const over = new AbortController();
    const signal = AbortSignal.any([this.#options.signal, over.signal]);
    const waiting = this.#worthTrying(candidates, rejected);
    const start = () => {
      const { tried, most } = this.#candidates;
      const next = signal.aborted || tried >= most ? undefined : waiting.next().value;
      if (next) this.#candidates.tried++;
      return next ? [{ ...next, fails: this.#fails([next.change, next.document], proof, signal) }] : [];
    };
    const running = Array.from({ length: jobs }, start).flat();
    for (let next = running.shift(); next; next = running.shift()) {
      const { change, document, digest } = next;
      this.#tried.add(digest);
      const fails = await next.fails;
      onTried?.(document);
      if (fails) {
        const isSingle = !isExact && proof.failures === 1;
        // If each candidate gets only one run, let the running ones finish: they soon show which other changes keep the
        // failure.
        if (!isSingle) over.abort();
        const from = this.#best;
        this.#best = document;
        this.#isUnproven = false;
        onSmaller(document);
        for (const one of running) if (!(await one.fails) && isSingle) rejected.add(one.change);
        if (isSingle) this.#steps.push({ from, rejected: new Set([...rejected, change]) });
        this.#promising.delete(change);
        return true;
      }
      rejected.add(change);
      this.#promising.delete(change);
      running.push(...start());
    }
    return false;
  }

  *#worthTrying(candidates: Iterable<Candidate>, rejected: ReadonlySet<string>) {
    const listed = new Set<string>();
    const had = kindsIn(this.#best);
    // Skip a candidate that drops a workload or a kind of fault that an earlier run has shown to be necessary.
    const lacksNeeded = (kinds: readonly string[]) =>
      kinds.every((kind) => had.includes(kind)) &&
      had.some((kind) => rejected.has(kind) && !this.#undecided.has(kind) && !kinds.includes(kind));
    for (const [change, document] of candidates) {
      const isRuledOut = rejected.has(change) || (!this.#options.isExact && lacksNeeded(kindsIn(document)));
      const digest = isRuledOut ? undefined : this.#accept(document)?.digest;
      if (digest === undefined || this.#tried.has(digest) || listed.has(digest)) continue;
      listed.add(digest);
      yield { change, document, digest };
    }
  }

  async #fails([change, document]: Candidate, { failures, passes }: Proof, signal: AbortSignal): Promise<boolean> {
    const { isExact, measure } = this.#options;
    if (isExact) return (await measure(document, forRate(true), signal)).failed > 0;
    const first = await measure(document, failsOnceMore({ failed: 0, runs: 0, tries: 0 }, passes), signal);
    if (first.runs === 0 && !signal.aborted) this.#undecided.add(change);
    if (first.failed !== 1) return first.failed > 1;
    this.#promising.add(change);
    if (failures === 1) return true;
    const second = await measure(document, failsOnceMore(first, passes), signal);
    // If the original has also failed only once, accept the candidate when there is no time for a second run.
    return second.failed > 1 || (this.#isUnproven && this.#options.signal.aborted && second.runs === first.runs);
  }
}

/**
 * Returns a stopping rule that asks for one run at a time, until a run fails or `passes` runs have passed. It allows
 * `passes` extra runs to replace undecided ones.
 */
function failsOnceMore(before: Tally, passes: number): StoppingRule {
  return ({ failed, runs, tries }) =>
    Number(failed <= before.failed && runs - before.runs < passes && tries - before.tries < 2 * passes);
}

function* chained<T>(first: Iterable<T>, second: Iterable<T>): Generator<T> {
  yield* first;
  yield* second;
}

function withChange(candidates: Iterable<Candidate>, wanted: string): WrittenDocument | undefined {
  let left = MAX_LOOKED_THROUGH;
  for (const [change, document] of candidates) {
    if (change === wanted) return document;
    if (--left === 0) break;
  }
  return undefined;
}
