/**
 * Groups the trials of a search into families, which share a seed, a number of nodes and their stakes. Computing the
 * leader lottery takes a quarter of a simulated trial's time, and a worker can reuse the result for a whole family.
 */

/** This many first trials each get their own seed and nodes, so that a short search sees as many networks as it can. */
const SINGLE_TRIALS = 32;
const FAMILY_SIZE = 8;

export interface TrialSeeds {
  /** The seed of the run. It also draws the nodes and their stakes. */
  readonly family: string;
  /** This seed draws the layout, the load and the faults. */
  readonly trial: string;
}

/**
 * Yields a shard's trial numbers, grouped by shared seed. Outside the simulation, sharing saves nothing, so groups have
 * one trial.
 */
export function* families(
  trials: number,
  isSimulated: boolean,
  shard: { readonly index: number; readonly count: number },
): Generator<readonly number[]> {
  for (let first = 1, family = 0; first <= trials; family++) {
    const length = isSimulated && first > SINGLE_TRIALS ? Math.min(FAMILY_SIZE, trials - first + 1) : 1;
    if (family % shard.count === shard.index - 1) yield Array.from({ length }, (_, i) => first + i);
    first += length;
  }
}
