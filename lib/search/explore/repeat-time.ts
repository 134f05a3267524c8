/** Limits the time that a search spends on repeats of its leads. */
import type { Step } from "../triage/inquiry.ts";

/** Repeats get at most this share of the time of all workers. */
export const SHARE = 0.25;

/**
 * A `strict` repeat will probably produce a finding. Such repeats have a share of their own, so that less urgent ones
 * can't use up their time.
 */
const accountOf = (step: Step) => (step === "strict" ? "strict" : "others");

/** All times are in worker-seconds. */
export class RepeatTime {
  readonly #spent = { strict: 0, others: 0 };

  spend(step: Step, seconds: number): void {
    this.#spent[accountOf(step)] += seconds;
  }

  /** Returns true if a repeat of this length fits into a search with this budget. The first `strict` one always does. */
  fits(step: Step, seconds: number, budget: number): boolean {
    const spent = this.#spent[accountOf(step)];
    return (step === "strict" && spent === 0) || spent + seconds <= SHARE * budget;
  }

  /** Returns true if a repeat may start now, and needn't wait for more trials. */
  isDue(step: Step, elapsed: number): boolean {
    return step === "strict" || this.#spent.others <= SHARE * elapsed;
  }
}
