/** Orders the runs that a comparison wants, and limits the time that they take from the trials. */

import type { Experiment, Hypothesis, Side } from "./hypothesis.ts";

/** A run that the comparison needs. Lower ranks run first. */
export interface Task {
  readonly experiment: Experiment;
  readonly side: Side;
  readonly rank: number;
}

/** The priorities of runs. Those before `stubborn` start at once, and the others wait until trials have earned them. */
export const RANK = {
  promising: 0,
  together: 1,
  saved: 2,
  stubborn: 3,
  lead: 4,
  difference: 5,
  extra: 6,
  spare: 7,
} as const;
/** Each trial earns this many runs, or one `spare` run. */
const EARNED_RUNS = 2;
/** A trial earns fewer while themes are untried, because an untried theme can hide a regression. */
const EARNED_IN_OPENING = 0.5;
/** A repeat seldom takes less than this share of its trial's time. */
const SHORTEST_REPEAT = 0.85;

export function rankOf(hypothesis: Hypothesis): number {
  const { isDecisive, isPromising, side, observation, sightings } = hypothesis;
  if (isDecisive) return isPromising ? RANK.promising : RANK.stubborn;
  // Healthy nodes show usual errors and other leads now and then, so one sighting seldom means a difference.
  const isSuspectLead = observation.lead && (observation.lead.kind === "error" || sightings > 1);
  const isTelling = side === "old" ? observation.failure !== undefined : isSuspectLead;
  const isLikely = observation.value !== "" || hypothesis.counts.hits > 0 || isTelling;
  if (!isPromising || !isLikely) return RANK.spare;
  const mayBeFault = side === "old" ? observation.failure : observation.lead;
  return mayBeFault ? RANK.lead : RANK.difference;
}

export function fitsIn({ seconds }: Experiment, leftSeconds: number): boolean {
  return SHORTEST_REPEAT * seconds <= leftSeconds;
}

/** Returns the tasks that can end within the time left, the most urgent first. */
export function byUrgency(tasks: readonly Task[], leftSeconds: number): Task[] {
  // Lower the priority of a rarely repeating observation with each run, so that it doesn't starve the others.
  const order = ({ rank, experiment, side }: Task) => rank + (rank === RANK.stubborn ? experiment.begun(side) / 2 : 0);
  return tasks.filter(({ experiment }) => fitsIn(experiment, leftSeconds)).sort((a, b) => order(a) - order(b));
}

/** The runs that trials have earned for less urgent tasks. */
export class Allowance {
  readonly #most: number;
  readonly #calm: Experiment;
  #runs = 0;

  /** @param calm the scenario without traffic and faults. It is so short that its likely differences cost nothing */
  constructor(jobs: number, calm: Experiment) {
    this.#most = EARNED_RUNS * jobs;
    this.#calm = calm;
  }

  /** @param isOpening true while some theme waits for its first trial */
  earn(isOpening: boolean): void {
    this.#runs = Math.min(this.#runs + (isOpening ? EARNED_IN_OPENING : EARNED_RUNS), this.#most);
  }

  /** Returns the first task that the earned runs cover, and subtracts its cost. */
  take(tasks: readonly Task[]): Task | undefined {
    const task = tasks.find((one) => this.#costOf(one) <= this.#runs);
    if (task) this.#runs -= this.#costOf(task);
    return task;
  }

  #costOf({ rank, experiment }: Task): number {
    if (rank === RANK.spare) return EARNED_RUNS;
    return rank < RANK.stubborn || (experiment === this.#calm && rank !== RANK.stubborn) ? 0 : 1;
  }
}
