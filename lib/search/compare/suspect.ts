/** A suspect is an observation that one build has shown and the other may lack. The run table decides its state. */
import { compatibility } from "../../expectations/compatibility.ts";
import type { Purpose, Side } from "../runs/entries.ts";
import type { Scenario, Table } from "../runs/table.ts";
import { bugOf } from "../triage/failure.ts";
import {
  findingOf,
  hasManyCauses,
  isFault,
  nameOf,
  type Observation,
  showing,
  shownIn,
} from "../triage/observations.ts";
import { type Trial, tallyOf } from "../trial.ts";
import { type Counts, isBeyondChance, MAX_CHANCE } from "./chance.ts";
import { ROUNDS } from "./rounds.ts";
import { answersAlike, isAlikeButForWords, type Wording } from "./wording.ts";

/** The states of an entry. If shards disagree, the one listed first wins. `unconfirmed` means too few runs showed it. */
export const STATES = [
  "accepted",
  "in both",
  "new",
  "undecided",
  "open lead",
  "fixed",
  "differs",
  "unconfirmed",
] as const;
export type State = (typeof STATES)[number];

/** The first run of a scenario that showed the observation. */
export interface FirstRun {
  readonly scenario: Scenario;
  readonly first: Trial;
  readonly seconds: number;
}

/** The evidence of a comparison beyond a suspect's own scenarios. */
export interface Background {
  readonly table: Pick<Table, "resultsOf">;
  /** The first trials that ran to their end. The list grows. */
  readonly sample: readonly FirstRun[];
  /** Returns true if a side has shown the observation in any scenario. */
  hasShown(side: Side, observation: Observation): boolean;
  /** Returns true if the table of known bugs, or a saved file, suggests that the old build has it. */
  isPresumedOld(observation: Observation): boolean;
  readonly wording?: Pick<Wording, "isReworded">;
  /** Returns true if a run of both builds is reported in another way. */
  isExplained(sighting: FirstRun, observation: Observation): boolean;
}

/** The runs of one scenario on both sides. */
export interface Test extends Counts {
  readonly sighting: FirstRun;
  /** All runs of each side, including those that had no chance to show the observation. */
  readonly tries: { readonly own: number; readonly other: number };
  /** True if the other build has shown the observation in this scenario too. */
  readonly isShared: boolean;
}

/** The next runs of an investigation: each side is to have this many in all. */
export interface Round {
  readonly sighting: FirstRun;
  readonly purpose: Purpose;
  readonly runs: Test["tries"];
}

/** A difference that is no failure is left unconfirmed after this many runs of each build. */
const MAX_RUNS_OF_DIFFERENCE = 6;
/** A build that had no chance to show an observation in this many runs probably can't run the scenario. */
const MAX_BLIND = 3;
/** A failure counts as too rare to reproduce after this many repeats without it. */
const MISSED_REPEATS = 3;
/** A symptom with many causes counts as old once both builds have shown it in this many scenarios. */
const ENOUGH_SHARED = 3;
/**
 * A suspect keeps at most this many scenarios, to limit the memory of a long search. One scenario can decide for all.
 */
const MAX_SIGHTINGS = 4;

/** A split of a network without faults is proved by this many repeats, and as many runs of the old build. */
const SPLIT_RUNS = 2;

/** Names the suspect of an observation. Within one build, the line tells two generic panics of a file apart. */
export function keyOf(side: Side, observation: Observation): string {
  const { failure, value } = observation;
  const place = failure?.trace?.role === "crash" && hasManyCauses(observation) ? bugOf(failure) : "";
  return JSON.stringify([side, nameOf(observation), value, place]);
}

export const isSaved = ({ renamed }: Scenario) => renamed !== undefined;

const isPromising = ({ hits, repeats }: Counts) => 2 * hits >= repeats;

/**
 * Returns true if the old build's control run shows a bug that explains a failure of `compatibility`. One build alone
 * can't fail that check, but a node that an old bug has broken also misses the other build's blocks.
 */
function breaksNodeAlike({ failure }: Observation, first: Trial, control: Trial): boolean {
  return (
    failure?.expectation === compatibility.kind && control.failures.some((own) => shownIn(first).has(findingOf(own)))
  );
}

export class Suspect {
  readonly observation: Observation;
  /** The build that showed the observation, and the build that it is compared with. */
  readonly side: Side;
  readonly otherSide: Side;
  /** The number of scenarios that have shown the observation on this side. */
  scenarios = 0;
  readonly #sightings: FirstRun[] = [];
  readonly #background: Background;

  constructor(observation: Observation, side: Side, background: Background) {
    this.observation = observation;
    this.side = side;
    this.otherSide = side === "old" ? "new" : "old";
    this.#background = background;
  }

  add(sighting: FirstRun): void {
    if (this.#sightings.some(({ scenario }) => scenario.id === sighting.scenario.id)) return;
    this.scenarios++;
    // Saved files don't count towards the limit, because their results don't apply to other scenarios.
    const general = this.#sightings.filter(({ scenario }) => !isSaved(scenario));
    const isNeeded = this.#isPerScenario
      ? this.#sharedTests < this.#enoughShared
      : general.length < MAX_SIGHTINGS || general.every(({ seconds }) => sighting.seconds < seconds);
    if (isNeeded) this.#sightings.push(sighting);
  }

  /**
   * The first run of each kept scenario that showed the observation. `observation` comes from the first of these runs.
   */
  get sightings(): readonly FirstRun[] {
    return this.#sightings;
  }

  /** True if each scenario must be decided by itself, because the observation can have another cause in each. */
  get #isPerScenario(): boolean {
    return this.side !== "old" && hasManyCauses(this.observation);
  }

  get #enoughShared(): number {
    return this.observation.lead ? 1 : ENOUGH_SHARED;
  }

  get #sharedTests(): number {
    return this.#tests.filter(({ isShared }) => isShared).length;
  }

  get #isSharedAnywhere(): boolean {
    return this.#background.hasShown(this.otherSide, this.observation);
  }

  /** True if the observation is a logged error that the other build has in other words. */
  get isReworded(): boolean {
    const { table, wording } = this.#background;
    const runsOf = ({ scenario, first }: FirstRun) => [
      first,
      ...[this.side, this.otherSide].flatMap((side) => table.resultsOf(scenario, side)),
    ];
    return wording?.isReworded(this.observation, this.side, () => this.#sightings.flatMap(runsOf)) === true;
  }

  /** True if the other build has shown the observation too. */
  get isShared(): boolean {
    if (this.isReworded) return true;
    if (!this.#isPerScenario) return this.#isSharedAnywhere || this.#sharedTests === this.#sightings.length;
    // If the observation repeats only on this side in one scenario, results of other scenarios don't make it shared.
    const isUneven = ({ isShared, hits, controls }: Test) => !isShared && hits > 0 && controls > 0;
    if (this.#tests.some(isUneven)) return false;
    return this.#sharedTests >= Math.min(this.#enoughShared, this.#sightings.length);
  }

  get #tests(): Test[] {
    const { observation, side, otherSide } = this;
    const { table } = this.#background;
    return this.#sightings.map((sighting) => {
      const { scenario, first } = sighting;
      const symptom = showing(observation, first);
      const repeats = table.resultsOf(scenario, side).filter((trial) => trial !== first);
      // If a file has two generic panics, the one that the other build also has on the same line isn't new.
      const onOtherSide = (trial: Trial) =>
        breaksNodeAlike(observation, first, trial) ||
        trial.failures.some((one) => keyOf(side, findingOf(one)) === keyOf(side, observation)) ||
        trial.failures.some((one) => isAlikeButForWords(one, observation.failure)) ||
        answersAlike(trial, otherSide, observation) ||
        symptom(trial);
      const [own, other] = [tallyOf(repeats, symptom), tallyOf(table.resultsOf(scenario, otherSide), onOtherSide)];
      const counts = { repeats: own.runs, hits: own.failed, controls: other.runs - other.failed };
      return { sighting, ...counts, tries: { own: own.tries, other: other.tries }, isShared: other.failed > 0 };
    });
  }

  /** The scenarios in which only this side has shown the observation, the strongest evidence first. */
  get openTests(): Test[] {
    if (this.isShared) return [];
    const { observation } = this;
    const isOpen = (test: Test) =>
      !test.isShared && !(this.side === "mixed" && this.#background.isExplained(test.sighting, observation));
    // A scenario whose repeats never show the observation ranks behind the others.
    const rankOf = (test: Test) => (this.#proves(test) ? 0 : test.hits > 0 ? 1 : test.repeats < MISSED_REPEATS ? 2 : 3);
    return this.#tests.filter(isOpen).sort((a, b) => rankOf(a) - rankOf(b) || a.sighting.seconds - b.sighting.seconds);
  }

  /** For each other trial of the sample, whether the new build showed it, and whether the old one did. */
  get #paired(): { readonly mine: boolean; readonly old: boolean | undefined }[] {
    const { observation } = this;
    const { sample, table } = this.#background;
    const others = this.side !== "old" ? sample.filter(({ first }) => first !== this.#sightings[0]?.first) : [];
    return others.map(({ scenario, first }) => {
      const answers = table.resultsOf(scenario, "old").map(showing(observation, first));
      return { mine: shownIn(first).has(observation), old: answers.includes(true) || answers[0] };
    });
  }

  /**
   * The counts of the sample's other trials, if they prove the difference. A frequent bug then needs no repeats. A trial
   * is a hit only if the old build has run it too, because some scenarios can't show the bug at all.
   */
  get provingTrials(): Counts | undefined {
    const paired = this.#paired;
    if (paired.some(({ old }) => old)) return undefined;
    // Test each prefix of the sample: a later trial is a miss until the old build runs it, and must not undo a proof.
    const counts = paired.map((_, last) => {
      const controlled = paired.slice(0, last + 1).filter(({ old }) => old === false);
      return { repeats: last + 1, hits: controlled.filter(({ mine }) => mine).length, controls: controlled.length };
    });
    return counts.findLast((some) => isBeyondChance(some, MAX_CHANCE.sometimes));
  }

  /** True if at least half of the sample's other trials showed the observation too, and only on the new build. */
  get #isFrequent(): boolean {
    const paired = this.#paired;
    const hits = paired.filter(({ mine }) => mine).length;
    return hits > 1 && 2 * hits >= paired.length && !paired.some(({ old }) => old);
  }

  /**
   * Returns true if the builds have split in each run of a scenario without faults. Chance seldom causes that, and such
   * a run takes long, because it waits for the nodes to meet again.
   */
  #isSteadySplit({ sighting, hits, repeats }: Test): boolean {
    const isSplit = this.observation.failure?.expectation === compatibility.kind;
    return isSplit && sighting.first.run?.coverage.faults.length === 0 && hits === repeats;
  }

  #proves(test: Test): boolean {
    return isBeyondChance(test) || (this.#isSteadySplit(test) && Math.min(test.hits, test.controls) >= SPLIT_RUNS);
  }

  /** Returns true if the verdict depends on a test. */
  #isDecisive(test: Test): boolean {
    const { observation } = this;
    if (!isFault(observation) || this.side === "old") return false;
    if (this.#isFrequent) return true;
    const isUneven = test.hits > 0 && test.controls > 0;
    // Healthy nodes give many rare leads.
    if (observation.lead) return isUneven && isPromising(test);
    // Runs can overrule this presumption: a fix may not change the version, and a saved file has its own settings.
    if (this.#background.isPresumedOld(observation)) return isUneven;
    const isRare = test.hits === 0 && test.repeats >= MISSED_REPEATS;
    return !isRare || !this.#background.hasShown("old", observation);
  }

  /** The state to report; null if there is nothing to say. */
  get state(): State | null {
    const { observation, side } = this;
    const isBug = isFault(observation);
    if (this.isShared) return isBug && side !== "old" ? "in both" : null;
    const tests = this.openTests;
    const [best] = tests;
    if (!best) return null;
    if (this.#proves(best) || this.provingTrials) return !isBug ? "differs" : side === "old" ? "fixed" : "new";
    if (tests.some((test) => this.#isDecisive(test))) return "undecided";
    if (isBug && side !== "old") return observation.lead ? "open lead" : "in both";
    const isLikely = observation.failure || (best.hits > 0 && best.hits === best.repeats);
    return isLikely && best.controls > 0 ? "unconfirmed" : null;
  }

  /** The runs to make next; undefined if the suspect is decided, or if more runs can't help. */
  get nextRound(): Round | undefined {
    const tests = this.openTests;
    if (!tests[0] || this.#proves(tests[0]) || this.provingTrials) return undefined;
    const rounds = tests.flatMap((test) => this.#roundOf(test) ?? []);
    return rounds.find(({ purpose }) => purpose === "confirm") ?? rounds[0];
  }

  /** Returns true if the remaining runs could still prove a difference that is no failure. */
  #mayProve({ tries, repeats, hits, controls }: Test): boolean {
    const left = (runs: number) => Math.max(0, MAX_RUNS_OF_DIFFERENCE - runs);
    const own = left(tries.own);
    return isBeyondChance({ repeats: repeats + own, hits: hits + own, controls: controls + left(tries.other) });
  }

  #roundOf(test: Test): Round | undefined {
    const { observation } = this;
    const { sighting, tries, repeats, controls } = test;
    const isDecisive = this.#isDecisive(test);
    const maxBlind = isDecisive ? MAX_BLIND : 1;
    if ((controls === 0 && tries.other >= maxBlind) || (repeats === 0 && tries.own >= MAX_BLIND)) return undefined;
    if (observation.value !== "" && !isFault(observation) && !this.#mayProve(test)) return undefined;
    // Healthy builds have dozens of intermittent answers, which must not delay the test of a consistent difference.
    const isOtherAnswer =
      observation.value !== "" && controls > 0 && controls === tries.other && test.hits === tries.own;
    const isUrgent = isDecisive ? isPromising(test) || repeats < MISSED_REPEATS : isOtherAnswer;
    const round = (runs: Round["runs"]): Round => ({ sighting, purpose: isUrgent ? "confirm" : "difference", runs });
    // One run of the other build decides most suspects. One repeat decides most of the rest.
    if (controls === 0) return round({ own: 0, other: tries.other + 1 });
    if (this.#isSteadySplit(test) && Math.min(tries.own, tries.other) < SPLIT_RUNS)
      return round({ own: SPLIT_RUNS, other: SPLIT_RUNS });
    // A crash or a broken rule depends less on luck than a delay does.
    const willRepeat = this.side !== "mixed" && observation.failure && observation.failure.trace?.role !== "symptom";
    if (repeats === 0 && !(isDecisive && (willRepeat || this.#isFrequent)))
      return round({ own: tries.own + 1, other: 0 });
    // A bug that is only presumed to be old still gets a few repeats, which may disprove that.
    if (!isDecisive && !isPromising(test)) {
      const isUntested = this.#background.isPresumedOld(observation) && tries.own < MISSED_REPEATS;
      return isUntested ? round({ own: MISSED_REPEATS, other: 0 }) : undefined;
    }
    const runs = ROUNDS.find((count) => count > Math.min(tries.own, tries.other));
    // A failure of the old build deserves more runs than a difference, because it may have been fixed.
    const isWorthMore = isDecisive || observation.failure !== undefined;
    return runs && (isWorthMore || runs <= MAX_RUNS_OF_DIFFERENCE) ? round({ own: runs, other: runs }) : undefined;
  }
}
