/** Keeps one hypothesis for each observation, and chooses the scenario in which to test it. */

import type { Experiment, Hypothesis, Side } from "./hypothesis.ts";
import { hasManyCauses, isFault, nameOf, type Observation, type Shown } from "./observations.ts";
import { fitsIn } from "./priorities.ts";

/** A fault with many causes counts as old once both builds have shown it in this many scenarios. */
const MOST_SHARED = 3;

interface Inquiry {
  tested: Hypothesis;
  /** The same hypothesis in the shortest other scenario that has shown the observation. */
  spare?: Hypothesis | undefined;
  readonly scenarios: WeakSet<Experiment>;
  moves: number;
}

export class Hypotheses {
  readonly #inquiries = new Map<string, Inquiry>();
  readonly #shown: Readonly<Record<Side, Shown>>;
  readonly #followsBreak: (hypothesis: Hypothesis) => boolean;

  /** @param followsBreak returns true if an incompatibility of the builds explains a hypothesis */
  constructor(shown: Readonly<Record<Side, Shown>>, followsBreak: (hypothesis: Hypothesis) => boolean) {
    this.#shown = shown;
    this.#followsBreak = followsBreak;
  }

  /** Notes that a run has shown an observation. */
  add(seen: Hypothesis): void {
    const { side, observation, experiment } = seen;
    const inquiry = this.#inquiries.get(keyOf(side, observation));
    if (!inquiry) {
      this.#inquiries.set(keyOf(side, observation), { tested: seen, scenarios: new WeakSet([experiment]), moves: 0 });
      return;
    }
    const { tested, spare, scenarios } = inquiry;
    if (tested.experiment === experiment) return;
    if (!scenarios.has(experiment)) {
      scenarios.add(experiment);
      tested.sightings++;
      if (isFault(observation) && experiment.seconds < (spare?.experiment.seconds ?? Infinity)) inquiry.spare = seen;
    }
    if (isFruitless(tested) || this.#followsBreak(tested)) move(inquiry, seen);
  }

  /** Moves each hypothesis that its own scenario can't decide to its spare scenario. */
  review(leftSeconds: number): void {
    for (const inquiry of this.#inquiries.values()) {
      const { tested, spare, moves } = inquiry;
      if (!spare || tested.side === "old" || !fitsIn(spare.experiment, leftSeconds)) continue;
      const { observation, experiment } = tested;
      const isIdle = Object.values(experiment.running).every((runs) => runs === 0);
      const isStuck = (isIdle && !fitsIn(experiment, leftSeconds)) || (observation.failure && isFruitless(tested));
      const mayHideAnother = hasManyCauses(observation) && !observation.lead && moves + 1 < MOST_SHARED;
      if (this.#isShared(tested) ? mayHideAnother : isStuck && !tested.isConfirmed) move(inquiry, spare);
    }
  }

  /** Returns true if the old build shows an observation too. */
  isOld(observation: Observation): boolean {
    const own = this.#ofNewBuild(observation);
    return own ? this.#isShared(own) : this.#shown.old.has(observation);
  }

  /** The refuted hypotheses: both builds have shown their observations. */
  get shared(): readonly Hypothesis[] {
    return this.#tested.filter((one) => one.side === "new" && this.#isShared(one));
  }

  /** The hypotheses about observations that only one side has shown. */
  get open(): readonly Hypothesis[] {
    return this.#tested.filter((one) => !this.#isShared(one) && !one.isNoise && !this.#isExplained(one));
  }

  get #tested(): readonly Hypothesis[] {
    return [...this.#inquiries.values()].map(({ tested }) => tested);
  }

  #ofNewBuild(observation: Observation): Hypothesis | undefined {
    return this.#inquiries.get(keyOf("new", observation))?.tested;
  }

  #isShared({ observation, control, experiment }: Hypothesis): boolean {
    if (experiment.summaries[control].some(({ shown }) => shown.has(observation))) return true;
    return this.#shown[control].has(observation) && !(control === "old" && hasManyCauses(observation));
  }

  /** Returns true if an incompatibility, or the new build alone, accounts for an observation from a mixed network. */
  #isExplained(hypothesis: Hypothesis): boolean {
    const { side, observation } = hypothesis;
    if (side !== "mixed") return false;
    if (this.#followsBreak(hypothesis)) return true;
    if (!hasManyCauses(observation)) return this.#shown.new.has(observation);
    const own = this.#ofNewBuild(observation);
    return own?.isDecisive === true && !this.#isShared(own);
  }
}

function move(inquiry: Inquiry, to: Hypothesis): void {
  to.sightings = inquiry.tested.sightings;
  inquiry.tested = to;
  inquiry.moves++;
  if (inquiry.spare?.experiment === to.experiment) inquiry.spare = undefined;
}

function keyOf(side: Side, observation: Observation): string {
  return JSON.stringify([side, nameOf(observation), observation.value]);
}

/** Returns true if no repeat of the scenario shows the observation, so that another scenario should be tried. */
function isFruitless(hypothesis: Hypothesis): boolean {
  const { repeats, hits } = hypothesis.counts;
  return hits === 0 && (repeats >= 2 || hypothesis.isBlind);
}
