/**
 * Returns the smallest integer from `start` on that passes a test, by doubling and then bisecting. All larger integers
 * must pass too.
 */
export function smallestPassing(passes: (n: number) => boolean, start: 1 | 2 = 1): number {
  let high: number = start;
  while (!passes(high)) high *= 2;
  let low = Math.floor(high / 2);
  while (high - low > 1) {
    const middle = (low + high) / 2;
    if (passes(middle)) high = middle;
    else low = middle;
  }
  return high;
}
