/** Tests the hypothesis that only one build shows an observation, by running the same scenario on both. */

import { binomialAtLeast } from "../../core/statistics/binomial.ts";
import type { Trial } from "../../search/trial.ts";
import type { Job } from "../workers/protocol.ts";
import { isFault, type Observation, type RunSummary } from "./observations.ts";

/** The builds in a run: only the new one, only the old one, or both. */
export type Side = "new" | "old" | "mixed";

/** A scenario, and its runs on each side. */
export class Experiment {
  readonly summaries: Readonly<Record<Side, RunSummary[]>> = { new: [], old: [], mixed: [] };
  readonly running: Record<Side, number> = { new: 0, old: 0, mixed: 0 };
  /** The length of its trial; 0 if it comes from no trial. */
  seconds = 0;
  readonly jobFor: (side: Side) => Job;
  /** The number of the trial that generated the scenario. Absent if a finding can't be saved from its runs. */
  readonly number: number | undefined;
  /** Renames the failures of a saved file to the names that the search uses for them. */
  readonly renamed: (trial: Trial) => Trial;

  constructor(jobFor: (side: Side) => Job, number?: number, renamed = (trial: Trial) => trial) {
    this.jobFor = jobFor;
    this.number = number;
    this.renamed = renamed;
  }

  begun(side: Side): number {
    return this.summaries[side].length + this.running[side];
  }
}

/**
 * The significance levels for blaming one build. `always` applies if every repeat showed the observation. `sometimes`
 * is stricter, because the test is then repeated after each run. Together they give an error rate below 1 %.
 */
const MOST_CHANCE = { always: 0.005, sometimes: 0.001 };
/** A hypothesis is left undecided after this many runs of one build. A fault gets more runs than a mere difference. */
const MOST_RUNS = { fault: 30, difference: 6 };
/** A build that had no chance to show an observation in this many runs probably can't run the scenario. */
const MOST_BLIND = { fault: 3, difference: 1 };
/** A fault counts as too rare to reproduce after this many repeats without it. */
const MISSED_REPEATS = 3;
const RATES = Array.from({ length: 99 }, (_, i) => (i + 1) / 100);

interface Counts {
  /**
   * The number of repeats on the build that showed the observation, and how many showed it again. The first run
   * isn't counted.
   */
  readonly repeats: number;
  readonly hits: number;
  /** The number of runs of the other build that didn't show the observation. */
  readonly controls: number;
}

/** Returns true if these counts are unlikely for every rate that both builds could have in common. */
function isBeyondChance(
  { repeats, hits, controls }: Counts,
  most = hits === repeats ? MOST_CHANCE.always : MOST_CHANCE.sometimes,
): boolean {
  return hits > 0 && RATES.every((rate) => binomialAtLeast(repeats, rate, hits) * (1 - rate) ** controls < most);
}

/** The evidence for a hypothesis that comes from outside its own scenario. */
interface Background {
  /** Returns true if the table of known faults, or another scenario, says that the old build has it. */
  readonly mayBeOld?: () => boolean;
  /** The first trials that ran to their end. The old build runs them too. The list can grow. */
  readonly sample?: readonly Experiment[];
}

export class Hypothesis {
  readonly observation: Observation;
  /** The build that showed the observation, and the build that it is compared with. */
  readonly side: Side;
  readonly control: Side;
  readonly experiment: Experiment;
  readonly first: RunSummary;
  /** The number of scenarios that have shown the observation on this side. */
  sightings = 1;
  readonly #background: Background;
  #proof: Counts | undefined;

  /** Creates the hypothesis that only one build shows an observation. */
  constructor(
    observation: Observation,
    side: Side,
    experiment: Experiment,
    first: RunSummary,
    background: Background = {},
  ) {
    this.#background = background;
    this.observation = observation;
    this.side = side;
    this.control = side === "old" ? "new" : "old";
    this.experiment = experiment;
    this.first = first;
  }

  /**
   * True if the verdict depends on this hypothesis. A lead must repeat or be frequent first, because healthy nodes
   * give many rare leads.
   */
  get isDecisive(): boolean {
    if (!isFault(this.observation) || this.side === "old") return false;
    if (!this.observation.lead) return !this.isPresumedOld;
    const { hits, controls } = this.counts;
    return this.#isFrequent || (hits > 0 && controls > 0 && this.isPromising);
  }

  /**
   * True if a fault doesn't reproduce and the old build may have it. The table of known faults isn't enough by itself,
   * because it goes by the version, which a changed build can share with the old one.
   */
  get isPresumedOld(): boolean {
    const { repeats, hits } = this.counts;
    const isRare = hits === 0 && repeats >= MISSED_REPEATS && !this.#isFrequent;
    return this.side !== "old" && isRare && this.#background.mayBeOld?.() === true;
  }

  #answers(side: Side): readonly (boolean | undefined)[] {
    const summaries = this.experiment.summaries[side].filter((summary) => summary !== this.first);
    return summaries.map((summary) => summary.shows(this.observation, this.first));
  }

  get counts(): Counts {
    const own = this.#answers(this.side).filter((answer) => answer !== undefined);
    const controls = this.#answers(this.control).filter((answer) => answer === false).length;
    return { repeats: own.length, hits: own.filter(Boolean).length, controls };
  }

  /**
   * The counts of the other trials of the sample, if they prove the hypothesis. A frequent fault then needs no runs of
   * its own. A trial is a hit only if the old build has run it too, because some scenarios can't show the fault at all.
   */
  get provingTrials(): Counts | undefined {
    const { observation } = this;
    const others = this.#others;
    if (this.#isInOldTrials) return undefined;
    const paired = others.flatMap(({ summaries }) => {
      const [mine] = summaries.new;
      return mine && summaries.old[0]?.shows(observation, mine) === false ? mine : [];
    });
    const hits = paired.filter(({ shown }) => shown.has(observation)).length;
    const counts = { repeats: others.length, hits, controls: paired.length };
    // A later trial counts as a miss until the old build has run it, which must not undo a proof.
    if (isBeyondChance(counts, MOST_CHANCE.sometimes)) this.#proof = counts;
    return this.#proof;
  }

  get #isInOldTrials(): boolean {
    return this.#others.some(({ summaries }) => summaries.old.some(({ shown }) => shown.has(this.observation)));
  }

  /** True if at least half of the sample's other trials showed it too, and only on the new build. */
  get #isFrequent(): boolean {
    const hits = this.#others.filter(({ summaries }) => summaries.new[0]?.shown.has(this.observation)).length;
    return hits > 1 && 2 * hits >= this.#others.length && !this.#isInOldTrials;
  }

  /** True if repeats will probably show it. A crash or a broken rule depends less on luck than a delay does. */
  get #willRepeat(): boolean {
    const { failure } = this.observation;
    // In a mixed network, one repeat can prove an incompatibility, which makes further runs needless.
    return this.#isFrequent || (this.side !== "mixed" && failure !== undefined && failure.trace?.role !== "symptom");
  }

  get #others(): readonly Experiment[] {
    return this.side === "new" ? (this.#background.sample ?? []).filter((one) => one !== this.experiment) : [];
  }

  get isConfirmed(): boolean {
    return isBeyondChance(this.counts) || this.provingTrials !== undefined;
  }

  get isNew(): boolean {
    return isFault(this.observation) && this.side !== "old" && this.isConfirmed;
  }

  /** True if the observation is a value that varies between runs of the same build. */
  get isNoise(): boolean {
    const varies = (side: Side) =>
      new Set(this.experiment.summaries[side].flatMap(({ shown }) => shown.of(this.observation))).size > 1;
    return this.observation.topic === "value" && (varies(this.side) || varies(this.control));
  }

  /** True while at least half of the repeats show the observation, so that few runs can test the hypothesis. */
  get isPromising(): boolean {
    const { repeats, hits } = this.counts;
    return 2 * hits >= repeats;
  }

  /** A fault deserves more runs than a difference. So does a failure of the old build, which may have been fixed. */
  get #worth(): "fault" | "difference" {
    return this.isDecisive || (this.side === "old" && this.observation.failure) ? "fault" : "difference";
  }

  /** True if one of the builds has had no chance to show the observation in several runs of this scenario. */
  get isBlind(): boolean {
    const isBlind = (side: Side, runs: number) => {
      const answers = this.#answers(side);
      return answers.length >= runs && answers.every((answer) => answer === undefined);
    };
    return isBlind(this.control, MOST_BLIND[this.#worth]) || isBlind(this.side, MOST_BLIND.fault);
  }

  /** The build to run next; null if no run can help, or if the runs in progress may be enough. */
  get wanted(): Side | null {
    const { experiment, side, control } = this;
    if (this.provingTrials || this.isBlind) return null;
    const worth = this.#worth;
    const counts = this.counts;
    const [own, others] = [experiment.running[side], experiment.running[control]];
    // Start with one run of the other build, which decides most hypotheses. One repeat decides most of the rest.
    if (counts.controls === 0) return others === 0 && experiment.begun(control) < MOST_RUNS[worth] ? control : null;
    if (counts.repeats === 0 && own > 0 && !(worth === "fault" && this.#willRepeat)) return null;
    const hoped = { repeats: counts.repeats + own, hits: counts.hits + own, controls: counts.controls + others };
    if (isBeyondChance(hoped)) return null;
    const next = hoped.controls <= hoped.repeats ? control : side;
    return experiment.begun(next) < MOST_RUNS[worth] ? next : null;
  }
}
