/** Each run that shrinking makes is an experiment. Together they show what a failure needs, and what comes with it. */

import type { WrittenDocument } from "../plan/written.ts";
import { type Failure, isSame } from "./failure.ts";
import { isDecided, type Trial } from "./trial.ts";

interface Experiment {
  readonly document: WrittenDocument;
  readonly failures: readonly Failure[];
  /** The failure as this run showed it. */
  readonly shown: Failure | undefined;
}

export class Experiments {
  readonly #failure: Failure;
  readonly #all: Experiment[] = [];

  constructor(failure: Failure) {
    this.#failure = failure;
  }

  add(trial: Trial): void {
    const { run, failures } = trial;
    const shown = failures.find((one) => isSame(one, this.#failure));
    if (run && isDecided(trial)) this.#all.push({ document: run.document, failures, shown });
  }
}
