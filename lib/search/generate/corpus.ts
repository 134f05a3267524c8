/** The trials of earlier searches that reached new coverage. A comparison repeats those that reach changed code. */
import type { WrittenDocument } from "../../plan/written.ts";

export interface KeptTrial {
  readonly document: WrittenDocument;
  readonly themes: readonly string[];
  /** The coverage signals that this trial was the first to reach. */
  readonly signals: readonly string[];
}

const MAX_TRIALS = 100;

export class Corpus {
  readonly trials: readonly KeptTrial[];

  /** @param earlier the trials that earlier searches have kept, the newest last */
  constructor(earlier: readonly KeptTrial[]) {
    this.trials = earlier.slice(-MAX_TRIALS);
  }

  /** Returns the trials that have signals with these prefixes, those with the most matches first. */
  reaching(starts: readonly string[]): readonly KeptTrial[] {
    const reached = ({ signals }: KeptTrial) => signals.filter((one) => starts.some((start) => one.startsWith(start)));
    return this.trials
      .map((trial) => ({ trial, count: reached(trial).length }))
      .filter(({ count }) => count > 0)
      .sort((a, b) => b.count - a.count)
      .map(({ trial }) => trial);
  }
}
