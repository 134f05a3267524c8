/**
 * The table of which runs have shown which signature. Searches and comparisons both ask it whether two symptoms are one
 * bug, by one rule: no run has shown one of them alone, although it had a chance to show the other.
 */

import { getOrMake } from "../../core/get-or-make.ts";

export interface SightedRun {
  /** The runs of one scenario count once towards how common a signature is. A run without one doesn't count. */
  readonly scenario?: string | undefined;
}

const NO_RUNS: ReadonlySet<never> = new Set();

export class Sightings<Run extends SightedRun> {
  readonly #runs = new Map<string, Set<Run>>();
  readonly #scenarios = new Set<string>();

  add(run: Run, signatures: Iterable<string>): void {
    if (run.scenario !== undefined) this.#scenarios.add(run.scenario);
    for (const signature of signatures) getOrMake(this.#runs, signature, () => new Set<Run>()).add(run);
  }

  runsWith(signature: string): ReadonlySet<Run> {
    return this.#runs.get(signature) ?? NO_RUNS;
  }

  /**
   * Returns true if every run that has shown `signature` has shown `other` too.
   * @param hadChance returns false for a run that couldn't have shown `other`
   */
  implies(signature: string, other: string, hadChance: (run: Run) => boolean = () => true): boolean {
    const ofOther = this.runsWith(other);
    for (const run of this.runsWith(signature)) if (!ofOther.has(run) && hadChance(run)) return false;
    return true;
  }

  /**
   * Returns true if a run has shown both signatures, and none has parted them.
   * @param hadChance returns false if a run couldn't have shown a signature
   */
  comeTogether(first: string, second: string, hadChance: (run: Run, signature: string) => boolean): boolean {
    const isAlwaysWith = (one: string, other: string) => this.implies(one, other, (run) => hadChance(run, other));
    if (!isAlwaysWith(first, second) || !isAlwaysWith(second, first)) return false;
    return [...this.runsWith(first)].some((run) => this.runsWith(second).has(run));
  }

  /**
   * Returns true if these runs cover most scenarios. Two bugs that are so common come together by chance.
   * @param scenarios the number of scenarios that could have shown them
   */
  isCommon(runs: Iterable<Run>, scenarios = this.#scenarios.size): boolean {
    return 2 * scenariosOf(runs) > scenarios;
  }
}

export function scenariosOf(runs: Iterable<SightedRun>): number {
  return new Set([...runs].flatMap(({ scenario }) => scenario ?? [])).size;
}
