/** Returns the largest value, or `least` for an empty list. Unlike `Math.max(...values)`, it handles long lists. */
export function largest(values: Iterable<number>, least = Number.NEGATIVE_INFINITY): number {
  let most = least;
  for (const value of values) if (value > most) most = value;
  return most;
}

/** Returns the smallest value, or Infinity if the list is empty. */
export function smallest(values: Iterable<number>): number {
  let least = Number.POSITIVE_INFINITY;
  for (const value of values) if (value < least) least = value;
  return least;
}
