/** Opens a question for each failure or difference that a comparison sees, and records the scenarios that showed it. */

import { getOrMake } from "../../core/get-or-make.ts";
import { LOAD_MS } from "../../expectations/compatibility.ts";
import { coverage } from "../../expectations/coverage.ts";
import type { Side } from "../runs/entries.ts";
import type { Scenario, Table } from "../runs/table.ts";
import type { Failure } from "../triage/failure.ts";
import { roleOf } from "../triage/identity.ts";
import {
  findingOf,
  isFault,
  listFailures,
  type Observation,
  observationsOf,
  shownIn,
  wasJudged,
} from "../triage/observations.ts";
import { isAccepted } from "../triage/stored-names.ts";
import { listFollowers } from "../triage/symptoms.ts";
import type { Trial } from "../trial.ts";
import { Decider, type DeciderOptions } from "./decider.ts";
import { type Case, isSaved } from "./question.ts";
import { USUAL_PROOF_RUNS } from "./rules/chance.ts";
import { Compatibility, type WayScenarios } from "./rules/compatibility.ts";
import { DisagreementQuestion, disagreementKey, disagreementsOf } from "./rules/disagreement.ts";
import { type Background, ObservationQuestion, observationKey } from "./rules/observation.ts";
import { swapOf } from "./scenarios.ts";
import type { Seen } from "./seen.ts";
import { followsSplit, isSplit, refusalIn, SPLIT, splitIn } from "./split.ts";
import { Symptoms } from "./symptoms.ts";

interface Options extends DeciderOptions, Pick<Background, "smaller"> {
  readonly seen: Seen;
  /**
   * False if some trials have only one validator. Such trials can't compare answers, because that takes two validators.
   */
  readonly hasTwoValidators: boolean;
}

export class Questions {
  readonly seen: Seen;
  readonly symptoms = new Symptoms();
  readonly decider: Decider;
  /**
   * The earliest trials that ran to their end. The old build runs them too, which can prove that a frequent bug is new.
   */
  readonly sample: Case[] = [];
  /** Null if the builds are identical. */
  compatibility: Compatibility | null = null;
  /**
   * The first failure in which old and new nodes forked into separate chains, if `--accept` lists that as intended. The
   * comparison then runs each build in a network of its own.
   */
  acceptedSplit: Failure | undefined;
  readonly #options: Options;
  readonly #table: Table;
  readonly #background: Background;
  readonly #observations = new Map<string, ObservationQuestion>();
  readonly #disagreements = new Map<string, DisagreementQuestion>();
  /** For each symptom's question, the further symptoms that their runs have put down to it. */
  readonly #followers = new Map<ObservationQuestion, (readonly [Observation, Case])[]>();
  #splits: readonly ObservationQuestion[] | undefined;

  constructor(options: Options) {
    const { seen, queue, smaller } = options;
    this.seen = seen;
    this.decider = new Decider(this.symptoms, options);
    this.#options = options;
    this.#table = queue.table;
    const isExplained: Background["isExplained"] = (scenario, trial, observation) =>
      this.#isExplained(scenario, trial, observation);
    const sparesOldNodes = (observation: Observation) =>
      this.#observations.get(observationKey("mixed", observation))?.sparesOldNodes === true;
    this.#background = { table: queue.table, sample: this.sample, seen, smaller, isExplained, sparesOldNodes };
  }

  get observations(): readonly ObservationQuestion[] {
    return [...this.#observations.values()];
  }

  get disagreements(): readonly DisagreementQuestion[] {
    return [...this.#disagreements.values()];
  }

  /**
   * The open questions about nodes of a mixed network that ended up on different chains. The first has the best
   * evidence. Questions that `accept` lists are left out.
   */
  get splits(): readonly ObservationQuestion[] {
    this.#splits ??= this.#findSplits();
    return this.#splits;
  }

  #findSplits(): ObservationQuestion[] {
    const all = this.observations
      .filter(({ side, observation }) => side === "mixed" && isSplit(observation.failure))
      .filter(
        ({ name, state }) => (state === "new" || state === "undecided") && !isAccepted(name, this.#options.accept),
      );
    // A failure after an upgrade may come from the node's stored state.
    const ofMixing = all.filter(({ openCases: [best] }) => best && swapOf(best.scenario));
    const main = ofMixing.find(({ state }) => state === "new") ?? ofMixing[0];
    return main && !this.acceptedSplit ? [main, ...all.filter((other) => other !== main)] : [];
  }

  /** The questions that get no ruling of their own, because an open chain split explains what their runs showed. */
  get sequelsOfSplit(): ObservationQuestion[] {
    const follows = ({ cases, observation }: ObservationQuestion) =>
      cases.some(({ first }) => this.#followsOpenSplit(first, observation));
    return this.observations.filter((one) => one.side === "mixed" && follows(one) && one.state === null);
  }

  /** Returns the error with which a node has probably refused the other build's block. */
  refusalIn({ scenario, first }: Case): ReturnType<typeof refusalIn> {
    return refusalIn(first, this.#table.resultsOf(scenario, "old"));
  }

  /** False if the builds can't share a network, so that each must run alone. */
  get sharesChain(): boolean {
    return this.#options.hasTwoValidators && this.compatibility?.canMix !== false && !this.acceptedSplit;
  }

  /**
   * True while the first round of trials has priority over the reruns that confirm bugs. Reruns go first until they
   * could have confirmed one bug, and then get one run per trial. Once the comparison has failed, they always wait,
   * because they can't change its verdict.
   */
  get mayProofsWait(): boolean {
    const { trial = [], confirm = [] } = Object.groupBy(this.#table.rows, ({ purpose }) => purpose);
    // Don't count the first run of each compatibility test as a rerun.
    const tests = new Set(confirm.flatMap(({ scenario }) => this.compatibility?.wayOf({ id: scenario }) ?? []));
    return this.decider.hasFailed || confirm.length - tests.size >= USUAL_PROOF_RUNS + trial.length;
  }

  /** Asks whether two different builds can work together. */
  openCompatibility(scenarios: WayScenarios, isFirstShard: boolean): void {
    const isOld = (observation: Observation) => this.seen.has("old", observation);
    this.compatibility = new Compatibility(scenarios, this.#table, isOld, isFirstShard);
    this.decider.questions.push(...this.compatibility.questions);
  }

  /** Records a finished run. */
  take(found: Case, side: Side): void {
    const { scenario, first: trial } = found;
    this.seen.add(found, side);
    this.symptoms.add(scenario.id, side, trial);
    if (side === "mixed" && swapOf(scenario) && this.compatibility && isAccepted(SPLIT, this.#options.accept))
      this.acceptedSplit ??= splitIn(trial);
    for (const observation of observationsOf(trial)) {
      if (!this.#raisesQuestion(observation, found, side)) continue;
      const open = () => this.#opened(new ObservationQuestion(observation, side, this.#background));
      getOrMake(this.#observations, observationKey(side, observation), open).add(found);
    }
    this.#takeFollowers(found, side);
    this.takeDisagreements(found);
  }

  /**
   * A run puts a node's later symptoms down to its first one, which is only a guess. So they get their own questions
   * once the first one turns out to be old, or if the user has accepted it.
   */
  #takeFollowers(found: Case, side: Side): void {
    for (const [follower, cause] of side === "old" ? [] : listFollowers(found.first.failures)) {
      const question = this.#observations.get(observationKey(side, findingOf(cause)));
      if (question) getOrMake(this.#followers, question, () => []).push([findingOf(follower), found]);
    }
    for (const [cause, followers] of this.#followers) {
      const isOld = cause.state === "in both";
      if (!isOld && !isAccepted(cause.name, this.#options.accept)) continue;
      this.#followers.delete(cause);
      for (const [observation, itsCase] of followers) {
        const open = () => this.#opened(new ObservationQuestion(observation, cause.side, this.#background, isOld));
        getOrMake(this.#observations, `follower ${observationKey(cause.side, observation)}`, open).add(itsCase);
      }
    }
  }

  /** Records only the disagreements of a run. They count even if the time budget cut the run off. */
  takeDisagreements(found: Case): void {
    for (const disagreement of disagreementsOf(found.first)) {
      const open = () => this.#opened(new DisagreementQuestion(disagreement, this.#table));
      const question = getOrMake(this.#disagreements, disagreementKey(disagreement), open);
      question.add({ ...found, disagreement, swapped: swapOf(found.scenario) });
    }
    this.#splits = undefined;
    this.decider.review();
  }

  #opened<Opened extends ObservationQuestion | DisagreementQuestion>(question: Opened): Opened {
    this.decider.questions.push(question);
    return question;
  }

  #raisesQuestion(observation: Observation, { scenario }: Case, side: Side): boolean {
    // Ignore harmless differences between separate runs if the builds can share a chain: comparing their answers within
    // one run finds more, and needs fewer runs.
    if (!isFault(observation) && (this.sharesChain || side === "mixed")) return false;
    if (side === "new") return true;
    // Ignore skipped faults in an upgrade scenario. Its control run on the old build has different faults, so it can't
    // show whether the old build would skip the same ones.
    if (side === "mixed") return swapOf(scenario) !== undefined || observation.lead?.expectation !== coverage.kind;
    // The control run of an upgrade has only the old build, so there is no run of the new build to compare it with.
    if (scenario.trial === undefined && this.#table.resultsOf(scenario, "mixed").length > 0) return false;
    // If a value has changed, the question about the new build's value covers that, so the old value needs no question.
    if (observation.value !== "") return false;
    // An anomaly that only the old build shows isn't reported as a fixed bug, so checking it would only delay the
    // trials.
    return !(observation.lead && this.sharesChain);
  }

  /**
   * Returns true if an observation in a network with both builds is already explained, either by an incompatibility of
   * the builds or by a run of the new build alone.
   */
  #isExplained(scenario: Scenario, trial: Trial, observation: Observation): boolean {
    const way = this.compatibility?.wayOf(scenario);
    // An upgrade of all nodes leaves no old node, so the chain can't split between the builds.
    const isUpgrade = way === "upgrade" || way === "upgrade with Blend" || way === "rollback";
    // A crash on the other build's database counts as an incompatibility, but any other crash is a bug.
    const mayBeWay = roleOf(observation.failure) !== "crash" || (isUpgrade && comesWhileLoading(trial, observation));
    if (mayBeWay && this.compatibility?.speaksFor(scenario, trial)) return true;
    if (!isUpgrade && this.#isPartOfSplit(scenario, trial, observation)) return true;
    const state = this.#observations.get(observationKey("new", observation))?.state;
    return state === "new" || state === "undecided";
  }

  #followsOpenSplit(trial: Trial, observation: Observation): boolean {
    if (isSplit(observation.failure) || !followsSplit(trial, observation)) return false;
    return this.splits.some((split) => shownIn(trial).has(split.observation));
  }

  /** Returns true if a split of the builds that is accepted or reported can have caused an observation. */
  #isPartOfSplit(scenario: Scenario, trial: Trial, observation: Observation): boolean {
    const follows = this.acceptedSplit ? followsSplit(trial, observation) : this.#followsOpenSplit(trial, observation);
    if (!follows) return false;
    // Don't blame a rule violation on the fork until the new build has run the scenario alone. If that run violates the
    // rule too, the violation is investigated separately.
    const { failure } = observation;
    const needsRun = failure && roleOf(failure) === "proof" && !isSplit(failure) && scenario.trial !== undefined;
    return !needsRun || this.#table.resultsOf(scenario, "new").some(wasJudged);
  }

  /** Waits until a failure is decided or the budget ends. Returns true if it is old, or a symptom of another new bug. */
  async needsNoShrinking(failure: Failure): Promise<boolean> {
    const observation = findingOf(failure);
    // The run that shows the failure may not have been processed yet.
    await Promise.resolve();
    const question = this.#observations.get(observationKey("new", observation));
    if (!question) return this.seen.has("old", observation);
    // Wait for the other investigations that still run a saved scenario file, because shrinking may rewrite that file.
    const files = question.openCases.map(({ scenario }) => scenario).filter(isSaved);
    const sharesFile = (other: ObservationQuestion) =>
      files.length > 0 && other.openCases.some(({ scenario }) => files.includes(scenario));
    await this.decider.settled([question, ...this.observations.filter(sharesFile)]);
    return question.state === "in both" || this.decider.isSymptom(question);
  }
}

/** Returns true if a run's nodes have this crash only while they load their chain after a restart. */
function comesWhileLoading(trial: Trial, crash: Observation): boolean {
  return listFailures(trial, crash).every(
    ({ trace }) => (trace?.atMs ?? Infinity) - (trace?.story?.restartedAt ?? -Infinity) <= LOAD_MS,
  );
}
