/** Keeps the trials that have reached something new, so that later trials can vary them. */
import type { Random } from "../core/random.ts";
import type { WrittenDocument } from "../plan/written.ts";

export interface KeptTrial {
  readonly document: WrittenDocument;
  readonly themes: readonly string[];
  /** The signals that no trial had before it. */
  readonly signals: readonly string[];
  /** How many trials have varied it. */
  varied: number;
}

export interface CorpusContent {
  readonly seen: readonly string[];
  readonly trials: readonly KeptTrial[];
}

const MOST_TRIALS = 100;

/** The first trials have the most new signals, whatever they do, so that number counts only a little. */
const promiseOf = ({ signals, varied }: KeptTrial) => Math.log2(1 + signals.length) / (1 + varied);

export class Corpus {
  readonly #seen: Set<string>;
  #trials: readonly KeptTrial[];

  constructor({ seen, trials }: CorpusContent = { seen: [], trials: [] }) {
    this.#seen = new Set(seen);
    this.#trials = trials;
  }

  get content(): CorpusContent {
    return { seen: [...this.#seen], trials: this.#trials };
  }

  /** Keeps a trial and returns true, if it has a new signal. The least promising one makes room for it. */
  add(trial: Pick<KeptTrial, "document" | "themes" | "signals">): boolean {
    const signals = trial.signals.filter((signal) => !this.#seen.has(signal));
    if (signals.length === 0) return false;
    for (const signal of signals) this.#seen.add(signal);
    const others = this.#trials.toSorted((a, b) => promiseOf(b) - promiseOf(a)).slice(0, MOST_TRIALS - 1);
    this.#trials = [...others, { ...trial, signals, varied: 0 }];
    return true;
  }

  /** Returns the kept trials that have signals with these starts. Those with most come first. */
  reaching(starts: readonly string[]): readonly KeptTrial[] {
    const reached = ({ signals }: KeptTrial) => signals.filter((one) => starts.some((start) => one.startsWith(start)));
    return this.#trials
      .map((trial) => ({ trial, count: reached(trial).length }))
      .filter(({ count }) => count > 0)
      .sort((a, b) => b.count - a.count)
      .map(({ trial }) => trial);
  }

  /** Draws a trial to vary. Each becomes less likely with its variations. */
  take(random: Random): KeptTrial | undefined {
    const all = this.#trials.reduce((sum, trial) => sum + promiseOf(trial), 0);
    // Once variations have stopped paying off, fresh draws get their trials.
    let left = random.float() * Math.max(1, all);
    const taken = this.#trials.find((trial) => (left -= promiseOf(trial)) < 0);
    if (taken) taken.varied++;
    return taken;
  }
}
