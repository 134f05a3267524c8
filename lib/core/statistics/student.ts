import { sum, sumBy } from "./sum.ts";

/** Returns the mean of at least one value. */
export function meanOf(values: readonly number[]): number {
  return sum(values) / values.length;
}

/** Returns the sum of the squared distances from the mean. */
export function squaresOf(values: readonly number[]): number {
  const mean = meanOf(values);
  return sumBy(values, (value) => (value - mean) ** 2);
}

/**
 * Returns the probability that a variable with Student's t distribution is above `t`. It uses the finite series for
 * whole degrees of freedom (Abramowitz and Stegun, 26.7.3 and 26.7.4).
 */
export function studentTail(t: number, freedom: number): number {
  const angle = Math.atan(t / Math.sqrt(freedom));
  const [sin, cos] = [Math.sin(angle), Math.cos(angle)];
  const isOdd = freedom % 2 === 1;
  let sum = 0;
  let term = isOdd ? cos : 1;
  for (let power = isOdd ? 1 : 0; power <= freedom - 2; power += 2) {
    sum += term;
    term *= (cos * cos * (power + 1)) / (power + 2);
  }
  const within = isOdd ? (2 / Math.PI) * (angle + sin * sum) : sin * sum;
  return Math.min(1, Math.max(0, (1 - within) / 2));
}
