/** The fuzzing corpus: trials that reached new coverage, kept so that later trials can vary them. */
import type { Random } from "../../core/random.ts";
import type { WrittenDocument } from "../../plan/written.ts";

export interface KeptTrial {
  readonly document: WrittenDocument;
  readonly themes: readonly string[];
  /** The coverage signals that this trial was the first to reach. */
  readonly signals: readonly string[];
  /** The number of times that this trial was varied. */
  varied: number;
}

const MAX_TRIALS = 100;

/** A trial's weight. New signals count only logarithmically, because early trials have many regardless of merit. */
const promiseOf = ({ signals, varied }: KeptTrial) => Math.log2(1 + signals.length) / (1 + varied);

export class Corpus {
  readonly #seen = new Set<string>();
  #trials: readonly KeptTrial[];

  /** @param earlier the trials that earlier searches have kept, the newest last */
  constructor(earlier: readonly Omit<KeptTrial, "varied">[] = []) {
    this.#trials = earlier.slice(-MAX_TRIALS).map((trial) => ({ ...trial, varied: 0 }));
  }

  get trials(): readonly KeptTrial[] {
    return this.#trials;
  }

  /** Adds a trial and returns true if it has a new signal. A full corpus drops the trial with the lowest weight. */
  add(trial: Omit<KeptTrial, "varied">): boolean {
    const signals = trial.signals.filter((signal) => !this.#seen.has(signal));
    if (signals.length === 0) return false;
    for (const signal of signals) this.#seen.add(signal);
    const others = this.#trials.toSorted((a, b) => promiseOf(b) - promiseOf(a)).slice(0, MAX_TRIALS - 1);
    this.#trials = [...others, { ...trial, signals, varied: 0 }];
    return true;
  }

  /** Returns the trials that have signals with these prefixes, those with the most matches first. */
  reaching(starts: readonly string[]): readonly KeptTrial[] {
    const reached = ({ signals }: KeptTrial) => signals.filter((one) => starts.some((start) => one.startsWith(start)));
    return this.#trials
      .map((trial) => ({ trial, count: reached(trial).length }))
      .filter(({ count }) => count > 0)
      .sort((a, b) => b.count - a.count)
      .map(({ trial }) => trial);
  }

  /** Picks a trial to vary. A trial becomes less likely each time it is picked. */
  take(random: Random): KeptTrial | undefined {
    const all = this.#trials.reduce((sum, trial) => sum + promiseOf(trial), 0);
    // Once the weights sum to less than 1, sometimes pick nothing, so that a fresh trial is generated instead.
    let left = random.float() * Math.max(1, all);
    const taken = this.#trials.find((trial) => (left -= promiseOf(trial)) < 0);
    if (taken) taken.varied++;
    return taken;
  }
}
