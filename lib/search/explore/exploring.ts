import { counted } from "../../model/evidence/text.ts";
import type { Verdict } from "../../model/verdict.ts";
import { RefusedPlan } from "../../plan/written.ts";
import { type Coverage, CoverageTotals, count, reasonOf } from "../generate/coverage.ts";
import { SEARCH_FALSE_ALARM } from "../generate/false-alarms.ts";
import { families } from "../generate/families.ts";
import { reachedBy } from "../generate/gaps.ts";
import { FailureFile, freePath } from "../store/failure-file.ts";
import { Leads } from "../store/leads.ts";
import { bugOf, type Failure, mainFailures } from "../triage/failure.ts";
import { asStartError, failedToStart, hasStarted } from "../triage/start-failure.ts";
import { hasEndedEarly, inParallel, isDecided, type Trial } from "../trial.ts";
import type { TrialJob } from "../workers/protocol.ts";
import { Findings } from "./findings.ts";
import { FollowUps } from "./follow-ups.ts";
import { GrownChain } from "./grown-chain.ts";
import { Guide, type GuideOptions } from "./guide.ts";
import { runSavedScenarios, type SavedRun, type SavedState } from "./saved-scenarios.ts";
import type { Means } from "./shrinking.ts";

export interface ExploreOptions extends Means, GuideOptions {
  /** The number of trials of all shards together. */
  readonly trials: number;
  readonly untilFailure: boolean;
  /** The folder that stores runs. */
  readonly out: string;
  /** How long to shrink each finding. If absent, the findings share the last part of the budget. */
  readonly shrinkMs: number | undefined;
  /** The assumptions of nomos-run that the build breaks, each with the difference. */
  readonly differences?: Readonly<Record<string, string>>;
  readonly companion?: Companion | undefined;
}

/** Work that alternates with the trials, such as a comparison with an old build. It also investigates their leads. */
export interface Companion {
  afterSaved(runs: readonly SavedRun[], findings: Findings): void;
  /** @param isOpening true while some theme waits for its first trial */
  afterTrial(trial: Trial, number: number, seconds: number, isOpening?: boolean): void;
  /** Makes a run that is due before the next trial; undefined if none is. It ends the turn when the run starts. */
  runDue(turn: Disposable, signal: AbortSignal): Promise<void> | undefined;
  /** Gives work to a worker that makes no more trials. The trials that are still in progress can add to that work. */
  settle(trials: ReadonlySet<Promise<void>>): Promise<void>;
  /** True if no further trial should begin. */
  readonly endsTrials: boolean;
  /** Aborts when the trials in progress are no longer needed either. */
  readonly enough: AbortSignal;
  /** Returns true for a bug that isn't worth shrinking. */
  isOld(failure: Failure): boolean;
}

/** After this many errors in a row, the machine or the nodes can't run any plan. */
const MOST_ERRORS = 3;
/** This share of the budget is kept for shrinking, if there is something to shrink. */
const SHRINKING_SHARE = 0.25;

/** A search for failures, and its results so far. */
export class Exploration {
  readonly options: ExploreOptions;
  readonly verdicts = new Map<Verdict, number>();
  readonly coverage = new CoverageTotals();
  readonly findings: Findings;
  readonly leads: Leads;
  readonly followUps: FollowUps;
  readonly guide: Guide;
  /** The verdict of each saved scenario, by its path. */
  readonly saved = new Map<string, Verdict | SavedState>();
  /** Says why a saved scenario is skipped or undecided, by its path. */
  readonly savedDoubts = new Map<string, string>();
  firstError: { readonly why: string; readonly command?: string } | null = null;
  /** True if further trials would make a false alarm too likely. */
  isOutOfChance = false;
  #errorsInARow = 0;
  /** The trials that failed to start, by number. They wait until another network shows that these nodes can start. */
  readonly #unstarted = new Map<number, Trial>();
  #hasStarted = false;
  readonly #enough = new AbortController();
  readonly #signal: AbortSignal;

  constructor(options: ExploreOptions) {
    this.options = options;
    this.findings = new Findings(options);
    this.leads = new Leads(options, this.findings);
    const onRun = (trial: Trial, number: number) => this.#takeRepeat(trial, number);
    this.followUps = new FollowUps(options, { leads: this.leads, findings: this.findings, onRun });
    this.guide = new Guide(options);
    const { session, budgetMs, companion } = options;
    const ends = [session.within(budgetMs), this.#enough.signal];
    this.#signal = AbortSignal.any(companion ? [...ends, companion.enough] : ends);
  }

  get trials(): number {
    return [...this.verdicts.values()].reduce((sum, trials) => sum + trials, 0);
  }

  /** True if the other shards make all trials. */
  get isSpare(): boolean {
    return this.#families().next().done === true;
  }

  #families(): Generator<readonly number[]> {
    const { trials, space, shard } = this.options;
    return families(trials, space.isSimulated, shard);
  }

  async runSaved(): Promise<void> {
    const { session, space } = this.options;
    const runs = await runSavedScenarios(this.options, !space.base.failOnKnownFaults);
    this.findings.addSaved(runs);
    this.options.companion?.afterSaved(runs, this.findings);
    for (const run of runs) {
      const [file, trial] = [session.shown(run.path), this.#withoutKnown(run.trial)];
      const state = trial.verdict === "failed" ? undefined : run.state;
      this.saved.set(file, state ?? trial.verdict);
      if (run.doubt) this.savedDoubts.set(file, run.doubt);
      for (const name of trial.otherTests ?? []) {
        this.saved.set(`${file}#${name}`, "skipped");
        this.savedDoubts.set(`${file}#${name}`, "didn't run, because a search runs only a file's default export");
      }
      session.log(`${file}${state ? `: ${state}` : this.#outcomeOf(trial)}`);
      if (trial.verdict === "error" && !state) this.firstError ??= { why: `${file}: ${trial.why}` };
      this.#hasStarted ||= hasStarted(run.trial);
    }
    this.#endIfFound();
  }

  /** @throws RefusedPlan if no plan can be drawn */
  async search(): Promise<void> {
    const { session, setting, space, jobs, saved, budgetMs, companion } = this.options;
    const { findings, leads, followUps, guide } = this;
    const waiting = this.#families();
    const places = { scratch: session.workers.scratch, saved, shown: (path: string) => session.shown(path) };
    // Another build would refuse the snapshot of a grown chain.
    const chain = this.#adapts && !session.isInJob && !companion ? new GrownChain(setting.planner, places) : null;
    const running = new Map<number, readonly string[]>();
    const runningThemes = () => (this.#adapts ? [...running.values()].flat() : []);
    // With a fixed number of simulated trials, repeats wait until the end, so that the results don't depend on timing.
    const followsAtOnce = !companion && (!space.isSimulated || budgetMs < Infinity);
    session.status = () => `exploring: ${counted(this.trials, "trial")}, ${counted(findings.groups.size, "finding")}`;
    const make = async (job: TrialJob, number: number, turn: Disposable) => {
      let begunAt = session.seconds;
      const onStart = () => {
        begunAt = session.seconds;
        turn[Symbol.dispose]();
      };
      const run = (one: TrialJob) => {
        running.set(number, (one.type === "draw" && one.mix) || []);
        return this.#run(one, number, onStart);
      };
      const ran = await followUps.beside(() => (chain && job.type === "draw" ? chain.trial(job, run) : run(job)));
      running.delete(number);
      guide.add(ran, number);
      if (ran.verdict === "interrupted") return;
      const isSaved = this.#wants(ran, number) || (ran.verdict === "error" && !this.firstError);
      const trial = chain && isSaved ? chain.lasting(ran) : ran;
      this.#take(trial, number);
      leads.add(trial, { trial: number, seconds: session.seconds - begunAt });
      companion?.afterTrial(trial, number, session.seconds - begunAt, guide.mixes?.isOpening);
    };
    const underWay = new Set<Promise<void>>();
    const endTrials = () => {
      waiting.return(undefined);
      guide.close();
    };
    const makeFamily = async (family: readonly number[], turn: Disposable) => {
      for (const [number, job] of await guide.jobsOf(family, runningThemes)) {
        if (this.#signal.aborted || this.#isTimeToShrink || companion?.endsTrials) return endTrials();
        const making = make(job, number, turn);
        underWay.add(making);
        await making.finally(() => underWay.delete(making));
        if (followsAtOnce && !this.#isTimeToShrink) await followUps.keepUp(this.#signal);
        if (this.#unstarted.size < MOST_ERRORS) continue;
        // A node dies at its start within seconds, while the networks that did start need minutes to say so.
        await Promise.allSettled(underWay);
        this.#countUnstarted();
      }
    };
    const nextFamily = (turn: Disposable) => {
      const next = waiting.next();
      return next.done ? undefined : makeFamily(next.value, turn);
    };
    const lane = async () => {
      for (;;) {
        using turn = await session.workers.turnToChoose();
        const work = companion?.runDue(turn, this.#signal) ?? nextFamily(turn);
        if (!work) break;
        await work.catch((thrown: unknown) => {
          endTrials();
          throw thrown;
        });
      }
      await companion?.settle(underWay);
    };
    if (followsAtOnce) await followUps.begin(this.#signal);
    await inParallel(jobs, lane).finally(() => guide.close());
    this.#countUnstarted();
    session.status = () => `following up leads: ${counted(followUps.runs, "repeat")}`;
    if (!companion && !this.#isTimeToShrink) await inParallel(jobs, () => followUps.finish(this.trials, this.#signal));
    findings.listLeads(leads.results);
  }

  #wants(trial: Trial, number: number): boolean {
    return this.findings.wants(trial, number) || this.leads.wants(trial);
  }

  /** Records the findings and the false-alarm probability of a repeat. It isn't counted as a trial. */
  #takeRepeat(trial: Trial, number: number): void {
    this.coverage.falseAlarm += trial.run?.coverage.falseAlarm ?? 0;
    if (!failedToStart(trial) || this.#hasStarted) this.findings.add(trial, number);
    this.#endIfFound();
  }

  async #run(job: TrialJob, number: number, onStart: () => void): Promise<Trial> {
    try {
      return await this.options.session.workers.run(job, this.#signal, (ended) => this.#wants(ended, number), onStart);
    } catch (thrown) {
      // One mix that finds no room says nothing about the others.
      if ((job.type !== "draw" || job.mix) && thrown instanceof RefusedPlan) return undrawn(thrown);
      throw thrown;
    }
  }

  #take(trial: Trial, number: number): void {
    if (failedToStart(trial)) this.#unstarted.set(number, trial);
    else this.#count(this.#withoutKnown(trial), number);
    this.#hasStarted ||= hasStarted(trial);
    if (this.#hasStarted) this.#countUnstarted();
  }

  #countUnstarted(): void {
    for (const [number, trial] of this.#unstarted)
      this.#count(this.#hasStarted ? this.#withoutKnown(trial) : asStartError(trial), number);
    this.#unstarted.clear();
  }

  /** True if trials guide later ones. Simulated trials are cheap, and a seed must repeat them whichever ends first. */
  get #adapts(): boolean {
    return !this.options.space.isSimulated && this.options.shard.count === 1;
  }

  get #isTimeToShrink(): boolean {
    const { session, budgetMs, shrinkMs } = this.options;
    const isLate = 1_000 * session.seconds >= (1 - SHRINKING_SHARE) * budgetMs;
    return shrinkMs === undefined && isLate && this.findings.unshrunk.length > 0;
  }

  async shrink(): Promise<void> {
    const { session, budgetMs, shrinkMs, space } = this.options;
    const budget = shrinkMs === undefined ? { allMs: budgetMs - 1_000 * session.seconds } : { eachMs: shrinkMs };
    await this.findings.shrink(budget, space.isSimulated);
  }

  #count(trial: Trial, number: number): void {
    const { jobs, shard, session } = this.options;
    count(this.verdicts, trial.verdict);
    session.log(`trial ${number}${this.#outcomeOf(trial)}`);
    this.#errorsInARow = trial.verdict === "error" ? this.#errorsInARow + 1 : 0;
    if (trial.verdict === "error") this.firstError ??= this.#saveError(trial, number);
    if (trial.run) this.#cover(trial, trial.run.coverage);
    else if (trial.verdict === "inconclusive") count(this.coverage.reasons, trial.why);
    this.findings.add(trial, number);
    this.#endIfFound();
    const ahead = jobs * (trial.run?.coverage.falseAlarm ?? 0);
    this.isOutOfChance ||= this.coverage.falseAlarm + ahead > SEARCH_FALSE_ALARM / shard.count;
    if (this.isOutOfChance || this.#errorsInARow === MOST_ERRORS) this.#enough.abort();
  }

  /** An error says nothing about the nodes, so its scenario doesn't join the saved ones. */
  #saveError({ why: summary, run }: Trial, number: number): Exploration["firstError"] {
    const { out, setting, session } = this.options;
    const why = `trial ${number}: ${summary}`;
    if (!run) return { why };
    const failure = { expectation: "with an error", finding: "", summary };
    const file = new FailureFile(freePath(out, `trial-${number}`), failure, setting, session);
    file.write(run.document);
    return { why, command: file.command };
  }

  #cover(trial: Trial, coverage: Coverage): void {
    const { memory, carried } = this.options;
    const isRepeat = trial.failures.length > 0 && !this.findings.isNew(trial);
    // A trial that couldn't be judged hasn't tested its themes.
    const themes = isDecided(trial) ? coverage.themes : [];
    const isUnexplained = trial.verdict === "inconclusive" && coverage.reasons.length === 0;
    const reasons = isUnexplained ? [reasonOf({ expectation: "the run", summary: trial.why })] : coverage.reasons;
    const marked = mainFailures(trial.failures).flatMap((failure) => this.findings.markOf(failure) ?? []);
    const known = [...coverage.known, ...marked];
    this.coverage.add({ ...coverage, themes, known, reasons: trial.verdict === "inconclusive" ? reasons : [] });
    if (!carried || (!isDecided(trial) && !isRepeat)) return;
    // The next search tries the themes again that one of their companions may have cut short.
    if (!hasEndedEarly(trial) || coverage.themes.length === 1)
      memory?.addTrial(coverage.themes, isRepeat, reachedBy(coverage));
    if (this.#adapts) this.guide.mixes?.note(coverage.themes, isRepeat, hasEndedEarly(trial));
  }

  #endIfFound(): void {
    if (this.options.untilFailure && this.findings.groups.size > 0) this.#enough.abort();
  }

  /** A run that only known faults have failed is no finding. It is a pass only if all else was judged to its end. */
  #withoutKnown(trial: Trial): Trial {
    if (trial.failures.length === 0 || this.findings.mainFailures(trial).length > 0) return trial;
    // A symptom can hide another one of the same node.
    const isWhole = !hasEndedEarly(trial) && trial.failures.every(({ trace }) => trace?.role === "proof");
    if (isWhole && trial.run?.coverage.undecided.length === 0) return { ...trial, verdict: "passed" };
    return { ...trial, verdict: "inconclusive", why: "a known fault spoiled the trial" };
  }

  /** Returns the rest of a trial's line in a log. */
  #outcomeOf(trial: Trial): string {
    const { verdict, why, run } = trial;
    const themes = run?.coverage.themes ?? [];
    const detail = isDecided(trial) ? this.findings.mainFailures(trial).map(bugOf).join("; ") : why;
    return `${themes.length > 0 ? ` (${themes.join(", ")})` : ""}: ${verdict}${detail && `, ${detail}`}`;
  }
}

function undrawn({ problems }: RefusedPlan): Trial {
  return { verdict: "inconclusive", why: `no plan could be drawn: ${problems.at(-1)?.code}`, failures: [] };
}
