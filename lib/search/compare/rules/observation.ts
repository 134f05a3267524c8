/**
 * Rules on something that one side has shown and the other may lack: a failure, a known bug, a lead or an answer.
 *
 * 1. A failure is shared if the old build shows it in the same scenario, at least half as often. For a known bug, a
 *    lead or an answer, any run of the other build is enough, unless most runs of this side show it.
 * 2. So the other build runs the scenario once or twice, which decides most questions.
 * 3. Then both sides repeat the scenario, or a smaller one with the same failure, until the counts are beyond chance.
 *    The first trials can prove a frequent bug without any repeat. A bug that old nodes lack on the same chain is new
 *    after two repeats, and gets its other repeats when no doubt is more urgent.
 * 4. Until then a bug is undecided. But a lead is only open unless it repeats, and a bug that the old build is
 *    presumed to have is old unless it repeats on the new build alone.
 * 5. A bug whose repeats show that it is rare stays undecided, unless the old build or one of its nodes had it
 *    (`old-bugs.ts`).
 */
import { sumBy } from "../../../core/statistics/sum.ts";
import { compatibility } from "../../../expectations/compatibility.ts";
import { counted, names, wholeWords } from "../../../model/evidence/text.ts";
import type { Side } from "../../runs/entries.ts";
import type { Scenario, Table } from "../../runs/table.ts";
import type { Failure } from "../../triage/failure.ts";
import { bugOf, roleOf } from "../../triage/identity.ts";
import { hasManyCauses, isFault, listFailures, nameOf, type Observation, shownIn } from "../../triage/observations.ts";
import { type Trial, tallyOf } from "../../trial.ts";
import { FIELD_SEPARATOR, routeIn } from "../answers.ts";
import type { State } from "../entry.ts";
import { type Case, type Description, isSaved, type Question, type Round, type Ruling } from "../question.ts";
import { ALONE } from "../scenarios.ts";
import { ENOUGH_SHARED, type Seen } from "../seen.ts";
import { causesSplit } from "../split.ts";
import { observationTitle, REASON_CHARACTERS } from "../titles.ts";
import { listBuilds, type Wording } from "../wording.ts";
import {
  type Counts,
  isAsFrequent,
  isBeyondChance,
  isRare,
  LOOKS,
  MAX_CHANCE,
  QUIET_REPEATS,
  runsToProve,
  USUAL_PROOF_RUNS,
} from "./chance.ts";
import { isOfOldNode, showing, showingAlike } from "./old-bugs.ts";

/** The evidence for deciding whether an observation is new, besides the runs of the scenarios that showed it. */
export interface Background {
  readonly table: Pick<Table, "resultsOf">;
  /** The first trials that ran to their end. The list grows. */
  readonly sample: readonly Case[];
  readonly seen: Seen;
  /** Returns small scenarios that may show the failure of a case too. */
  smaller(found: Case, failure: Failure): readonly Scenario[];
  /** Returns true if another entry of the result already reports this observation from a network with both builds. */
  isExplained(scenario: Scenario, trial: Trial, observation: Observation): boolean;
  /** Returns true if networks with both builds have shown this failure, and only on nodes of the new build. */
  sparesOldNodes(observation: Observation): boolean;
}

/** A scenario that showed the observation, with the counts of its runs on both builds. */
interface CountedCase extends Case, Counts {
  /** The number of reruns on each build, including those that had no chance to show the observation. */
  readonly tries: { readonly own: number; readonly other: number };
  readonly shared: number;
  /** True if the other build has the observation in this scenario too, and for a bug, about as often. */
  readonly isShared: boolean;
  /** All runs of this build that have shown the observation. */
  readonly showings: readonly Trial[];
}

/** A difference that is no failure is left unconfirmed after this many runs of each build. */
const MAX_RUNS_OF_DIFFERENCE = 6;
/**
 * Stop rerunning a build after this many runs that had no chance to show the observation: it probably can't run the
 * scenario.
 */
const MAX_BLIND = 3;
/** After this many repeats without a failure, other scenarios that showed it go first. */
const MISSED_REPEATS = 3;
/**
 * At most this many undecided scenarios are kept for each observation, to limit the memory of a long search. One
 * scenario is enough to prove that the observation is new.
 */
const MAX_CASES = 4;

/** A failure that chance seldom causes is new after this many repeats, and as many runs of the old build. */
const FEW_RUNS = 2;

/**
 * Returns the key of the question about an observation. Panics whose message has many possible causes get a separate
 * key for each source line.
 */
export function observationKey(side: Side, observation: Observation): string {
  const { failure, value } = observation;
  const place = failure && roleOf(failure) === "crash" && hasManyCauses(observation) ? bugOf(failure) : "";
  return JSON.stringify([side, nameOf(observation), value, place]);
}

const WHERE: Readonly<Record<Side, string>> = { new: "", old: " of the old build", mixed: " with both builds" };

/** Returns true if the observation has repeated on its build, and the other build has had a run without it. */
const isUneven = ({ hits, controls }: Counts) => hits > 0 && controls > 0;
const hasFewRuns = ({ hits, controls }: Counts) => Math.min(hits, controls) >= FEW_RUNS;
const isPromising = ({ hits, repeats }: Counts) => 2 * hits >= repeats;

/** Returns true if the old build has shown a bug about as often in these scenarios. Their first runs count too. */
function hasRateOfOld(cases: readonly Counts[]): boolean {
  const shared = sumBy(cases, ({ shared = 0 }) => shared);
  return isAsFrequent(
    { failed: shared, runs: shared + sumBy(cases, ({ controls }) => controls) },
    { failed: sumBy(cases, ({ hits }) => hits + 1), runs: sumBy(cases, ({ repeats }) => repeats + 1) },
  );
}

export class ObservationQuestion implements Question {
  readonly name: string;
  readonly mayFail: boolean;
  /** The observation as the first case showed it. */
  readonly observation: Observation;
  /** The side that showed the observation, and the build that it is compared with. */
  readonly side: Side;
  readonly otherSide: Side;
  /** True if it has come only as the seeming consequence of an old bug, so that it is presumed old if it is rare. */
  readonly followsOldBug: boolean;
  readonly #cases: Case[] = [];
  readonly #background: Background;
  /** The number of scenarios that have shown the observation on this build. */
  #scenarios = 0;
  #smaller: readonly Scenario[] | undefined;

  constructor(observation: Observation, side: Side, background: Background, followsOldBug = false) {
    this.name = nameOf(observation);
    this.mayFail = side !== "old" && isFault(observation);
    this.observation = observation;
    this.side = side;
    this.otherSide = side === "old" ? "new" : "old";
    this.followsOldBug = followsOldBug;
    this.#background = background;
  }

  add(found: Case): void {
    if (this.#cases.some(({ scenario }) => scenario.id === found.scenario.id)) return;
    this.#scenarios++;
    if (this.#isPerScenario && this.#sharedCases >= this.#enoughShared) return;
    // Any scenario may be the one in which only this build fails, so keep them all until one has proved that.
    const mayMatter = this.#isPerScenario && (hasManyCauses(this.observation) || this.state !== "new");
    if (mayMatter || this.#hasRoomFor(found)) this.#cases.push(found);
  }

  /**
   * Returns true if there is room to keep another scenario that showed the observation. Saved scenario files don't
   * count towards the limit, because their results say nothing about other scenarios.
   */
  #hasRoomFor(found: Case): boolean {
    const isSpent = (one: CountedCase) =>
      one.isShared || this.#isExplained(one) || (this.observation.lead && one.repeats > 0 && one.hits === 0);
    const isOpen = this.mayFail && !this.#background.seen.has("old", this.observation) && !this.isReworded;
    const cases = isOpen ? this.#counted.filter((one) => !isSpent(one)) : this.#cases;
    const general = cases.filter(({ scenario }) => !isSaved(scenario));
    return general.length < MAX_CASES || general.every(({ seconds }) => found.seconds < seconds);
  }

  #isExplained({ scenario, showings }: CountedCase): boolean {
    const { isExplained } = this.#background;
    return this.side === "mixed" && showings.every((trial) => isExplained(scenario, trial, this.observation));
  }

  get cases(): readonly Case[] {
    return this.#cases;
  }

  rule(): Ruling {
    const { observation, side, mayFail } = this;
    if (this.isShared) return { state: mayFail ? "in both" : null };
    const open = this.openCases;
    const [best] = open;
    if (!best) return { state: null };
    if (this.#proves(best) || this.#provingTrials) {
      if (!isFault(observation)) return { state: this.#isNewServerError(best) ? "new" : "differs" };
      return { state: side === "old" ? "fixed" : "new" };
    }
    if (this.#isSteadyOnNewNodes(best) && hasFewRuns(best)) return { state: "new", next: this.#lastRuns(best) };
    const next = this.#nextRound(open);
    if (open.some((one) => this.#isDecisive(one))) return { state: "undecided", next };
    if (mayFail) return { state: observation.lead ? "open lead" : "in both", next };
    const isLikely = observation.failure || (best.hits > 0 && best.hits === best.repeats);
    if (!isLikely || best.controls === 0) return { state: null, next };
    return { state: next && this.#isNewServerError(best) ? "undecided" : "unconfirmed", next };
  }

  get state(): State | null {
    return this.rule().state;
  }

  /** True if the other build has shown the observation too. */
  get isShared(): boolean {
    if (this.isReworded) return true;
    if (!this.#isPerScenario)
      return this.#background.seen.has(this.otherSide, this.observation) || this.#sharedCases === this.#cases.length;
    // If the observation repeats only on this build in any one scenario, the builds don't share it, whatever other
    // scenarios show.
    if (this.#counted.some((one) => !one.isShared && isUneven(one))) return false;
    return this.#sharedCases >= Math.min(this.#enoughShared, this.#cases.length);
  }

  /** True if the observation is a logged error that the other build has in other words. */
  get isReworded(): boolean {
    return this.rewording !== undefined;
  }

  /** The message that the other build gives this panic, if it has reworded it. */
  get panicInOtherWords(): string | undefined {
    const { wording } = this.#background.seen;
    return this.#cases.flatMap(({ scenario }) => wording.otherWordsOf(this.observation, scenario.id) ?? [])[0];
  }

  /** The texts of a reworded error in each build. */
  get rewording(): ReturnType<Wording["rewordingOf"]> {
    const { table, seen } = this.#background;
    const runsOf = ({ scenario, first }: Case) => [
      first,
      ...[this.side, this.otherSide].flatMap((side) => table.resultsOf(scenario, side)),
    ];
    return seen.wording.rewordingOf(this.observation, this.side, () => ({
      runs: this.#cases.flatMap(runsOf),
      controls: this.#cases.flatMap(({ scenario }) => table.resultsOf(scenario, "old")),
    }));
  }

  /** The scenarios in which only this build has shown the observation, the strongest evidence first. */
  get openCases(): CountedCase[] {
    if (this.isShared) return [];
    const rankOf = (one: CountedCase) => {
      if (this.#proves(one)) return 0;
      if (one.hits > 0) return 1;
      return one.repeats < MISSED_REPEATS ? 2 : 3;
    };
    return this.#counted
      .filter((one) => !one.isShared && !this.#isExplained(one))
      .sort((a, b) => rankOf(a) - rankOf(b) || a.seconds - b.seconds);
  }

  /** True if each case must be decided by itself, because the observation can have another cause or rate in each. */
  get #isPerScenario(): boolean {
    const { observation } = this;
    return this.mayFail && (hasManyCauses(observation) || observation.failure !== undefined || this.#mayHaveGrown);
  }

  get #mayHaveGrown(): boolean {
    return !hasManyCauses(this.observation) && this.#background.seen.mayHaveGrown(this.side, this.observation);
  }

  get #enoughShared(): number {
    const { observation } = this;
    if (observation.lead) return 1;
    // If the old build has shown only something alike, that says nothing about the next scenario.
    return hasManyCauses(observation) || this.#background.seen.has("old", observation) ? ENOUGH_SHARED : Infinity;
  }

  get #sharedCases(): number {
    return this.#counted.filter(({ isShared }) => isShared).length;
  }

  get #counted(): CountedCase[] {
    const { observation, side, otherSide } = this;
    const { table, seen } = this.#background;
    const all = this.#cases.map((found) => {
      const { scenario, first } = found;
      const shows = showing(observation, first);
      const repeats = table.resultsOf(scenario, side).filter((trial) => trial !== first);
      const own = tallyOf(repeats, shows);
      const other = tallyOf(table.resultsOf(scenario, otherSide), showingAlike(observation, first, otherSide, seen));
      const counts = { repeats: own.runs, hits: own.failed, controls: other.runs - other.failed };
      const tries = { own: own.tries, other: other.tries };
      return { ...found, ...counts, shared: other.failed, tries, showings: [first, ...repeats.filter(shows)] };
    });
    // Healthy nodes show many delays and odd answers, so their rates aren't worth the runs.
    const needsRate = this.mayFail && !(observation.lead && hasManyCauses(observation));
    const isCommon = needsRate && seen.isCommonOnOld(observation);
    const isShared = (one: (typeof all)[number]) => {
      if (seen.wording.otherWordsOf(observation, one.scenario.id) !== undefined) return true;
      if (!needsRate) return one.shared > 0;
      // Other scenarios speak for this one until a run of the old build disagrees.
      return hasRateOfOld([one]) || (one.controls === 0 && (isCommon || (one.shared > 0 && hasRateOfOld(all))));
    };
    return all.map((one) => ({ ...one, isShared: isShared(one) }));
  }

  /**
   * For each sampled trial except the one that first showed the observation: whether each build showed it in that
   * trial.
   */
  get #paired(): { readonly mine: boolean; readonly old: boolean | undefined }[] {
    const { observation } = this;
    const { sample, table } = this.#background;
    const others = this.side !== "old" ? sample.filter(({ first }) => first !== this.#cases[0]?.first) : [];
    return others.map(({ scenario, first }) => {
      const answers = table.resultsOf(scenario, "old").map(showing(observation, first));
      const isExplained = () => this.side === "mixed" && this.#background.isExplained(scenario, first, observation);
      return { mine: shownIn(first).has(observation) && !isExplained(), old: answers.includes(true) || answers[0] };
    });
  }

  /**
   * The counts of the other sampled trials, if they prove that only the new build shows the observation. A frequent bug
   * then needs no repeats. A trial counts as a hit only once the old build has run it without showing the observation.
   */
  get #provingTrials(): Counts | undefined {
    const paired = this.#paired;
    if (paired.some(({ old }) => old)) return undefined;
    // Test each prefix of the list of trials. A later trial counts as a miss until the old build has run it, and that
    // must not cancel what the earlier trials have proved.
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
   * Returns true if the builds have forked into separate chains in every run of a scenario without faults. Fewer
   * repeats are then enough: chance seldom causes such a fork, and each run is slow, because it waits for the nodes to
   * converge.
   */
  #isSteadySplit({ first, hits, repeats }: CountedCase): boolean {
    const isSplit = this.observation.failure?.expectation === compatibility.kind;
    return isSplit && first.run?.coverage.faults.length === 0 && hits === repeats;
  }

  /** Returns true for a crash or a broken rule that every repeat has shown, and that old nodes lack on the same chain. */
  #isSteadyOnNewNodes({ hits, repeats, shared }: CountedCase): boolean {
    const { observation } = this;
    const isSteady = hits === repeats && shared === 0 && !this.#mayBeOld && !hasManyCauses(observation);
    return this.side !== "old" && isSteady && this.#background.sparesOldNodes(observation);
  }

  /** Returns the runs that rule out chance for a bug that counts as new after few runs. Open doubts go first. */
  #lastRuns(one: CountedCase): Round | undefined {
    const round = this.#nextRound([one]);
    return round && { ...round, purpose: "difference" };
  }

  #proves(one: CountedCase): boolean {
    return isBeyondChance(one) || (this.#isSteadySplit(one) && hasFewRuns(one));
  }

  /** Returns true if the verdict depends on a case. */
  #isDecisive(one: CountedCase): boolean {
    const { observation } = this;
    const { seen } = this.#background;
    if (!this.mayFail) return false;
    if (this.#isFrequent || (!observation.failure && this.#mayHaveGrown)) return true;
    // Healthy nodes show many rare anomalies, so an anomaly must repeat before it affects the verdict.
    if (observation.lead) return isUneven(one) && isPromising(one);
    // A known bug that is presumed to be old counts if only the new build repeats it. The presumption can be wrong,
    // because a fix may not change the version number, and a saved scenario has its own settings.
    if (!observation.failure && seen.isPresumedOld(observation)) return isUneven(one) && !isRare(one);
    return !isRare(one) || !(this.#mayBeOld || this.#isOfOldNode(one));
  }

  get #mayBeOld(): boolean {
    const { seen } = this.#background;
    return this.followsOldBug || seen.has("old", this.observation) || seen.isPresumedOld(this.observation);
  }

  /** Returns true if only one run has shown the observation, and only on a node of the old build. */
  #isOfOldNode({ scenario, first, hits }: CountedCase): boolean {
    // In an upgrade, which has no trial number, the same node runs both builds.
    if (hits > 0 || this.#scenarios > 1 || scenario.trial === undefined) return false;
    return this.isUnseenOnNew && isOfOldNode(this.observation, first);
  }

  /**
   * Returns the next runs for the strongest case that more runs can help to decide. Cases that affect the verdict go
   * first.
   */
  #nextRound(open: readonly CountedCase[]): Round | undefined {
    const helped = open.flatMap((one) => {
      const tries = this.#triesFor(one);
      return tries ? { one, tries } : [];
    });
    const urgent = helped.filter(({ one }) => this.#isUrgent(one));
    // Sort by the total time to prove the bug: a short scenario that fails only sometimes can need more time than the
    // original trial.
    if (urgent[0] && urgent[0].one.hits > 0 && urgent[0].one.hits < urgent[0].one.repeats)
      urgent.sort((a, b) => a.one.seconds * runsToProve(a.one) - b.one.seconds * runsToProve(b.one));
    const chosen = urgent[0] ?? helped[0];
    if (!chosen) return undefined;
    const { one, tries } = chosen;
    const { scenario, first, seconds } = one;
    // The run that first showed the observation doesn't count as a repeat.
    const own = tries.own + Number(this.#background.table.resultsOf(scenario, this.side).includes(first));
    const round: Round = {
      purpose: this.#isUrgent(one) ? "confirm" : "difference",
      wanted: [
        { scenario, side: this.otherSide, runs: tries.other },
        { scenario, side: this.side, runs: own },
      ],
      seconds,
      proofRuns: Math.max(USUAL_PROOF_RUNS, tries.own + tries.other),
      // The table of known bugs describes earlier builds, so the old build nearly always has such a bug too. A bug that a
      // repeat has missed needs so many runs that it would leave no time to find others.
      mayWait: this.observation.topic === "known bug" || open.some(({ hits, repeats }) => hits < repeats),
    };
    return { ...round, ...(this.#aloneFirst(one) ?? this.#smallerFirst(one)) };
  }

  #isUrgent(one: CountedCase): boolean {
    const { repeats, hits, controls, tries } = one;
    if (this.#isDecisive(one)) return isPromising(one) || repeats < MISSED_REPEATS;
    // Favour a difference that showed in every run. Healthy builds have dozens of answers that differ only now and
    // then.
    return this.observation.value !== "" && controls > 0 && controls === tries.other && hits === tries.own;
  }

  /**
   * Returns the total number of reruns that each build should have after the next step; undefined if more can't help.
   */
  #triesFor(one: CountedCase): CountedCase["tries"] | undefined {
    const { observation } = this;
    const { tries, repeats, hits, controls, shared } = one;
    const isDecisive = this.#isDecisive(one);
    const isOtherBlind = controls === 0 && tries.other - shared >= (isDecisive ? MAX_BLIND : 1);
    const isOwnBlind = repeats === 0 && tries.own >= MAX_BLIND;
    // Only repeats can show that the new build hasn't made this failure frequent, so start them all at once.
    const mayBeRare = hits === 0 && (controls > 0 || isOtherBlind) && this.#mayBeOld;
    const lacksRepeats = repeats < QUIET_REPEATS && tries.own - repeats < MAX_BLIND;
    if (isDecisive && lacksRepeats && (mayBeRare || this.#isOfOldNode(one)))
      return { own: tries.own + QUIET_REPEATS - repeats, other: 0 };
    if (isOtherBlind || isOwnBlind) return undefined;
    if (observation.value !== "" && !isFault(observation) && !mayStillDiffer(one)) return undefined;
    // Start with one run of the other build, which usually shows whether it has the observation too.
    if (controls === 0) return { own: 0, other: tries.other + 1 };
    const fewest = Math.min(tries.own, tries.other);
    if (fewest < FEW_RUNS && (this.#isSteadySplit(one) || this.#isSteadyOnNewNodes(one)))
      return { own: FEW_RUNS, other: FEW_RUNS };
    // A single repeat usually decides the matter, so start with one. Skip this step for a crash or a rule violation,
    // which is more likely to repeat than a delay. That also holds after an upgrade, because such a failure doesn't
    // depend on two builds interacting.
    const isOfOneBuild = this.side !== "mixed" || one.scenario.trial === undefined;
    const willRepeat = isOfOneBuild && observation.failure && roleOf(observation.failure) !== "symptom";
    if (repeats === 0 && !(isDecisive && (willRepeat || this.#isFrequent))) return { own: tries.own + 1, other: 0 };
    // A bug that is only presumed to be old still gets a few repeats, which may disprove that.
    if (!isDecisive && !isPromising(one)) {
      const isUntested = this.#background.seen.isPresumedOld(observation) && tries.own < MISSED_REPEATS;
      return isUntested ? { own: MISSED_REPEATS, other: 0 } : undefined;
    }
    const runs = LOOKS.find((count) => count > fewest);
    // A failure of the old build gets more runs than a mere difference, because the new build may have fixed it.
    const isWorthMore = isDecisive || observation.failure !== undefined;
    return runs && (isWorthMore || runs <= MAX_RUNS_OF_DIFFERENCE) ? { own: runs, other: runs } : undefined;
  }

  /** A run of each build alone shows which one causes a mixed network's failure, and provides the finding's file. */
  #aloneFirst({ scenario }: Case): Partial<Round> | undefined {
    if (this.side !== "mixed" || !this.observation.failure || scenario.trial === undefined) return undefined;
    const untried = ALONE.filter((side) => this.#background.table.resultsOf(scenario, side).length === 0);
    // These runs go before the repeats of other failures, because they tell the most.
    return untried.length > 0
      ? { wanted: untried.map((side) => ({ scenario, side, runs: 1 })), seconds: 0 }
      : undefined;
  }

  /**
   * Looks for a smaller scenario with the same failure. That saves time, because proving a bug new takes at least 8
   * runs.
   */
  #smallerFirst(chosen: CountedCase): Partial<Round> | undefined {
    const { observation, side } = this;
    const { table, smaller } = this.#background;
    const [original] = this.#cases;
    if (side === "old" || !observation.failure || hasManyCauses(observation) || !original) return undefined;
    if (this.#isOfOldNode(chosen)) return undefined;
    // A small scenario that was made for another failure may already have shown this failure too.
    const small = this.#cases.find(({ scenario }) => scenario.isShort);
    if (!small) {
      this.#smaller ??= smaller(original, observation.failure);
      const untried = this.#smaller.find((scenario) => table.resultsOf(scenario, side).length === 0);
      return untried && { wanted: [{ scenario: untried, side, runs: 1 }], seconds: 0 };
    }
    // Ask for two runs of the small scenario. With only one, a longer scenario that has repeated the failure would rank
    // higher.
    const { scenario, seconds } = small;
    if (seconds > chosen.seconds || table.resultsOf(scenario, side).length > 1) return undefined;
    const wanted = [
      { scenario, side, runs: 2 },
      { scenario, side: this.otherSide, runs: 1 },
    ];
    return { wanted, seconds, proofRuns: USUAL_PROOF_RUNS };
  }

  /** True if a mixed network has shown something that neither its new nodes nor the new build alone have shown. */
  get isUnseenOnNew(): boolean {
    if (this.side !== "mixed" || this.#background.seen.has("new", this.observation)) return false;
    return !this.#failingBuilds.has("new");
  }

  /** True if the first run of each case has the failure only on new nodes, or if the other nodes refused its block. */
  get sparesOldNodes(): boolean {
    if (this.#cases.some(({ first }) => causesSplit(first, this.name))) return true;
    return this.#failingBuilds.has("new") && !this.#failingBuilds.has("old");
  }

  /** The builds of the nodes that have the failure in the first run of each case. */
  get #failingBuilds(): Set<"old" | "new"> {
    const buildsIn = (trial: Trial) => listFailures(trial, this.observation).flatMap((one) => listBuilds(one, trial));
    return new Set(this.#cases.flatMap(({ first }) => buildsIn(first)));
  }

  describe(): Description {
    const { observation, side } = this;
    const { topic, subject, value, failure, lead } = observation;
    const { seen } = this.#background;
    const [best] = this.openCases;
    const known = topic === "known bug" ? seen.knownFaults.find(({ id }) => id === subject)?.title : undefined;
    const counts = side === "old" ? undefined : (this.#provingTrials ?? best);
    const common = {
      observation,
      best: best && { ...best, side },
      title:
        isFault(observation) || this.#isNewServerError(best)
          ? observationTitle(observation, best?.first, known)
          : undefined,
      counts: counts && {
        hits: counts.hits,
        repeats: counts.repeats,
        controls: counts.controls,
        ...(counts.shared && { shared: counts.shared }),
      },
      route: value === "" ? undefined : routeIn(subject),
    };
    const evidence = best && this.#evidenceOf(best);
    if (this.state === "in both") {
      const words = this.panicInOtherWords;
      const reworded = words && `the other build panics at the same place with "${words}"`;
      const ofOldNode =
        best && this.#isOfOldNode(best) ? `only a node of the old build has shown it, ${evidence}` : undefined;
      const doubt =
        ofOldNode ??
        evidence ??
        reworded ??
        (this.isUnseenOnNew ? "no run of the new build alone has shown it" : undefined);
      const isWeak = failure
        ? !seen.isCommonOnOld(observation)
        : hasManyCauses(observation) || !seen.has("old", observation);
      return { ...common, what: value || known, evidence: doubt && `presumed: ${doubt}`, isWeak: isWeak || undefined };
    }
    const logged = topic === "error" ? `only in the logs${WHERE[side] || " of the new build"}` : lead?.text;
    return { ...common, what: value === "" ? (known ?? logged ?? failure?.summary) : this.#changeIn(best), evidence };
  }

  #evidenceOf(best: CountedCase): string {
    const { side, otherSide } = this;
    const trials = this.#provingTrials;
    const { hits, repeats, controls, shared = 0 } = trials ?? best;
    const seen = this.#scenarios > 1 ? `seen in ${this.#scenarios} scenarios` : "seen once";
    const tries = trials ? counted(controls, "other trial") : counted(repeats, "repeat");
    const own = `${repeats > 0 ? `in ${hits} of ${tries}` : seen}${WHERE[side]}`;
    const others = controls + shared;
    if (others > 0) return `${own}, and in ${shared} of ${counted(others, "run")} of the ${otherSide} build`;
    const why = this.#background.table.resultsOf(best.scenario, otherSide).at(-1)?.why;
    if (!why) return `${own}, and not tried on the ${otherSide} build`;
    return `${own}, and the ${otherSide} build's run couldn't decide it: ${wholeWords(why, REASON_CHARACTERS)}`;
  }

  /**
   * Returns the old build's values that differ from the observed one. Values from the scenario of `best` are preferred.
   */
  #oldValuesIn(best: Case | undefined): readonly string[] {
    const { observation } = this;
    const { table, seen } = this.#background;
    const controls = best ? table.resultsOf(best.scenario, "old") : [];
    const here = [...new Set(controls.flatMap((trial) => shownIn(trial).of(observation)))];
    return (here.length > 0 ? here : seen.by.old.of(observation)).filter((one) => one !== observation.value);
  }

  /** Returns true if the observation is a request's status, and only the new build gives it a server error. */
  #isNewServerError(best: Case | undefined): boolean {
    const { topic, value } = this.observation;
    const hasError = (statuses: string) => statuses.split(FIELD_SEPARATOR).some((status) => Number(status) >= 500);
    return topic === "status" && hasError(value) && !this.#oldValuesIn(best).some(hasError);
  }

  /** Describes how the observed value differs from the old build's value. */
  #changeIn(best: Case | undefined): string {
    const { topic, value } = this.observation;
    const old = this.#oldValuesIn(best);
    if (old.length === 0) return value;
    const [mine, theirs] = [value.split(FIELD_SEPARATOR), old.flatMap((one) => one.split(FIELD_SEPARATOR))];
    const [lost, gained] = [theirs.filter((one) => !mine.includes(one)), mine.filter((one) => !theirs.includes(one))];
    if (topic !== "fields" || lost.length + gained.length === 0)
      return `${value}, but ${old.join(" or ")} on the old build`;
    return [lost.length > 0 && `lacks ${names(lost)}`, gained.length > 0 && `adds ${names(gained)}`]
      .filter(Boolean)
      .join("; ");
  }
}

/**
 * Returns true if the remaining runs could still prove that the builds differ. This is for observations that aren't
 * failures.
 */
function mayStillDiffer({ tries, repeats, hits, controls }: CountedCase): boolean {
  const left = (runs: number) => Math.max(0, MAX_RUNS_OF_DIFFERENCE - runs);
  const own = left(tries.own);
  return isBeyondChance({ repeats: repeats + own, hits: hits + own, controls: controls + left(tries.other) });
}
