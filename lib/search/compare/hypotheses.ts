/** Keeps one hypothesis for each observation, and chooses the scenario in which to test it. */

import type { Experiment, Hypothesis, Side } from "./hypothesis.ts";
import { hasManyCauses, isFault, nameOf, type Observation, type Shown } from "./observations.ts";
import { fitsIn } from "./priorities.ts";

/** A fault with many causes counts as old once both builds have shown it in this many scenarios. */
const MOST_SHARED = 3;
/** Limits the memory of a long search, where one scenario can decide a hypothesis for all. */
const MOST_SPARES = 3;

interface Inquiry {
  tested: Hypothesis;
  /** The same hypothesis in other scenarios that have shown the observation, the shortest first. */
  spares: readonly Hypothesis[];
  readonly scenarios: WeakSet<Experiment>;
  /** The earlier scenarios in which both builds showed the observation. */
  readonly sharedIn: Set<Experiment>;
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
      const scenarios = new WeakSet([experiment]);
      this.#inquiries.set(keyOf(side, observation), { tested: seen, spares: [], scenarios, sharedIn: new Set() });
      return;
    }
    const { tested, scenarios } = inquiry;
    if (tested.experiment === experiment) return;
    if (!scenarios.has(experiment)) {
      scenarios.add(experiment);
      tested.sightings++;
      if (isFault(observation)) this.#addSpare(inquiry, seen);
    } else if (this.#mayHideAnother(inquiry) && !this.#isExcused(seen)) {
      // A late repeat can show the fault in a scenario that was already excused.
      this.#addSpare(inquiry, seen);
    }
    if (isFruitless(tested) || this.#followsBreak(tested)) this.#move(inquiry, seen);
  }

  /** Moves each hypothesis that its own scenario can't decide to a spare scenario. */
  review(leftSeconds: number): void {
    for (const inquiry of this.#inquiries.values()) this.#review(inquiry, leftSeconds);
  }

  #review(inquiry: Inquiry, leftSeconds: number): void {
    for (;;) {
      const spare = this.#nextSpare(inquiry, leftSeconds);
      if (!spare) return;
      this.#move(inquiry, spare);
    }
  }

  #nextSpare(inquiry: Inquiry, leftSeconds: number): Hypothesis | undefined {
    const { tested, spares } = inquiry;
    if (tested.side === "old") return undefined;
    const useful = () => spares.find((one) => !isFruitless(one) && fitsIn(one.experiment, leftSeconds));
    // A spare that can't be decided takes over too, so that it is reported as undecided.
    if (this.#isExcused(tested) && this.#mayHideAnother(inquiry)) return useful() ?? spares[0];
    return !this.#isShared(tested) && isStuck(tested, leftSeconds) ? useful() : undefined;
  }

  #move(inquiry: Inquiry, to: Hypothesis): void {
    const from = inquiry.tested;
    if (this.#isShared(from)) inquiry.sharedIn.add(from.experiment);
    to.sightings = from.sightings;
    inquiry.tested = to;
    inquiry.spares = inquiry.spares.filter(({ experiment }) => experiment !== to.experiment);
    if (this.#isExcused(from) || this.#followsBreak(from)) return;
    if (!isFruitless(from) || this.#mayHideAnother(inquiry)) this.#addSpare(inquiry, from);
  }

  #addSpare(inquiry: Inquiry, spare: Hypothesis): void {
    if (inquiry.spares.some(({ experiment }) => experiment === spare.experiment)) return;
    const all = [...inquiry.spares, spare].sort((a, b) => a.experiment.seconds - b.experiment.seconds);
    inquiry.spares = this.#mayHideAnother(inquiry) ? all : all.slice(0, MOST_SPARES);
  }

  #isExcused(hypothesis: Hypothesis): boolean {
    return this.#isShared(hypothesis) || (hypothesis.isPresumedOld && !hypothesis.isConfirmed);
  }

  /** Returns true if each scenario must be decided by itself, because the fault can have another cause in each. */
  #mayHideAnother({ tested, sharedIn }: Inquiry): boolean {
    const { side, observation, experiment } = tested;
    const shared = this.#isShared(tested) ? new Set([...sharedIn, experiment]) : sharedIn;
    return side !== "old" && hasManyCauses(observation) && !observation.lead && shared.size < MOST_SHARED;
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

/** Returns true if its scenario can't decide a hypothesis. One that has repeated stays, so its evidence isn't lost. */
function isStuck(hypothesis: Hypothesis, leftSeconds: number): boolean {
  const { experiment, observation, counts, isConfirmed } = hypothesis;
  if (counts.hits > 0 || isConfirmed) return false;
  if (observation.failure && isFruitless(hypothesis)) return true;
  return Object.values(experiment.running).every((runs) => runs === 0) && !fitsIn(experiment, leftSeconds);
}

function keyOf(side: Side, observation: Observation): string {
  return JSON.stringify([side, nameOf(observation), observation.value]);
}

/** Returns true if no repeat of the scenario shows the observation, so that another scenario should be tried. */
function isFruitless(hypothesis: Hypothesis): boolean {
  const { repeats, hits } = hypothesis.counts;
  return hits === 0 && (repeats >= 2 || hypothesis.isBlind);
}
