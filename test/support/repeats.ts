/** `scripts/test --thorough` sets this variable. */
export const THOROUGH = "THOROUGH_TESTS";

/** Returns how often a test repeats a random experiment. The usual count must be enough to try each of its variants. */
export function repeats(counts: { readonly usual: number; readonly thorough: number }): number {
  return process.env[THOROUGH] === "1" ? counts.thorough : counts.usual;
}
