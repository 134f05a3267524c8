/**
 * Checks whether the old build also shows what a search finds in the new build. The comparison's runs are made in
 * parallel with the search's trials.
 */

import { CodedError } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { coverage } from "../../expectations/coverage.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { RefusedPlan } from "../../plan/written.ts";
import type { Findings } from "../explore/findings.ts";
import { type FindingsOptions, type SavedRun, savedRun } from "../explore/saved-scenarios.ts";
import type { Space } from "../generate/space.ts";
import { isSameBuild, type Observed } from "../observed.ts";
import type { Purpose, Side } from "../runs/entries.ts";
import { resultsOf, times, timesWhile } from "../runs/measure.ts";
import type { Queue } from "../runs/queue.ts";
import type { EndedRun, Scenario } from "../runs/table.ts";
import type { Failure } from "../triage/failure.ts";
import {
  findingNamed,
  findingOf,
  hasManyCauses,
  isAccepted,
  isFault,
  nameOf,
  type Observation,
  observationsOf,
  wasJudged,
} from "../triage/observations.ts";
import { failedToStart } from "../triage/start-failure.ts";
import { asError, hasEndedEarly, isCutByItsTheme, type StoppingRule, type Trial } from "../trial.ts";
import type { BothBuilds } from "../workers/protocol.ts";
import { Disputes } from "./disputes.ts";
import { compareMetrics, MIN_PAIRS, type Pair, pairsOf } from "./metrics.ts";
import { rankOfRound } from "./rounds.ts";
import { runLine } from "./run-line.ts";
import { ALONE, type Builds, NO_TRIAL, Scenarios, swapOf } from "./scenarios.ts";
import { Seen } from "./seen.ts";
import { followsSplit, SPLIT, splitIn } from "./split.ts";
import { type Background, type FirstRun, isSaved, keyOf, type Round, Suspect } from "./suspect.ts";
import { Symptoms } from "./symptoms.ts";
import { Together, WAYS } from "./together.ts";

export interface Against {
  readonly builds: Builds;
  /** The names of intended changes. */
  readonly accept: readonly string[];
}

interface Options extends FindingsOptions {
  readonly space: Space;
  readonly shard: { readonly index: number };
  readonly untilFailure: boolean;
  readonly differences?: Readonly<Record<string, string>>;
  readonly queue: Queue;
  readonly findings: Findings;
}

/** The limit on sampled trials. The old build would never run most further trials, so they would prove nothing. */
const MAX_SAMPLED = 11;
/** One in this many trials is repeated with an upgrade and a rollback of one node. */
const UPGRADE_EVERY = 6;
/** Each build is timed up to this often, while a metric seems to have changed. */
const MAX_PAIRS = 8;

export class Comparison {
  readonly builds: Builds;
  readonly seen: Seen;
  readonly identities: Partial<Record<Side, Observed["build"]>> = {};
  readonly disputes: Disputes;
  readonly symptoms = new Symptoms();
  /** False if the routes of these nodes aren't described, so that no answer can be compared. */
  readonly hasRoutes: boolean;
  /** The tests of whether the builds can work together. Null if they are identical. */
  together: Together | null = null;
  /** True if the runs so far prove a new bug that `--accept` doesn't cover. */
  hasFailed = false;
  /** True if `--until-failure` has ended the search. */
  hasEnded = false;
  /** The number of trials that a failure has ended early, even without old nodes. */
  cutTrials = 0;
  /** The number of trials of a theme that the builds seemed not to support. */
  lackingTrials = 0;
  /** The first split of the builds, if `--accept` takes it. The builds then run apart, so that the rest is judged. */
  acceptedSplit: Failure | undefined;
  readonly queue: Queue;
  readonly #options: Options;
  readonly #accept: readonly string[];
  /** Only the answers of validators are compared. */
  readonly #leastValidators: number;
  readonly #scenarios: Scenarios;
  readonly #calm: Scenario;
  readonly #timed: Scenario;
  readonly #suspects = new Map<string, Suspect>();
  readonly #investigations = new Map<Suspect, Promise<void>>();
  /**
   * Caches each suspect's next round. The queue asks thousands of suspects repeatedly, but only a run changes the
   * answer.
   */
  readonly #rounds = new Map<Suspect, Round | null>();
  /** Caches the names of the suspects that are symptoms of others. */
  #grouped: ReadonlyMap<string, string> | undefined;
  readonly #sample: FirstRun[] = [];
  readonly #background: Background;
  #testingMix: Promise<void> | undefined;
  #testingUpgrades: Promise<void> | undefined;
  #isStarted = false;
  #trials = 0;

  constructor({ builds, accept }: Against, options: Options) {
    const { space, setting, queue, session } = options;
    this.builds = builds;
    this.queue = queue;
    const resolved = setting.planner.resolve(space.base);
    const nodeKind = setting.planner.kindOf(resolved);
    this.#leastValidators =
      space.nodes[0] - resolved.plan.topology.nodes.filter(({ role }) => role === "executor").length;
    this.seen = new Seen(space.base, nodeKind);
    this.hasRoutes = nodeKind.chain?.routes !== undefined;
    this.#options = options;
    this.#accept = accept;
    this.#scenarios = new Scenarios(space, builds, setting.planner);
    this.#calm = this.#scenarios.of({ type: "document", document: this.#scenarios.calm }, NO_TRIAL);
    this.#timed = this.#scenarios.timed;
    this.disputes = new Disputes(queue, (text) => session.log(text));
    this.#background = {
      table: queue.table,
      sample: this.#sample,
      hasShown: (side, observation) => this.seen.has(side, observation),
      isPresumedOld: (observation) => this.seen.isPresumedOld(observation, this.identities.old?.version ?? ""),
      wording: this.seen.wording,
      isExplained: (sighting, observation) => this.#isExplained(sighting, observation),
    };
    queue.listeners.push((ended) => this.#take(ended));
  }

  /**
   * Runs each build without traffic and faults.
   * @throws CodedError NR-NODE-PROGRAM, RefusedPlan
   */
  async begin(): Promise<void> {
    const { session, queue } = this.#options;
    session.status = () => "checking that both builds start";
    for (const side of ALONE) queue.spawn(this.#checkStart(side));
    await queue.finish();
    // Nothing identifies an old build without a version.
    if (this.identities.old) this.seen.recall(queue.table);
    if (this.isSameFile) session.note("both builds are identical, so no upgrade is tested");
    else this.together = new Together(this.#scenarios, queue.table, (one) => this.seen.has("old", one));
  }

  async #checkStart(side: "old" | "new"): Promise<void> {
    const keeps = ({ verdict }: Trial) => side === "new" && verdict === "failed";
    const onRefusal = (thrown: unknown) => {
      throw thrown;
    };
    const job = this.#calm.jobFor(side, 1);
    const trial = await this.queue.run("start", { job, side, scenario: this.#calm, keeps, onRefusal });
    this.identities[side] = trial.run?.observed?.build ?? null;
    if (trial.verdict !== "error" && !failedToStart(trial)) return;
    const differences = Object.values((side === "new" && this.#options.differences) || {});
    const message = [`the ${side} build forms no network: ${trial.why}`, ...differences].join("; ");
    throw new CodedError("NR-NODE-PROGRAM", message, {
      hint: "nomos-run doctor --node-bin FILE shows what a build lacks.",
    });
  }

  get isSameFile(): boolean {
    return isSameBuild(this.identities.old, this.identities.new);
  }

  /** False if the builds can't share a network, so that each must run alone. */
  get sharesChain(): boolean {
    return this.#leastValidators > 1 && this.together?.canMix !== false && !this.acceptedSplit;
  }

  /** Waits until it is known whether the builds can share a chain. Returns the builds for each trial if they can. */
  async bothBuilds(): Promise<BothBuilds | undefined> {
    await this.#testingMix;
    return this.sharesChain ? { builds: this.builds } : undefined;
  }

  /** Starts all investigations that need no trial. */
  start(savedRuns: readonly SavedRun[]): void {
    const { queue, findings, shard } = this.#options;
    this.#isStarted = true;
    for (const trial of queue.table.resultsOf(this.#calm, "new"))
      if (findings.isNew(trial)) findings.add(trial, NO_TRIAL);
    for (const run of savedRuns) if (run.state !== "skipped") this.#compareSaved(run);
    for (const suspect of this.#suspects.values()) this.#investigate(suspect);
    const runAgain = async (scenario: Scenario, side: Side) => {
      const before = queue.table.resultsOf(scenario, side).length;
      return (await this.#measure("confirm", scenario, side, times(before + 1))).length > before;
    };
    this.#testingMix = this.together?.testMixing(runAgain);
    if (shard.index === 1) this.#testingUpgrades = this.together?.testUpgrades(runAgain);
    queue.spawn(Promise.all([this.#testingMix, this.#testingUpgrades]));
  }

  #compareSaved({ path, trial, bugs, seconds = 0 }: SavedRun): void {
    const clock = trial.run && !trial.run.clock && ({ isInRealTime: true } as const);
    const proofs = trial.run?.document.proofs && ({ hasRealProofs: true } as const);
    const scenario = {
      ...this.#scenarios.of({ type: "file", file: this.#options.session.shown(path), round: 1, ...clock, ...proofs }),
      renamed: (ran: Trial) => savedRun(path, ran, this.#options).trial,
    };
    this.#observe({ scenario, first: trial, seconds }, "new");
    const subjects = trial.failures.map((failure) => findingOf(failure).subject);
    // If the saved file no longer shows its bug, run it on the old build to confirm that the new build fixed it.
    if (bugs.some((bug) => !subjects.includes(findingNamed(bug).subject)))
      this.queue.spawn(this.#measure("confirm", scenario, "old", times(1)));
  }

  /** Runs each build alone, because the rate of blocks and the time of inclusion belong to a whole network. */
  async #time(): Promise<void> {
    const suspectsMetric = () => compareMetrics(this.pairs).some(({ outcome }) => outcome === "unconfirmed");
    for (let runs = 1; runs <= MIN_PAIRS || (runs <= MAX_PAIRS && suspectsMetric()); runs++)
      await Promise.all(ALONE.map((side) => this.#measure("difference", this.#timed, side, times(runs))));
  }

  async #upgradeWithin(document: WrittenDocument): Promise<void> {
    await this.#testingUpgrades;
    if (this.together?.resultOf("rollback").is !== "working" || document.snapshot !== undefined) return;
    const scenario = this.#scenarios.upgradeWithin(document);
    if (scenario) await this.#measure("difference", scenario, "mixed", times(1));
  }

  /** Runs a suspect's scenarios on both sides, round by round, until it is decided. */
  async #decide(suspect: Suspect): Promise<void> {
    await this.#trySmaller(suspect);
    for (
      let round = this.#nextRoundOf(suspect);
      round && !this.queue.signalOf(round.purpose).aborted;
      round = this.#nextRoundOf(suspect)
    ) {
      const { sighting, purpose, runs } = round;
      const { scenario, first } = sighting;
      const rank = rankOfRound(sighting.seconds, runs.own + runs.other);
      // A run of the new build alone shows which build causes the failure, and provides the finding's scenario file.
      if (suspect.side === "mixed" && suspect.observation.failure && scenario.trial !== undefined)
        await Promise.all(ALONE.map((side) => this.#measure(purpose, scenario, side, times(1), rank)));
      const isCurrent = (now = this.#nextRoundOf(suspect)) => now?.sighting === sighting && now.purpose === purpose;
      // The run that first showed the observation doesn't count as a repeat.
      const own = runs.own + Number(this.queue.table.resultsOf(scenario, suspect.side).includes(first));
      await Promise.all([
        this.#measure(purpose, scenario, suspect.otherSide, timesWhile(runs.other, isCurrent), rank),
        this.#measure(purpose, scenario, suspect.side, timesWhile(own, isCurrent), rank),
      ]);
    }
    const { state, observation } = suspect;
    if (state === "new" || state === "differs") this.#options.session.log(`${state}: ${nameOf(observation)}`);
  }

  /** Looks for a smaller scenario with the same failure. That pays off, as deciding a suspect takes at least 8 runs. */
  async #trySmaller(suspect: Suspect): Promise<void> {
    const { observation, side, sightings } = suspect;
    const [{ scenario, first } = {}] = sightings;
    if (side === "old" || !observation.failure || hasManyCauses(observation) || scenario === this.#calm) return;
    if (scenario?.trial === undefined || !first?.run) return;
    // A run of each build alone decides most mixed suspects, which then need no smaller scenario.
    if (side === "mixed") await Promise.all(ALONE.map((alone) => this.#measure("confirm", scenario, alone, times(1))));
    // The small scenario of another failure may show this one too.
    const found = () => suspect.sightings.find((one) => one.scenario.isShort);
    const once = timesWhile(1, () => !found() && this.#nextRoundOf(suspect) !== null);
    for (const small of this.#scenarios.smaller(first.run.document, observation.failure, scenario.trial))
      await this.#measure("confirm", small, side, once);
    // Run the small scenario again, because a suspect prefers a scenario in which its failure has repeated.
    const small = found();
    if (!small) return;
    const isWanted = (round = this.#nextRoundOf(suspect)) => round !== null && round.sighting.seconds >= small.seconds;
    const run = (on: Side, count: number) =>
      this.#measure("confirm", small.scenario, on, timesWhile(count, isWanted), rankOfRound(small.seconds));
    await Promise.all([run(side, 2), run("old", 1)]);
  }

  #nextRoundOf(suspect: Suspect): Round | null {
    return getOrMake(this.#rounds, suspect, () => (this.#isSymptom(suspect) ? null : (suspect.nextRound ?? null)));
  }

  /** Returns true if a suspect needs no runs of its own, because it has only come with one that is being decided, or is new. */
  #isSymptom({ observation, side }: Suspect): boolean {
    if (side === "old" || !isFault(observation)) return false;
    if (!this.#grouped) {
      const faults = this.suspects.filter((one) => one.side !== "old" && isFault(one.observation));
      const isPursued = (one: Suspect) =>
        !isAccepted(nameOf(one.observation), this.#accept) &&
        (one.state === "new" || (one.state === "undecided" && one.nextRound !== undefined));
      const namesOf = (some: readonly Suspect[]) => some.map((one) => nameOf(one.observation));
      this.#grouped = this.symptoms.grouped(namesOf(faults.filter(isPursued)), namesOf(faults));
    }
    return this.#grouped.has(nameOf(observation));
  }

  #investigate(suspect: Suspect): void {
    if (!this.#isStarted || this.#investigations.has(suspect) || !this.#nextRoundOf(suspect)) return;
    const investigation = this.#decide(suspect).finally(() => this.#investigations.delete(suspect));
    this.#investigations.set(suspect, investigation);
    this.queue.spawn(investigation);
  }

  /** Every run is evidence for all suspects, so each suspect reads its own counts from the table of runs. */
  async #measure(
    purpose: Purpose,
    scenario: Scenario,
    side: Side,
    until: StoppingRule,
    rank?: number,
  ): Promise<readonly Trial[]> {
    // All trials wait for the test of mixing, so lesser runs mustn't slow it down.
    if (purpose === "difference") await this.#testingMix;
    const isUnseen = (one: Observation) => one.failure && !Object.values(this.seen.by).some((shown) => shown.has(one));
    const keeps = (trial: Trial) =>
      side === "mixed"
        ? observationsOf(trial).some(isUnseen)
        : side === "new" && scenario.trial !== undefined && this.#options.findings.isNew(trial);
    const onRefusal = (thrown: unknown) => {
      if (thrown instanceof RefusedPlan && side === "mixed" && this.together?.wayOf(scenario))
        this.together.refuse(thrown.problems[0]?.message ?? thrown.message);
      return asError(thrown);
    };
    return resultsOf(this.queue, { purpose, scenario, side, symptom: wasJudged, until, rank, keeps, onRefusal });
  }

  #take({ purpose, scenario, side, trial, seconds }: EndedRun): void {
    if (purpose === "trial") this.#takeTrial(trial, side, scenario.trial, seconds);
    else if (["start", "confirm", "difference"].includes(purpose)) {
      this.#options.session.log(runLine(scenario, side, trial, this.together?.wayOf(scenario)));
      this.#observe({ scenario, first: trial, seconds }, side);
    }
    this.hasFailed = this.#hasFound;
    if (!this.#options.untilFailure || !this.hasFailed) return;
    this.hasEnded = true;
    this.queue.close("trial", "confirm", "difference");
  }

  /** Records the disagreements of a trial that the time budget interrupted. The table has no row for such a trial. */
  takeInterrupted(trial: Trial, number: number): void {
    if (trial.run)
      this.disputes.take(this.#scenarios.of({ type: "document", document: trial.run.document }, number), trial);
  }

  #takeTrial(trial: Trial, side: Side, number: number | undefined, seconds: number): void {
    if (!trial.run) return;
    const scenario = this.#scenarios.of({ type: "document", document: trial.run.document }, number);
    const sighting = { scenario, first: trial, seconds };
    if (trial.run.coverage.leftOut) this.lackingTrials++;
    if (hasEndedEarly(trial)) this.cutTrials += Number(side === "new" || isCutByItsTheme(trial));
    else if (this.#sample.length < MAX_SAMPLED && wasJudged(trial)) {
      this.#sample.push(sighting);
      if (side === "new") this.queue.spawn(this.#measure("difference", scenario, "old", times(1)));
    }
    if (side === "mixed" && ++this.#trials % UPGRADE_EVERY === 0)
      this.queue.spawn(this.#upgradeWithin(trial.run.document));
    if (side === "mixed" && number === 1) this.queue.spawn(this.#time());
    this.#observe(sighting, side);
  }

  #observe(sighting: FirstRun, side: Side): void {
    const { scenario, first: trial } = sighting;
    this.seen.add(sighting, side);
    this.symptoms.add(scenario.id, side, trial);
    this.#rounds.clear();
    if (side === "mixed" && swapOf(scenario) && !this.isSameFile && isAccepted(SPLIT, this.#accept))
      this.acceptedSplit ??= splitIn(trial);
    this.disputes.take(scenario, trial);
    // The new build never runs the control of an upgrade.
    const isControl =
      side === "old" && scenario.trial === undefined && this.queue.table.resultsOf(scenario, "mixed").length > 0;
    // Comparing answers on a shared chain finds more than comparing separate runs does, and needs fewer runs.
    const needsFacts = !this.sharesChain && side !== "mixed";
    for (const observation of observationsOf(trial)) {
      // The suspect for the new build's value already covers the change, so the old build's value needs no suspect.
      if (isControl || (side === "old" && observation.value !== "")) continue;
      if (!isFault(observation) && !needsFacts) continue;
      // An upgrade's control run has different faults, so it can't show whether the old build would skip these too.
      if (side === "mixed" && !swapOf(scenario) && observation.lead?.expectation === coverage.kind) continue;
      // A lead that only the old build shows doesn't count as a fixed bug, so checking it would only delay the trials.
      if (side === "old" && observation.lead && this.sharesChain) continue;
      const key = keyOf(side, observation);
      getOrMake(this.#suspects, key, () => new Suspect(observation, side, this.#background)).add(sighting);
    }
    this.#grouped = undefined;
    // A run of one build can make a suspect of the other build need more runs.
    for (const suspect of this.#suspects.values()) this.#investigate(suspect);
  }

  get suspects(): readonly Suspect[] {
    return [...this.#suspects.values()];
  }

  /** Waits until a failure is decided or the budget ends. Returns true if it is old, or a symptom of another new bug. */
  async needsNoShrinking(failure: Failure): Promise<boolean> {
    const observation = findingOf(failure);
    // The run that shows the failure may not have been processed yet.
    await Promise.resolve();
    const suspect = this.#suspects.get(keyOf("new", observation));
    // Shrinking may rewrite a saved file that other suspects are still tested with.
    const scenarios = suspect?.openTests.map(({ sighting }) => sighting.scenario) ?? [];
    const sharesFile = ({ openTests }: Suspect) =>
      openTests.some(({ sighting: { scenario } }) => isSaved(scenario) && scenarios.includes(scenario));
    for (const [other, ended] of this.#investigations) if (other === suspect || sharesFile(other)) await ended;
    return suspect ? suspect.isShared || this.#isSymptom(suspect) : this.seen.has("old", observation);
  }

  /** The metrics of each run of the old build, with those of the same scenario on the new one. */
  get pairs(): Pair[] {
    const own = [this.#calm, this.#timed].map((scenario) => ({ scenario }));
    return [...own, ...(this.sharesChain ? [] : this.#sample)].flatMap((one) => pairsOf(one, this.queue.table));
  }

  get #hasFound(): boolean {
    if (WAYS.some((way) => this.together?.resultOf(way).is === "broken" && !isAccepted(way, this.#accept))) return true;
    if (this.disputes.entries.some(({ state, name }) => state === "new" && !isAccepted(name, this.#accept)))
      return true;
    const isOpenBug = (one: Observation) => isFault(one) && !isAccepted(nameOf(one), this.#accept);
    return this.suspects.some((suspect) => isOpenBug(suspect.observation) && suspect.state === "new");
  }

  /** Returns true if an incompatibility, or a run of the new build alone, explains what a mixed network has shown. */
  #isExplained(sighting: FirstRun, observation: Observation): boolean {
    if (this.together?.speaksFor(sighting.scenario, sighting.first)) return true;
    if (this.acceptedSplit && followsSplit(sighting, observation)) return true;
    if (!hasManyCauses(observation)) return this.seen.by.new.has(observation);
    const { state } = this.#suspects.get(keyOf("new", observation)) ?? {};
    return state === "new" || state === "undecided";
  }
}
