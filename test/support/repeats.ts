/** `scripts/test --thorough` sets this variable. */
export const THOROUGH = "THOROUGH_TESTS";

/** Returns how often a test repeats a random experiment. The usual count must be enough to try each of its variants. */
export function repeats(counts: { readonly usual: number; readonly thorough: number }): number {
  return process.env[THOROUGH] === "1" ? counts.thorough : counts.usual;
}

/** `scripts/test` sets this variable to a file, which gets a line for each run that is repeated because of the machine. */
export const REPEATS_FILE = "TEST_REPEATS_FILE";
