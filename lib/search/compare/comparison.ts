/** Checks whether the old build also shows what a search finds in the new build. Its runs go on beside the trials. */

import { CodedError } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { RefusedPlan } from "../../plan/written.ts";
import type { Findings } from "../explore/findings.ts";
import { type FindingsOptions, type SavedRun, savedRun } from "../explore/saved-scenarios.ts";
import type { Space } from "../generate/space.ts";
import type { Observed } from "../observed.ts";
import type { Purpose, Side } from "../runs/entries.ts";
import { resultsOf, times } from "../runs/measure.ts";
import type { Queue } from "../runs/queue.ts";
import type { EndedRun, Scenario } from "../runs/table.ts";
import { bugOf, type Failure, mainFailures } from "../triage/failure.ts";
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
import { asError, hasEndedEarly, type StoppingRule, type Trial } from "../trial.ts";
import { compareMetrics, metricsOf, type Pair } from "./metrics.ts";
import { isBlind, probeScenarios } from "./probes.ts";
import { type Builds, Scenarios } from "./scenarios.ts";
import { Seen } from "./seen.ts";
import { type Background, type FirstRun, isSaved, keyOf, type Round, Suspect } from "./suspect.ts";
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

/** A larger sample would mostly have trials that the old build never runs, which prove nothing. */
const MAX_SAMPLED = 11;
const MIXED_EVERY = 3;
/** Each build runs each probe at least this often, and up to this often while a metric seems to have changed or samples are missing. */
const PROBE_RUNS = { least: 2, most: 8 };
/** The trial number for findings from the comparison's own scenarios. */
const NO_TRIAL = 0;

export class Comparison {
  readonly builds: Builds;
  readonly seen: Seen;
  readonly identities: Partial<Record<Side, Observed["build"]>> = {};
  /** The test of both builds in one network. Null if another shard runs it, or if the builds are identical. */
  together: Together | null = null;
  /** True if `--until-failure` has ended the search. */
  hasEnded = false;
  /** The number of trials that a failure has ended early. */
  cutTrials = 0;
  readonly queue: Queue;
  readonly #options: Options;
  readonly #accept: readonly string[];
  readonly #scenarios: Scenarios;
  readonly #calm: Scenario;
  readonly #probes: readonly Scenario[];
  readonly #suspects = new Map<string, Suspect>();
  readonly #investigations = new Map<Suspect, Promise<void>>();
  /** The queue asks thousands of suspects again and again, but their answers change only with a run. */
  readonly #rounds = new Map<Suspect, Round | null>();
  readonly #sample: FirstRun[] = [];
  readonly #background: Background;
  #testingTogether: Promise<void> | undefined;
  #isStarted = false;
  #trials = 0;

  constructor({ builds, accept }: Against, options: Options) {
    const { space, setting, queue, shard } = options;
    this.builds = builds;
    this.queue = queue;
    this.seen = new Seen(space.base, setting.planner.kindOf(setting.planner.resolve(space.base)));
    this.#options = options;
    this.#accept = accept;
    this.#scenarios = new Scenarios(space.base, builds, setting.planner);
    this.#calm = this.#scenarios.alone({ type: "document", document: this.#scenarios.calm }, NO_TRIAL);
    const probes = shard.index === 1 ? probeScenarios(space, setting.planner) : [];
    this.#probes = probes.map((document) =>
      this.#scenarios.alone({ type: "document", document, isProbe: true }, NO_TRIAL),
    );
    this.#background = {
      table: queue.table,
      sample: this.#sample,
      hasShown: (side, observation) => this.seen.has(side, observation),
      isPresumedOld: (observation) => this.seen.isPresumedOld(observation, this.identities.old?.version ?? ""),
      isExplained: (sighting, observation) => this.#isExplained(sighting, observation),
    };
    queue.listeners.push((ended) => this.#take(ended));
  }

  /**
   * Runs each build without traffic and faults.
   * @throws CodedError NR-NODE-PROGRAM, RefusedPlan
   */
  async begin(): Promise<void> {
    const { session, shard, queue } = this.#options;
    session.status = () => "checking that both builds start";
    for (const side of ["old", "new"] as const) queue.spawn(this.#checkStart(side));
    await queue.finish();
    // Nothing identifies an old build without a version.
    if (this.identities.old) this.seen.recall(queue.table);
    if (this.isSameFile) session.note("both builds are identical, so they aren't tested together in one network");
    else if (shard.index === 1)
      this.together = new Together(this.#scenarios, queue.table, (one) => this.seen.has("old", one));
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
    const { old, new: mine } = this.identities;
    return old?.sha256 !== undefined && old.sha256 === mine?.sha256 && old.genesisDigest === mine.genesisDigest;
  }

  /** Starts all investigations that need no trial. */
  start(savedRuns: readonly SavedRun[]): void {
    const { queue, findings } = this.#options;
    this.#isStarted = true;
    for (const trial of queue.table.resultsOf(this.#calm, "new"))
      if (findings.isNew(trial)) findings.add(trial, NO_TRIAL);
    for (const run of savedRuns) if (run.state !== "skipped") this.#compareSaved(run);
    for (const suspect of this.#suspects.values()) this.#investigate(suspect);
    if (this.#probes.length > 0) queue.spawn(this.#probe());
    this.#testingTogether = this.together?.test(async (scenario, side) => {
      const before = queue.table.resultsOf(scenario, side).length;
      return (await this.#measure("confirm", scenario, side, times(before + 1))).length > before;
    });
    if (this.#testingTogether) queue.spawn(this.#testingTogether);
  }

  #compareSaved({ path, trial, bugs }: SavedRun): void {
    const clock = trial.run && !trial.run.clock && ({ isInRealTime: true } as const);
    const scenario = {
      ...this.#scenarios.alone({ type: "file", file: this.#options.session.shown(path), round: 1, ...clock }),
      renamed: (ran: Trial) => savedRun(path, ran, this.#options).trial,
    };
    this.#observe({ scenario, first: trial, seconds: 0 }, "new");
    const subjects = trial.failures.map((failure) => findingOf(failure).subject);
    // If the saved file no longer shows its bug, run it on the old build to confirm that the new build fixed it.
    if (bugs.some((bug) => !subjects.includes(findingNamed(bug).subject)))
      this.queue.spawn(this.#measure("confirm", scenario, "old", times(1)));
  }

  /** Compares the answers of both builds in the probes, whose runs also give pairs of metrics. */
  async #probe(): Promise<void> {
    const run = (purpose: Purpose, runs: number) =>
      this.#probes.flatMap((scenario) =>
        (["new", "old"] as const).map((side) => this.#measure(purpose, scenario, side, times(runs))),
      );
    const suspectsMetric = () => compareMetrics(this.pairs).some(({ outcome }) => outcome === "unconfirmed");
    await Promise.all(run("confirm", PROBE_RUNS.least));
    // A crash that both builds have now and then may have ended the first runs.
    for (const scenario of this.#probes) {
      const runsOf = (side: Side) => this.queue.table.resultsOf(scenario, side);
      const until: StoppingRule = ({ tries }) =>
        Number(tries < PROBE_RUNS.most && isBlind(runsOf("new"), runsOf("old")));
      await this.#measure("confirm", scenario, "new", until);
    }
    for (let runs = PROBE_RUNS.least + 1; runs <= PROBE_RUNS.most && suspectsMetric(); runs++)
      await Promise.all(run("difference", runs));
  }

  /** Runs a trial's scenario as a mixed network or an upgrade, if the builds support that. */
  async #mix({ document }: NonNullable<Trial["run"]>, mayUpgrade: boolean): Promise<void> {
    await this.#testingTogether;
    if (!this.together?.canMix || document.snapshot !== undefined) return;
    const upgrades = mayUpgrade && this.together.resultOf("rollback").is === "working";
    const scenario = (upgrades && this.#scenarios.upgradeWithin(document)) || this.#scenarios.mixed(document);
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
      const isCurrent = (now = this.#nextRoundOf(suspect)) => now?.sighting === sighting && now.purpose === purpose;
      const until =
        (count: number): StoppingRule =>
        (tally) =>
          isCurrent() ? times(count)(tally) : 0;
      // The run that first showed it is no repeat.
      const own = runs.own + Number(this.queue.table.resultsOf(scenario, suspect.side).includes(first));
      await Promise.all([
        this.#measure(purpose, scenario, suspect.otherSide, until(runs.other)),
        this.#measure(purpose, scenario, suspect.side, until(own)),
      ]);
    }
    const { state, observation } = suspect;
    if (state === "new" || state === "differs") this.#options.session.log(`${state}: ${nameOf(observation)}`);
  }

  /** Deciding takes eight runs or more, so it is worth a few to find a small scenario that shows the failure too. */
  async #trySmaller(suspect: Suspect): Promise<void> {
    const { observation, side, sightings } = suspect;
    const [{ scenario, first } = {}] = sightings;
    if (side !== "new" || !observation.failure || hasManyCauses(observation) || scenario === this.#calm) return;
    if (scenario?.trial === undefined || !first?.run) return;
    // The small scenario of another failure may show this one too.
    const found = () => suspect.sightings.find((one) => one.scenario.isShort)?.scenario;
    const once: StoppingRule = (tally) => (found() || !this.#nextRoundOf(suspect) ? 0 : times(1)(tally));
    for (const small of this.#scenarios.smaller(first.run.document, observation.failure, scenario.trial))
      await this.#measure("confirm", small, side, once);
    // The suspect prefers a scenario in which it has repeated.
    const small = found();
    if (small && this.#nextRoundOf(suspect)) await this.#measure("confirm", small, side, times(2));
  }

  #nextRoundOf(suspect: Suspect): Round | null {
    return getOrMake(this.#rounds, suspect, () => suspect.nextRound ?? null);
  }

  #investigate(suspect: Suspect): void {
    if (!this.#isStarted || this.#investigations.has(suspect) || !this.#nextRoundOf(suspect)) return;
    const investigation = this.#decide(suspect).finally(() => this.#investigations.delete(suspect));
    this.#investigations.set(suspect, investigation);
    this.queue.spawn(investigation);
  }

  /** Every run tells about all suspects, so each of them reads its own tally from the table. */
  #measure(purpose: Purpose, scenario: Scenario, side: Side, until: StoppingRule): Promise<readonly Trial[]> {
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
    return resultsOf(this.queue, { purpose, scenario, side, symptom: wasJudged, until, keeps, onRefusal });
  }

  #take({ purpose, scenario, side, trial, seconds }: EndedRun): void {
    if (purpose === "trial") this.#takeTrial(trial, scenario.trial, seconds);
    else if (["start", "confirm", "difference"].includes(purpose)) {
      this.#log(scenario, side, trial);
      this.#observe({ scenario, first: trial, seconds }, side);
    }
    if (!this.#options.untilFailure || !this.#hasFound) return;
    this.hasEnded = true;
    this.queue.close("trial", "confirm", "difference");
  }

  #takeTrial(trial: Trial, number: number | undefined, seconds: number): void {
    if (!trial.run) return;
    const scenario = this.#scenarios.alone({ type: "document", document: trial.run.document }, number);
    const sighting = { scenario, first: trial, seconds };
    if (hasEndedEarly(trial)) this.cutTrials++;
    else if (this.#sample.length < MAX_SAMPLED && wasJudged(trial)) {
      this.#sample.push(sighting);
      this.queue.spawn(this.#measure("difference", scenario, "old", times(1)));
    }
    if (++this.#trials % MIXED_EVERY === 0)
      this.queue.spawn(this.#mix(trial.run, this.#trials % (2 * MIXED_EVERY) === 0));
    this.#observe(sighting, "new");
  }

  #observe(sighting: FirstRun, side: Side): void {
    const { scenario, first: trial } = sighting;
    this.seen.add(sighting, side);
    this.#rounds.clear();
    // The new build never runs the control of a mixed scenario.
    const isControl = side === "old" && this.queue.table.resultsOf(scenario, "mixed").length > 0;
    for (const observation of observationsOf(trial)) {
      // Values come only from the new build: one suspect covers a change, and a mixed network answers with either build.
      if (isControl || (side !== "new" && observation.value !== "")) continue;
      const key = keyOf(side, observation);
      getOrMake(this.#suspects, key, () => new Suspect(observation, side, this.#background)).add(sighting);
    }
    // A run of one side can give a suspect of the other a reason for more runs.
    for (const suspect of this.#suspects.values()) this.#investigate(suspect);
  }

  #log(scenario: Scenario, side: Side, trial: Trial): void {
    const who = side === "mixed" ? "both builds together" : `the ${side} build`;
    const way = this.together?.wayOf(scenario);
    const own = scenario === this.#calm ? "a calm network" : "a probe of its answers";
    const origin = scenario.trial === NO_TRIAL ? own : `trial ${scenario.trial}`;
    const place = scenario.trial === undefined ? "" : ` in ${scenario.isShort ? "a part of " : ""}${origin}`;
    const detail =
      trial.verdict === "passed"
        ? ""
        : `, ${[...new Set(mainFailures(trial.failures).map(bugOf))].join("; ") || trial.why}`;
    this.#options.session.log(`${who}${way ? ` (${way})` : place}: ${trial.verdict}${detail}`);
  }

  get suspects(): readonly Suspect[] {
    return [...this.#suspects.values()];
  }

  /** Waits until a failure is decided as far as the budget allows. Returns true if it isn't the new build's. */
  async isOld(failure: Failure): Promise<boolean> {
    const observation = findingOf(failure);
    // The run that shows the failure may not have been taken yet.
    await Promise.resolve();
    const suspect = this.#suspects.get(keyOf("new", observation));
    // Shrinking may rewrite a saved file that other suspects are still tested with.
    const scenarios = suspect?.openTests.map(({ sighting }) => sighting.scenario) ?? [];
    const sharesFile = ({ openTests }: Suspect) =>
      openTests.some(({ sighting: { scenario } }) => isSaved(scenario) && scenarios.includes(scenario));
    for (const [other, ended] of this.#investigations) if (other === suspect || sharesFile(other)) await ended;
    return suspect ? suspect.isShared : this.seen.has("old", observation);
  }

  /** The runs of each probe on both builds. */
  get probed(): { readonly mine: readonly Trial[]; readonly old: readonly Trial[] }[] {
    const { table } = this.queue;
    return this.#probes.map((probe) => ({ mine: table.resultsOf(probe, "new"), old: table.resultsOf(probe, "old") }));
  }

  /** The metrics of each run of the old build, with those of the same scenario on the new one. */
  get pairs(): Pair[] {
    const { table } = this.queue;
    const own = [this.#calm, ...this.#probes].map((scenario) => ({ scenario, runs: table.resultsOf(scenario, "new") }));
    const sampled = this.#sample.map(({ scenario, first }) => ({
      scenario,
      runs: [first, ...table.resultsOf(scenario, "new")],
    }));
    return [...own, ...sampled].flatMap(({ scenario, runs }) =>
      table.resultsOf(scenario, "old").flatMap((other, i) => {
        const [old, mine] = [metricsOf(other), metricsOf(runs[i])];
        return old && mine && other.run?.clock === runs[i]?.run?.clock ? { old, new: mine } : [];
      }),
    );
  }

  get #hasFound(): boolean {
    if (WAYS.some((way) => this.together?.resultOf(way).is === "broken" && !isAccepted(way, this.#accept))) return true;
    const bugs = this.suspects.filter(({ observation }) => isFault(observation));
    const accepted = bugs.filter(({ observation }) => isAccepted(nameOf(observation), this.#accept));
    const runOf = ({ observation, openTests }: Suspect) => observation.failure && openTests[0]?.sighting.first;
    // Ignore the other failures of a run with an accepted failure, because they may be its symptoms.
    const follows = (one: Suspect) => runOf(one) && accepted.some((other) => runOf(other) === runOf(one));
    return bugs.some((one) => one.state === "new" && !accepted.includes(one) && !follows(one));
  }

  /** Returns true if an incompatibility, or the new build alone, accounts for what a mixed network has shown. */
  #isExplained({ scenario, first }: FirstRun, observation: Observation): boolean {
    if (!this.queue.table.resultsOf(scenario, "mixed").includes(first)) return false;
    if (this.together?.speaksFor(scenario, first)) return true;
    if (!hasManyCauses(observation)) return this.seen.by.new.has(observation);
    const { state } = this.#suspects.get(keyOf("new", observation)) ?? {};
    return state === "new" || state === "undecided";
  }
}
