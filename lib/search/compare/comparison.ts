/**
 * Checks whether the old build also shows what a search finds in the new build. These runs alternate with the trials.
 */

import { digestOf } from "../../core/canonical-json.ts";
import { CodedError } from "../../core/errors.ts";
import { isConfirmedIn } from "../../expectations/judging/known-faults.ts";
import { BUILD } from "../../host/runtime/build-stamp.ts";
import { counted } from "../../model/evidence/text.ts";
import type { KnownFault } from "../../model/node/known-fault.ts";
import { RefusedPlan } from "../../plan/written.ts";
import type { Observed } from "../../search/observed.ts";
import { inParallel, type Trial } from "../../search/trial.ts";
import type { Companion, ExploreOptions } from "../explore/exploring.ts";
import type { Findings } from "../explore/findings.ts";
import { settingsDigest } from "../explore/given-settings.ts";
import { type SavedRun, savedRun } from "../explore/saved-scenarios.ts";
import { asError } from "../explore/shrinking.ts";
import { type Failure, mainFailures } from "../triage/failure.ts";
import { failedToStart } from "../triage/start-failure.ts";
import { compareFigures, type Pair } from "./figures.ts";
import { Hypotheses } from "./hypotheses.ts";
import { Experiment, Hypothesis, type Side } from "./hypothesis.ts";
import {
  findingNamed,
  findingOf,
  hasManyCauses,
  isAccepted,
  isFault,
  nameOf,
  type Observation,
  RunSummary,
  Shown,
} from "./observations.ts";
import { OldBuilds } from "./old-builds.ts";
import { Allowance, byUrgency, RANK, rankOf, type Task } from "./priorities.ts";
import { type Builds, Scenarios } from "./scenarios.ts";
import { Together, WAYS } from "./together.ts";

type Options = Omit<ExploreOptions, "companion">;

const WANTED_PAIRS = 8;
/** A larger sample would mostly have trials that the old build never runs, which prove nothing. */
const MOST_SAMPLED = 11;
const MIXED_EVERY = 3;
/** The trial number for findings from the scenario without traffic and faults. */
const CALM_TRIAL = 0;
/** This share of the time budget is reserved for deciding whether the remaining findings are new. */
const LAST_SHARE = 0.25;
/** A trial starts only if this many of its length fit into the budget, because the old build may have to run it too. */
const RUNS_PER_TRIAL = 2;

export class Comparison implements Companion {
  readonly builds: Builds;
  readonly knownFaults: readonly KnownFault[];
  /** What each build has shown in any scenario. For the old build, that includes earlier searches. */
  readonly shown: Record<Side, Shown> = { new: new Shown(), old: new Shown(), mixed: new Shown() };
  readonly identities: Partial<Record<Side, Observed["build"]>> = {};
  readonly pairs: Pair[] = [];
  readonly runs: Record<Side, number> = { new: 0, old: 0, mixed: 0 };
  /** True for each run that ended without an error. `together` judges its own runs, so they are left out. */
  readonly completed: Record<Side, boolean[]> = { new: [], old: [], mixed: [] };
  /** The names of the faults with a single cause that the old build has shown. They excuse other shards too. */
  readonly oldFaults = new Set<string>();
  /** The test of both builds in one network. Null if another shard runs it, or if the builds are identical. */
  together: Together | null = null;
  /** Says which build's file has changed since the start. That ends the comparison. */
  replaced: string | undefined;
  readonly #enough = new AbortController();
  readonly enough: AbortSignal = this.#enough.signal;
  readonly #options: Options;
  readonly #accept: readonly string[];
  readonly #scenarios: Scenarios;
  readonly #calm: Experiment;
  readonly #allowance: Allowance;
  readonly #memory: OldBuilds;
  readonly #hypotheses = new Hypotheses(
    this.shown,
    ({ side, experiment, first }) => side === "mixed" && this.together?.speaksFor(experiment, first) === true,
  );
  readonly #underWay = new Set<Promise<unknown>>();
  /** The first trials that ran to their end. The old build runs them too, even if they have passed. */
  readonly #sample: Experiment[] = [];
  #extras: Task[] = [];
  #trials = 0;
  #trialSeconds = 0;
  #digest: string | undefined;
  #findings: Findings | undefined;

  /**
   * Prepares a comparison.
   * @param accept the names of intended changes
   * @throws CodedError NR-HOST-WRITE
   */
  constructor(builds: Builds, options: Options, accept: readonly string[] = []) {
    const { space, setting, saved } = options;
    this.builds = builds;
    this.knownFaults = setting.planner.kindOf(setting.planner.resolve(space.base)).knownFaults ?? [];
    this.#options = options;
    this.#accept = accept;
    this.#scenarios = new Scenarios(space.base, builds, setting.planner);
    this.#calm = this.#scenarios.alone(this.#scenarios.calm, CALM_TRIAL);
    this.#allowance = new Allowance(options.jobs, this.#calm);
    this.#memory = new OldBuilds(saved);
  }

  /**
   * Runs each build without traffic and faults.
   * @throws CodedError NR-NODE-PROGRAM, RefusedPlan
   */
  async begin(): Promise<void> {
    const { session, jobs, shard, space, setting } = this.#options;
    session.status = () => "checking that both builds start";
    const sides = (["old", "new"] as const).values();
    const trials = new Map<Side, Trial>();
    const failed = new AbortController();
    const signal = AbortSignal.any([session.interrupted, failed.signal]);
    await inParallel(Math.min(jobs, 2), async () => {
      for (const side of sides) {
        const trial = await session.workers.run(
          this.#calm.jobFor(side),
          signal,
          ({ verdict }) => side === "new" && verdict === "failed",
        );
        trials.set(side, trial);
        if (trial.verdict !== "error" && !failedToStart(trial)) continue;
        const hint = "nomos-run doctor --node-bin FILE shows what a build lacks.";
        const differences = Object.values((side === "new" && this.#options.differences) || {});
        const message = [`the ${side} build forms no network: ${trial.why}`, ...differences].join("; ");
        failed.abort(new CodedError("NR-NODE-PROGRAM", message, { hint }));
      }
    }).catch((thrown: unknown) => failed.abort(thrown));
    failed.signal.throwIfAborted();
    for (const [side, { run }] of trials) this.identities[side] = run?.observed?.build ?? null;
    const { old } = this.identities;
    if (old) {
      const clock = trials.get("old")?.run?.clock ? ["fast clock"] : [];
      const { sha256 = "", genesisDigest = "", version } = old;
      // What a build has shown with other variables or settings excuses nothing.
      const given = settingsDigest(space, { setting, session });
      // The digest includes the version of nomos-run, because another version may name the same bug differently.
      this.#digest = digestOf([
        BUILD,
        sha256,
        genesisDigest,
        version,
        this.builds.old.embeddedPatch ?? {},
        given,
        ...clock,
      ]);
      this.shown.old = this.#memory.recall(this.#digest);
    }
    if (this.isSameFile) session.note("both builds are identical, so they aren't tested together in one network");
    else if (shard.index === 1) this.together = new Together(this.#scenarios, this.shown.old);
    for (const [side, trial] of trials) if (trial.verdict !== "interrupted") this.#take(this.#calm, side, trial);
  }

  get isSameFile(): boolean {
    const { old, new: mine } = this.identities;
    return old?.sha256 !== undefined && old.sha256 === mine?.sha256 && old.genesisDigest === mine.genesisDigest;
  }

  afterSaved(runs: readonly SavedRun[], findings: Findings): void {
    const options = this.#options;
    // Add the bugs of the first, fault-free runs only now, when it is known whether a saved file already covers them.
    this.#findings = findings;
    for (const { trial } of this.#calm.summaries.new) if (findings.isNew(trial)) findings.add(trial, CALM_TRIAL);
    for (const { path, trial, bugs } of runs.filter(({ state }) => state !== "skipped")) {
      const file = options.session.shown(path);
      const clock = trial.run && !trial.run.clock && ({ isInRealTime: true } as const);
      const experiment = new Experiment(
        (side) => ({ type: "file", file, round: 1, ...clock, programs: this.#scenarios.programsOf(side) }),
        undefined,
        (ran) => savedRun(path, ran, options).trial,
      );
      this.#record(experiment, "new", trial);
      const subjects = trial.failures.map((failure) => findingOf(failure).subject);
      // If the saved file no longer shows its bug, run it on the old build to confirm that the new build fixed it.
      if (bugs.some((bug) => !subjects.includes(findingNamed(bug).subject)))
        this.#extras.push({ experiment, side: "old", rank: RANK.saved });
    }
  }

  afterTrial(trial: Trial, number: number, seconds: number, isOpening = false): void {
    this.#allowance.earn(isOpening);
    if (!trial.run) return;
    this.#trialSeconds += seconds;
    const experiment = this.#scenarios.alone(trial.run.document, number);
    experiment.seconds = seconds;
    const summary = this.#record(experiment, "new", trial);
    const mixed = ++this.#trials % MIXED_EVERY === 0 && this.#mixedFormOf(trial.run);
    if (mixed) this.#extras.push({ experiment: mixed, side: "mixed", rank: RANK.difference });
    if (!this.#wantsPairs || !summary.wasJudged || summary.hasEndedEarly) return;
    if (this.#sample.length < MOST_SAMPLED) this.#sample.push(experiment);
    this.#extras.push({ experiment, side: "old", rank: RANK.extra });
  }

  runDue(turn: Disposable, signal: AbortSignal): Promise<void> | undefined {
    if (signal.aborted || this.#hasFound) return undefined;
    const task = this.#allowance.take(this.#tasks());
    return task && this.#make(task, signal, turn);
  }

  /** True if a figure seems to have changed, but needs more pairs of runs. */
  get #suspectsFigure(): boolean {
    return compareFigures(this.pairs).some(({ outcome }) => outcome === "unconfirmed");
  }

  get #wantsPairs(): boolean {
    return this.pairs.length < WANTED_PAIRS * (this.#suspectsFigure ? 2 : 1);
  }

  /** Turns a trial's scenario into a mixed network or an upgrade, if earlier runs show that these builds support it. */
  #mixedFormOf({ document }: NonNullable<Trial["run"]>): Experiment | null {
    if (!this.together?.canMix || document.snapshot !== undefined) return null;
    const upgrades = this.together.standingOf("rollback").is === "working" && this.#trials % (2 * MIXED_EVERY) === 0;
    return (upgrades && this.#scenarios.upgradeWithin(document)) || this.#scenarios.mixed(document);
  }

  get endsTrials(): boolean {
    const { session, budgetMs } = this.#options;
    const isLate = 1_000 * session.seconds >= (1 - LAST_SHARE) * budgetMs;
    const neededSeconds = (RUNS_PER_TRIAL * this.#trialSeconds) / Math.max(1, this.#trials);
    const isTooLate = 1_000 * (session.seconds + neededSeconds) >= budgetMs;
    return this.#hasFound || isTooLate || (isLate && this.#tasks(RANK.difference).length > 0);
  }

  get #hasFound(): boolean {
    if (!this.#options.untilFailure) return false;
    const { hypotheses, together } = this;
    if (WAYS.some((way) => together?.standingOf(way).is === "broken" && !isAccepted(way, this.#accept))) return true;
    const accepted = hypotheses.filter(({ observation }) => isAccepted(nameOf(observation), this.#accept));
    // Ignore the other failures of a run with an accepted failure, because they may be its symptoms.
    const follows = ({ observation, first }: Hypothesis) =>
      observation.failure && accepted.some((one) => one.observation.failure && one.first === first);
    return hypotheses.some((one) => one.isNew && !accepted.includes(one) && !follows(one));
  }

  isOld(failure: Failure): boolean {
    return this.#hypotheses.isOld(findingOf(failure));
  }

  /** Makes runs to decide which findings are new, until the budget ends. */
  async settle(trials: ReadonlySet<Promise<void>>): Promise<void> {
    const { session, budgetMs } = this.#options;
    const leftMs = budgetMs - 1_000 * session.seconds;
    if (leftMs <= 0) return;
    const signal = AbortSignal.any([session.within(leftMs), this.enough]);
    const open = () => this.hypotheses.filter((one) => one.isDecisive && !one.isConfirmed).length;
    const status = () => `comparing the builds: ${counted(open(), "finding")} undecided`;
    for (;;) {
      using turn = await session.workers.turnToChoose();
      if (signal.aborted || this.#hasFound) return;
      if (trials.size === 0) session.status = status;
      const [task] = this.#tasks(this.#lastRank);
      if (task) {
        await this.#make(task, signal, turn);
        continue;
      }
      turn[Symbol.dispose]();
      if (this.#underWay.size + trials.size === 0) return;
      await Promise.race([...this.#underWay, ...trials]);
    }
  }

  /** The last rank that still gets runs. If shrinking needs the remaining budget, mere differences get none. */
  get #lastRank(): number {
    const mustShare = this.#options.shrinkMs === undefined && (this.#findings?.unshrunk.length ?? 0) > 0;
    return mustShare ? RANK.stubborn : RANK.extra;
  }

  get shared(): readonly Hypothesis[] {
    return this.#hypotheses.shared;
  }

  get hypotheses(): readonly Hypothesis[] {
    return this.#hypotheses.open;
  }

  get #leftSeconds(): number {
    return this.#options.budgetMs / 1_000 - this.#options.session.seconds;
  }

  #tasks(lastRank: number = RANK.spare): Task[] {
    const testing = this.hypotheses.flatMap((hypothesis): Task[] => {
      const side = hypothesis.wanted;
      return side ? [{ experiment: hypothesis.experiment, side, rank: rankOf(hypothesis) }] : [];
    });
    const mixing = WAYS.flatMap((way): Task[] => {
      const standing = this.together?.standingOf(way);
      const run = standing?.is === "open" && standing.next;
      return run && run.experiment.running[run.side] === 0 ? [{ ...run, rank: RANK.together }] : [];
    });
    const isUseful = ({ rank }: Task) => rank !== RANK.extra || this.#wantsPairs;
    this.#extras = this.#extras.filter((task) => task.experiment.begun(task.side) === 0 && isUseful(task));
    const mostRank = this.#suspectsFigure ? RANK.difference : RANK.extra;
    const extras = this.#extras.map((task) => ({ ...task, rank: Math.min(task.rank, mostRank) }));
    return byUrgency([...testing, ...mixing, ...extras], this.#leftSeconds).filter(({ rank }) => rank <= lastRank);
  }

  async #make({ experiment, side }: Task, signal: AbortSignal, turn: Disposable): Promise<void> {
    const refused = (thrown: unknown) => {
      if (thrown instanceof RefusedPlan && side === "mixed" && this.together?.wayOf(experiment))
        this.together.refuse(thrown.problems[0]?.message ?? thrown.message);
      return asError(thrown);
    };
    experiment.running[side]++;
    const making = this.#options.session.workers
      .run(experiment.jobFor(side), signal, this.#keeps(experiment, side), () => turn[Symbol.dispose]())
      .catch(refused)
      .then((trial) => {
        experiment.running[side]--;
        if (trial.verdict !== "interrupted") this.#take(experiment, side, experiment.renamed(trial));
      });
    this.#underWay.add(making);
    await making.finally(() => this.#underWay.delete(making));
  }

  /**
   * Returns a predicate that keeps the folder of the first run with each failure of the new build or a mixed network.
   */
  #keeps(experiment: Experiment, side: Side): (trial: Trial) => boolean {
    return (trial) => {
      if (side === "new") return experiment.number !== undefined && this.#findings?.isNew(trial) === true;
      const isUnseen = (observation: Observation) =>
        observation.failure && !Object.values(this.shown).some((shown) => shown.has(observation));
      return side === "mixed" && new RunSummary(trial, false).observations.some(isUnseen);
    };
  }

  #checkBuild({ run }: Trial): void {
    const { name, sha256 } = run?.observed?.build ?? {};
    const side = name === this.builds.old.name ? "old" : "new";
    const first = this.identities[side]?.sha256;
    if (!first || !sha256 || first === sha256) return;
    const { source } = this.builds[side];
    this.replaced ??= `the ${side} build${source ? `, ${source.name},` : ""} was replaced during the comparison`;
    this.#enough.abort();
  }

  #take(experiment: Experiment, side: Side, trial: Trial): void {
    this.#checkBuild(trial);
    if (this.replaced) return;
    const { number } = experiment;
    const found = mainFailures(trial.failures).map(({ trace, expectation }) => trace?.bug ?? expectation);
    const who = side === "mixed" ? "both builds together" : `the ${side} build`;
    const way = this.together?.wayOf(experiment);
    const place = number === CALM_TRIAL ? " in a calm network" : ` in trial ${number}`;
    const what = way ? ` (${way})` : number === undefined ? "" : place;
    const detail = trial.verdict === "passed" ? "" : `, ${found.join("; ") || trial.why}`;
    this.runs[side]++;
    if (!way) this.completed[side].push(trial.verdict !== "error");
    this.#options.session.log(`${who}${what}: ${trial.verdict}${detail}`);
    // A repeat can show a bug that its trial didn't.
    if (side === "new" && number !== undefined && this.#findings?.isNew(trial)) this.#findings.add(trial, number);
    this.#record(experiment, side, trial);
    if (this.#hasFound) this.#enough.abort();
  }

  #record(experiment: Experiment, side: Side, trial: Trial): RunSummary {
    const summary = new RunSummary(trial, experiment === this.#calm);
    const index = experiment.summaries[side].push(summary) - 1;
    const pair = [experiment.summaries.old[index], experiment.summaries.new[index]];
    const [old, mine] = pair.map(figuresOf);
    const isSameClock = pair[0]?.trial.run?.clock === pair[1]?.trial.run?.clock;
    if (side !== "mixed" && old && mine && isSameClock) this.pairs.push({ old, new: mine });
    for (const observation of summary.observations) this.shown[side].add(nameOf(observation), observation.value);
    if (side === "old" && this.#digest) this.#memory.add(this.#digest, summary);
    for (const observation of summary.observations) {
      if (side === "old" && isFault(observation) && !hasManyCauses(observation))
        this.oldFaults.add(nameOf(observation));
      // Take values only from the new build: one hypothesis covers a change, and a mixed network answers with either
      // build.
      if (side !== "new" && observation.value !== "") continue;
      // Skip the control run of a mixed scenario, because the new build never runs it for comparison.
      if (side === "old" && experiment.summaries.mixed.length > 0) continue;
      const mayBeOld = () => this.#isListed(observation) || this.shown.old.has(observation);
      this.#hypotheses.add(new Hypothesis(observation, side, experiment, summary, { mayBeOld, sample: this.#sample }));
    }
    this.#hypotheses.review(this.#leftSeconds);
    return summary;
  }

  #isListed({ topic, subject }: Observation): boolean {
    const fault = topic === "known fault" && this.knownFaults.find(({ id }) => id === subject);
    return !!fault && isConfirmedIn(fault, this.identities.old?.version ?? "");
  }
}

function figuresOf(summary: RunSummary | undefined): Pair["old"] | undefined {
  return summary?.wasJudged && !summary.hasEndedEarly ? summary.trial.run?.observed?.figures : undefined;
}
