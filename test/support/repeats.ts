/** `scripts/test --thorough` sets this variable. */
export const FULL_LENGTH = "THOROUGH_TESTS";

/** `scripts/test` sets this variable, unless it runs with `--all`. */
export const FEW = "FEW_TEST_ROUNDS";

interface Counts {
  readonly few?: number;
  /** The count for CI and `node --test`. It must be enough to try each of the experiment's variants. */
  readonly usual: number;
  readonly thorough?: number;
}

/** Returns how often a test repeats a random experiment. */
export function repeats({ usual, few = usual, thorough = usual }: Counts): number {
  if (process.env[FULL_LENGTH] === "1") return thorough;
  return process.env[FEW] === "1" ? few : usual;
}

interface Variants<T> {
  /** The variants for CI and `node --test`. They must reach each path of the code that the series tests. */
  readonly usual: readonly T[];
  /** Further releases, versions or inputs that take the same paths. */
  readonly thorough: readonly T[];
}

/** Returns the variants that a series tries. */
export function variants<T>({ usual, thorough }: Variants<T>): readonly T[] {
  return process.env[FULL_LENGTH] === "1" ? [...usual, ...thorough] : usual;
}

/** `scripts/test` sets this variable to a file, which gets a line for each run that is repeated because of the machine. */
export const REPEATS_FILE = "TEST_REPEATS_FILE";
