/**
 * Compares two builds while a search runs. It checks that both builds start, and passes every run to the open questions
 * (see `decider.ts`). It also adds the runs that no question asks for: the first trials on the old build, upgrades
 * within trials, and timed runs.
 */

import { CodedError } from "../../core/errors.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { RefusedPlan } from "../../plan/written.ts";
import type { Findings } from "../explore/findings.ts";
import { type FindingsOptions, type SavedRun, savedRun } from "../explore/saved-scenarios.ts";
import type { Space } from "../generate/space.ts";
import { isSameBuild, type Observed } from "../observed.ts";
import type { Purpose, Side } from "../runs/entries.ts";
import { type Measurement, measure, times } from "../runs/measure.ts";
import type { Queue } from "../runs/queue.ts";
import type { EndedRun, Scenario } from "../runs/table.ts";
import type { Failure } from "../triage/failure.ts";
import { findingNamed, findingOf, type Observation, observationsOf, wasJudged } from "../triage/observations.ts";
import { failedToStart } from "../triage/start-failure.ts";
import { asError, hasEndedEarly, isCutByItsTheme, type Trial } from "../trial.ts";
import { type BothBuilds, type Job, timeOf } from "../workers/protocol.ts";
import { compareMetrics, MIN_PAIRS, type Pair, pairsOf } from "./metrics.ts";
import type { Case } from "./question.ts";
import { Questions } from "./questions.ts";
import { runLine } from "./run-line.ts";
import { ALONE, type Builds, NO_TRIAL, Scenarios } from "./scenarios.ts";
import { Seen } from "./seen.ts";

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

/** The limit on sampled trials. More would prove nothing, because the old build would never get to run most of them. */
const MAX_SAMPLED = 11;
/** A comparison repeats one in this many trials, and upgrades and rolls back one node during the repeat. */
const UPGRADE_EVERY = 6;
/** While a performance metric seems to differ between the builds, each build gets up to this many timed runs. */
const MAX_PAIRS = 8;

export class Comparison {
  readonly builds: Builds;
  readonly identities: Partial<Record<Side, Observed["build"]>> = {};
  readonly questions: Questions;
  /** False if the routes of these nodes aren't described, so that no answer can be compared. */
  readonly hasRoutes: boolean;
  /** True if `--until-failure` has ended the search. */
  hasEnded = false;
  /** The number of trials that a failure ended early, and that a rerun on the new build alone can't complete either. */
  cutTrials = 0;
  /** The number of requests that both builds have answered at the same tip. */
  answers = 0;
  /** The themes of the completed runs in which both builds answered a request at the same tip. */
  readonly answeredThemes = new Set<string>();
  readonly queue: Queue;
  readonly #options: Options;
  readonly #scenarios: Scenarios;
  readonly #calm: Scenario;
  readonly #timed: Scenario;
  /** The first scenario of each theme that the nodes seemed not to support. */
  readonly #lacking = new Map<string, Scenario>();
  #trials = 0;

  constructor({ builds, accept }: Against, options: Options) {
    const { space, setting, queue, session } = options;
    this.builds = builds;
    this.queue = queue;
    const resolved = setting.planner.resolve(space.base);
    const nodeKind = setting.planner.kindOf(resolved);
    const executors = resolved.plan.topology.nodes.filter(({ role }) => role === "executor").length;
    this.hasRoutes = nodeKind.chain?.routes !== undefined;
    this.#options = options;
    this.#scenarios = new Scenarios(space, builds, setting.planner);
    this.#calm = this.#scenarios.of({ type: "document", document: this.#scenarios.calm }, NO_TRIAL);
    this.#timed = this.#scenarios.timed;
    this.questions = new Questions({
      queue,
      accept,
      seen: new Seen(space.base, nodeKind),
      hasTwoValidators: space.nodes[0] - executors > 1,
      smaller: (found, failure) => this.#smaller(found, failure),
      measure: (measurement) => this.#measure(measurement),
      log: (text) => session.log(text),
    });
    queue.listeners.push((ended) => this.#take(ended));
  }

  /**
   * Runs each build without traffic and faults.
   * @throws CodedError NR-NODE-PROGRAM, RefusedPlan
   */
  async begin(): Promise<void> {
    const { session, queue, shard } = this.#options;
    session.status = () => "checking that both builds start";
    for (const side of ALONE) queue.spawn(this.#checkStart(side));
    await queue.finish();
    // Without a version, the old build can't be identified, so results of earlier searches can't be reused.
    if (this.identities.old) this.questions.seen.recall(queue.table, this.identities.old);
    if (this.isSameFile) session.note("both builds are identical, so no upgrade is tested");
    else this.questions.openCompatibility(this.#scenarios, shard.index === 1);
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
    return this.questions.sharesChain;
  }

  /** Waits until it is known whether the builds can share a chain. Returns the builds for each trial if they can. */
  async bothBuilds(): Promise<BothBuilds | undefined> {
    await this.#mixingSettled();
    return this.sharesChain ? { builds: this.builds } : undefined;
  }

  #mixingSettled(): Promise<void> {
    const { decider, compatibility } = this.questions;
    return decider.settled(compatibility?.mixing ?? []);
  }

  /** Starts all runs that need no trial. */
  start(savedRuns: readonly SavedRun[]): void {
    const { queue, findings } = this.#options;
    for (const trial of queue.table.resultsOf(this.#calm, "new"))
      if (findings.isNew(trial)) findings.add(trial, NO_TRIAL);
    this.questions.decider.start();
    for (const run of savedRuns) if (run.state !== "skipped") this.#compareSaved(run);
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
      this.queue.spawn(this.#run("confirm", scenario, "old"));
  }

  /**
   * Measures each build in a network of its own, because block rate and inclusion time depend on all of a network's
   * nodes.
   */
  async #time(): Promise<void> {
    const suspectsMetric = () => compareMetrics(this.pairs).some(({ outcome }) => outcome === "unconfirmed");
    for (let runs = 1; runs <= MIN_PAIRS || (runs <= MAX_PAIRS && suspectsMetric()); runs++)
      await Promise.all(ALONE.map((side) => this.#run("difference", this.#timed, side, runs)));
  }

  async #upgradeWithin(document: WrittenDocument): Promise<void> {
    const { decider, compatibility } = this.questions;
    await decider.settled(compatibility?.questions ?? []);
    if (compatibility?.resultOf("rollback").is !== "working" || document.snapshot !== undefined) return;
    const scenario = this.#scenarios.upgradeWithin(document);
    if (scenario) await this.#run("difference", scenario, "mixed");
  }

  #smaller({ scenario, first }: Case, failure: Failure): readonly Scenario[] {
    if (scenario === this.#calm || scenario.trial === undefined || !first.run) return [];
    return this.#scenarios.smaller(first.run.document, failure, scenario.trial);
  }

  /** Runs a scenario on `side` until the table of results has `runs` runs of it. */
  #run(purpose: Purpose, scenario: Scenario, side: Side, runs = 1): Promise<void> {
    return this.#measure({ purpose, scenario, side, symptom: wasJudged, until: times(runs) });
  }

  async #measure(measurement: Measurement): Promise<void> {
    const { purpose, scenario, side } = measurement;
    const { seen, compatibility } = this.questions;
    // No trial starts until it is known whether the builds can share a chain, so less important runs wait for that
    // test.
    if (purpose === "difference") await this.#mixingSettled();
    const isUnseen = (one: Observation) => one.failure && !Object.values(seen.by).some((shown) => shown.has(one));
    const keeps = (trial: Trial) =>
      side === "mixed"
        ? observationsOf(trial).some(isUnseen)
        : side === "new" && scenario.trial !== undefined && this.#options.findings.isNew(trial);
    const onRefusal = (thrown: unknown) => {
      if (thrown instanceof RefusedPlan && side === "mixed" && compatibility?.wayOf(scenario))
        compatibility.refuse(thrown.problems[0]?.message ?? thrown.message);
      return asError(thrown);
    };
    await measure(this.queue, { ...measurement, keeps, onRefusal });
  }

  #take({ purpose, scenario, side, job, trial, seconds }: EndedRun): void {
    if (purpose === "trial" && !this.isSameFile) this.#tryLackedThemes(job, trial, scenario.trial);
    if (purpose === "trial") this.#takeTrial({ scenario, side, job, trial, seconds });
    else if (["start", "confirm", "difference"].includes(purpose)) {
      this.#options.session.log(runLine(scenario, side, trial, this.questions.compatibility?.wayOf(scenario)));
      this.#observe({ scenario, first: trial, seconds }, side);
    }
    if (!this.#options.untilFailure || !this.questions.decider.hasFailed) return;
    this.hasEnded = true;
    this.queue.close("trial", "confirm", "difference");
  }

  /**
   * Records where old and new nodes disagreed in a trial that the time budget cut off. The table of results omits such
   * trials.
   */
  takeInterrupted(trial: Trial, number: number): void {
    if (!trial.run) return;
    const scenario = this.#scenarios.of({ type: "document", document: trial.run.document }, number);
    this.countAnswers(trial);
    this.questions.takeDisagreements({ scenario, first: trial, seconds: 0 });
  }

  #takeTrial({
    scenario: { trial: number },
    side,
    job,
    trial,
    seconds,
  }: Omit<EndedRun, "purpose" | "atSeconds">): void {
    if (!trial.run) return;
    const scenario = this.#scenarios.of({ type: "document", document: trial.run.document, ...timeOf(job) }, number);
    const { sample } = this.questions;
    const found = { scenario, first: trial, seconds };

    if (hasEndedEarly(trial)) this.cutTrials += Number(side === "new" || isCutByItsTheme(trial));
    else if (sample.length < MAX_SAMPLED && wasJudged(trial)) {
      sample.push(found);
      if (side === "new") this.queue.spawn(this.#run("difference", scenario, "old"));
    }
    if (side === "mixed" && ++this.#trials % UPGRADE_EVERY === 0)
      this.queue.spawn(this.#upgradeWithin(trial.run.document));
    if (side === "mixed" && number === 1) this.queue.spawn(this.#time());
    this.#observe(found, side);
  }

  #observe(found: Case, side: Side): void {
    this.countAnswers(found.first);
    this.questions.take(found, side);
  }

  /**
   * Reruns a trial on the old build alone if the nodes seemed not to support its theme. The trial is generated again,
   * because only a generated run checks whether its themes took effect.
   */
  #tryLackedThemes(ofTrial: Job, { run }: Trial, number: number | undefined): void {
    const { both: _, ...job } = ofTrial;
    for (const theme of Object.keys(run?.coverage.leftOut ?? {}).filter((one) => !this.#lacking.has(one))) {
      const scenario = this.#scenarios.of(job, number);
      this.#lacking.set(theme, scenario);
      this.queue.spawn(this.#run("confirm", scenario, "old"));
    }
  }

  /** Returns true if a theme that seemed unsupported in a trial took effect on the old build alone. */
  worksOnOld(theme: string): boolean {
    const scenario = this.#lacking.get(theme);
    const controls = scenario ? this.queue.table.resultsOf(scenario, "old") : [];
    return controls.some(({ run }) => run?.coverage.themes.includes(theme));
  }

  countAnswers(trial: Trial): void {
    const { observed, coverage } = trial.run ?? {};
    this.answers += observed?.compared ?? 0;
    if (!observed?.compared || hasEndedEarly(trial)) return;
    for (const theme of coverage?.themes ?? []) this.answeredThemes.add(theme);
  }

  /**
   * Waits until the comparison has decided whether a failure is new, or the time budget ends. Returns true if the old
   * build has the failure too, or if it is a symptom of another new bug.
   */
  needsNoShrinking(failure: Failure): Promise<boolean> {
    return this.questions.needsNoShrinking(failure);
  }

  /** The metrics of each run of the old build, with those of the same scenario on the new one. */
  get pairs(): Pair[] {
    const own = [this.#calm, this.#timed].map((scenario) => ({ scenario }));
    return [...own, ...(this.sharesChain ? [] : this.questions.sample)].flatMap((one) =>
      pairsOf(one, this.queue.table),
    );
  }
}
