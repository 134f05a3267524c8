/** The fuzzing corpus: trials that reached new coverage, kept so that later trials can vary them. */
import type { Random } from "../../core/random.ts";
import type { WrittenDocument } from "../../plan/written.ts";

export interface KeptTrial {
  readonly document: WrittenDocument;
  readonly themes: readonly string[];
  /** The coverage signals that this trial was the first to reach. */
  readonly signals: readonly string[];
  /** The digest of its search's variables and settings. Files of earlier versions lack it. */
  readonly settings?: string;
  /** The number of times that this trial was varied. */
  varied: number;
}

export interface CorpusContent {
  readonly seen: readonly string[];
  readonly trials: readonly KeptTrial[];
}

const MOST_TRIALS = 100;

/** A trial's weight. New signals count only logarithmically, because early trials have many regardless of merit. */
const promiseOf = ({ signals, varied }: KeptTrial) => Math.log2(1 + signals.length) / (1 + varied);

export class Corpus {
  readonly #seen: Set<string>;
  readonly #suits: (trial: KeptTrial) => boolean;
  #trials: readonly KeptTrial[];

  /** Trials that don't suit this search stay for later ones. */
  constructor(
    { seen, trials }: CorpusContent = { seen: [], trials: [] },
    suits: (trial: KeptTrial) => boolean = () => true,
  ) {
    this.#suits = suits;
    this.#seen = new Set(seen);
    this.#trials = trials;
  }

  get content(): CorpusContent {
    return { seen: [...this.#seen], trials: this.#trials };
  }

  /** Adds a trial and returns true if it has a new signal. A full corpus drops the trial with the lowest weight. */
  add(trial: Omit<KeptTrial, "varied">): boolean {
    const signals = trial.signals.filter((signal) => !this.#seen.has(signal));
    if (signals.length === 0) return false;
    for (const signal of signals) this.#seen.add(signal);
    const others = this.#trials.toSorted((a, b) => promiseOf(b) - promiseOf(a)).slice(0, MOST_TRIALS - 1);
    this.#trials = [...others, { ...trial, signals, varied: 0 }];
    return true;
  }

  /** Returns the content together with what only another search has reached, which may share the corpus file. */
  joinedWith(other: CorpusContent): CorpusContent {
    // After a reset of the coverage, the kept trials have signals that don't count as seen.
    const own = new Set([...this.#seen, ...this.#trials.flatMap(({ signals }) => signals)]);
    const theirs = other.trials.filter(({ signals }) => signals.some((signal) => !own.has(signal)));
    if (theirs.length === 0) return this.content;
    const trials = [...theirs, ...this.#trials].toSorted((a, b) => promiseOf(b) - promiseOf(a)).slice(0, MOST_TRIALS);
    return { seen: [...new Set([...this.#seen, ...other.seen])], trials };
  }

  /** Returns the trials that have signals with these prefixes, those with the most matches first. */
  reaching(starts: readonly string[]): readonly KeptTrial[] {
    const reached = ({ signals }: KeptTrial) => signals.filter((one) => starts.some((start) => one.startsWith(start)));
    return this.#trials
      .filter(this.#suits)
      .map((trial) => ({ trial, count: reached(trial).length }))
      .filter(({ count }) => count > 0)
      .sort((a, b) => b.count - a.count)
      .map(({ trial }) => trial);
  }

  /** Picks a trial to vary. A trial becomes less likely each time it is picked. */
  take(random: Random): KeptTrial | undefined {
    const suited = this.#trials.filter(this.#suits);
    const all = suited.reduce((sum, trial) => sum + promiseOf(trial), 0);
    // Once the weights sum to less than 1, sometimes pick nothing, so that a fresh trial is generated instead.
    let left = random.float() * Math.max(1, all);
    const taken = suited.find((trial) => (left -= promiseOf(trial)) < 0);
    if (taken) taken.varied++;
    return taken;
  }
}
