import { probability } from "./binomial.ts";

/**
 * Returns P(some run of more than `longest` failures in a row), for independent trials whose probabilities of success
 * differ. Runs at the beginning and the end count with the length that they have.
 *
 * The first run that is too long ends at trial t when the trials t - longest .. t all fail, the one before them
 * succeeds or doesn't exist, and no such run ended earlier. These cases exclude each other, so their probabilities add
 * up. This is the exact recurrence for success runs (Feller, "An Introduction to Probability Theory", vol. 1, XIII.7)
 * with unequal trials.
 */
export function emptyRunLongerThan(success: readonly number[], longest: number, logs = failureLogs(success)): number {
  const length = longest + 1;
  /** endedBy[t]: P(a run that is too long has ended within the first t trials). */
  const endedBy = new Float64Array(success.length + 1);
  for (let t = length; t <= success.length; t++) {
    const start = t - length;
    const allFail = Math.exp((logs[t] as number) - (logs[start] as number));
    const first = start === 0 ? 1 : (success[start - 1] as number) * (1 - (endedBy[start - 1] as number));
    endedBy[t] = (endedBy[t - 1] as number) + allFail * first;
  }
  return Math.min(endedBy[success.length] as number, 1);
}

/** Returns the smallest `g` with P(more than `g` failures in a row) <= `alpha`, capped at the number of trials. */
export function longestEmptyRun(success: readonly number[], alpha: number): number {
  const logs = failureLogs(success);
  const allowed = (longest: number) => emptyRunLongerThan(success, longest, logs) <= alpha;
  let tooShort = -1;
  let enough = 0;
  while (!allowed(enough)) {
    tooShort = enough;
    enough = Math.min(2 * enough + 1, success.length);
  }
  while (enough - tooShort > 1) {
    const middle = (enough + tooShort) >> 1;
    if (allowed(middle)) enough = middle;
    else tooShort = middle;
  }
  return enough;
}

/** Stands in for log(0) if a trial never fails. Its exponential is practically 0, but differences stay finite. */
const NEVER = -690;

/** logs[t]: logarithm of P(the first t trials all fail). */
function failureLogs(success: readonly number[]): Float64Array {
  const logs = new Float64Array(success.length + 1);
  for (const [i, p] of success.entries()) {
    const log = Math.log1p(-probability(p, "the probability of a trial"));
    logs[i + 1] = (logs[i] as number) + Math.max(log, NEVER);
  }
  return logs;
}
