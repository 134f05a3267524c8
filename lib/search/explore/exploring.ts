import { Changes } from "../../core/changes.ts";
import { must } from "../../core/errors.ts";
import { counted, duration } from "../../model/evidence/text.ts";
import type { Verdict } from "../../model/verdict.ts";
import { RefusedPlan } from "../../plan/written.ts";
import { type Against, Comparison } from "../compare/comparison.ts";
import { NO_TRIAL } from "../compare/scenarios.ts";
import { type Coverage, CoverageTotals, count, reasonOf } from "../generate/coverage.ts";
import { SEARCH_FALSE_ALARM } from "../generate/false-alarms.ts";
import { families } from "../generate/families.ts";
import { scenarioOf } from "../runs/measure.ts";
import { migratedEntries } from "../runs/migration.ts";
import { FINISHING, Queue, type Turn } from "../runs/queue.ts";
import { type EndedRun, Table } from "../runs/table.ts";
import { TableFile } from "../runs/table-file.ts";
import { FailureFile, freePath } from "../store/failure-file.ts";
import { inWords } from "../triage/finding-title.ts";
import { bugOf } from "../triage/identity.ts";
import { asStartError, failedToStart, hasStarted } from "../triage/start-failure.ts";
import { mainFailures } from "../triage/symptoms.ts";
import { hasEndedEarly, inParallel, isCutByItsTheme, isDecided, type Trial } from "../trial.ts";
import { type BothBuilds, type TrialJob, timeOf } from "../workers/protocol.ts";
import { Findings } from "./findings.ts";
import { settingsDigest } from "./given-settings.ts";
import type { Group } from "./group.ts";
import { GrownChain } from "./grown-chain.ts";
import { Guide, type GuideOptions } from "./guide.ts";
import { Leads } from "./leads.ts";
import { type FindingsOptions, runSavedScenarios, type SavedState } from "./saved-scenarios.ts";

export interface ExploreOptions extends FindingsOptions, GuideOptions {
  /** The node kind and the backend, or the name of the scenario that the search varies. */
  readonly subject: string;
  readonly jobs: number;
  readonly budgetMs: number;
  /** The number of trials of all shards together. */
  readonly trials: number;
  readonly untilFailure: boolean;
  /** The folder that stores runs. */
  readonly out: string;
  /** How long to shrink each finding after the trials. If absent, shrinking shares the budget with them. */
  readonly shrinkMs: number | undefined;
  /** The assumptions of nomos-run that the build breaks, each with the difference. */
  readonly differences?: Readonly<Record<string, string>>;
  readonly against?: Against | undefined;
  /** The checks that the user's scenario names. Some trial must judge each. */
  readonly checks?: readonly string[] | undefined;
  /** The trial of the unchanged executable in real time. Absent if all trials are like that. */
  readonly unchanged?: TrialJob | undefined;
}

/** After this many errors in a row, the machine or the nodes can't run any plan. */
const MAX_ERRORS = 3;
/**
 * Once the trials have ended, limits the reruns of suspicious trials to `share` of the number of trials, or to `least`
 * if that is more.
 */
const LAST_REPEATS = { share: 0.25, least: 4 };

/** The trial of the unchanged executable is made again if it couldn't be judged, up to this many times in all. */
const UNCHANGED_TRIES = 3;

/** A search for failures, and its results so far. */
export class Exploration {
  readonly options: ExploreOptions;
  readonly verdicts = new Map<Verdict, number>();
  /** The verdict of each trial. It can differ from the run's verdict, such as when the run shows only a marked bug. */
  readonly verdictOfTrial = new Map<number, Verdict>();
  /** The numbers of the trials that had a theme which the nodes turned out not to support. */
  readonly lackingTrials = new Set<number>();
  /** The latest result of `options.unchanged`, which is made in addition to the numbered trials. */
  unchanged: Trial | undefined;
  readonly coverage = new CoverageTotals();
  readonly findings: Findings;
  readonly leads: Leads;
  readonly queue: Queue;
  readonly comparison: Comparison | undefined;
  readonly guide: Guide;
  /** The verdict of each saved scenario, by its path. */
  readonly saved = new Map<string, Verdict | SavedState>();
  /** Says why a saved scenario is skipped or undecided, by its path. */
  readonly savedDoubts = new Map<string, string>();
  /** A readable description of each bug that a run has shown, by the bug's name. */
  readonly wordsFor = new Map<string, string>();
  firstError: { readonly why: string; readonly command?: string } | null = null;
  /** True if the search must stop, because further trials would make the total chance of a false alarm too high. */
  isOutOfChance = false;
  #errorsInARow = 0;
  /** Set if each trial has both builds of a comparison. */
  #both: BothBuilds | undefined;
  /**
   * The trials whose network failed to start, by number. They are judged once another trial shows that the nodes can
   * start.
   */
  readonly #unstarted = new Map<number, Trial>();
  #hasStarted = false;
  /** The numbers of the trials that are chosen and haven't ended. */
  readonly #underWay = new Set<number>();
  /** The bugs whose shrinking is under way or waits to begin. */
  readonly #shrinking = new Set<string>();
  readonly #changes = new Changes();

  /** @throws CodedError NR-HOST-WRITE if the table of earlier searches is damaged */
  constructor(options: ExploreOptions) {
    const { session, space, saved, subject, carried, against } = options;
    this.options = options;
    const search = { subject, settings: settingsDigest(space, options) };
    const file = new TableFile(saved, session.hide, !carried);
    const table = new Table(search, file, migratedEntries(saved, search, space.base));
    this.queue = new Queue({
      ...options,
      table,
      isSimulated: space.isSimulated,
      isCompared: against !== undefined,
      isOpening: () => this.guide.isOpening,
      mayProofsWait: () => this.comparison?.questions.mayProofsWait === true,
    });
    this.findings = new Findings(options);
    this.guide = new Guide(options, table, against !== undefined);
    this.comparison = against && new Comparison(against, { ...options, queue: this.queue, findings: this.findings });
    this.leads = new Leads(options, this.findings, this.queue, () => {
      this.#endIfFound();
      this.#investigate();
    });
  }

  get trials(): number {
    return [...this.verdicts.values()].reduce((sum, trials) => sum + trials, 0);
  }

  /** True if this shard has no trial to run, because the other shards have them all. */
  get isSpare(): boolean {
    return this.#families().next().done === true;
  }

  /** True if the search has made as many trials as `--trials` asks for. */
  get hasAllTrials(): boolean {
    for (const family of this.#families()) if (family.some((number) => !this.verdictOfTrial.has(number))) return false;
    return true;
  }

  #families(): Generator<readonly number[]> {
    const { trials, space, shard } = this.options;
    return families(trials, space.isSimulated, shard);
  }

  async runSaved(): Promise<void> {
    const { session, space } = this.options;
    const runs = await runSavedScenarios(this.options, this.queue, !space.base.failOnKnownFaults);
    this.findings.addSaved(runs);
    // Listen for findings only now, after the saved scenarios have run, so that their bugs aren't reported as new.
    this.queue.listeners.unshift((ended) => this.#takeRepeat(ended));
    this.comparison?.start(runs);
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

  /** Makes the trials, and investigates what they show beside them. @throws RefusedPlan if no plan can be drawn */
  async search(): Promise<void> {
    const { session, setting, saved, jobs } = this.options;
    const { queue, findings, leads, guide, comparison } = this;
    const waiting = this.#families();
    const places = { scratch: session.workers.scratch, saved, shown: (path: string) => session.shown(path) };
    // Comparisons don't start trials from a snapshot of a long chain, because one build would refuse the other's
    // snapshot.
    const chain = this.#adapts && !session.isInJob && !comparison ? new GrownChain(setting.planner, places) : null;
    session.status = () => `exploring: ${counted(this.trials, "trial")}, ${counted(findings.groups.size, "finding")}`;
    this.#investigate();
    this.#both = await comparison?.bothBuilds();
    const lane = async (_: unknown, index: number) => {
      if (index === 0) await this.#tryUnchanged();
      for (const family of waiting) if (!(await this.#makeFamily(family, chain))) break;
    };
    const trials = Array.from({ length: jobs }, lane);
    for (const one of trials) queue.spawn(one);
    await Promise.allSettled(trials);
    guide.close();
    this.#countUnstarted();
    queue.limit("lead", Math.max(LAST_REPEATS.least, LAST_REPEATS.share * this.trials, leads.repeats));
    if (!comparison) leads.follow();
    await queue.finish();
    findings.listLeads(leads.results);
  }

  async #tryUnchanged(): Promise<void> {
    const job = this.options.unchanged;
    for (let left = UNCHANGED_TRIES; job && left > 0; left--) {
      using turn = await this.queue.turn("trial");
      if (!turn) return;
      await this.#makeTrial(job, NO_TRIAL, turn, null);
      if (this.unchanged?.verdict !== "inconclusive") return;
    }
  }

  /** Runs the trials of one family. Returns false if the queue accepts no more trials. */
  async #makeFamily(family: readonly number[], chain: GrownChain | null): Promise<boolean> {
    let jobs: ReadonlyMap<number, TrialJob> | undefined;
    let isWhole = false;
    for (const number of family) this.#underWay.add(number);
    try {
      for (const number of family) {
        using turn = await this.queue.turn("trial");
        if (!turn) return false;
        // Choose as late as possible, because the trials that have ended meanwhile guide the choice.
        jobs ??= await this.guide.jobsOf(family);
        await this.#makeTrial(must(jobs.get(number), "the trial's job"), number, turn, chain);
        turn[Symbol.dispose]();
        this.#changes.notify();
        await this.#awaitDoubtfulStarts();
      }
      isWhole = true;
      return true;
    } finally {
      // If a trial of this family will never run, tell the guide, so that later trials don't wait for its result.
      if (!isWhole) this.guide.close();
      for (const number of family) this.#underWay.delete(number);
      this.#changes.notify();
    }
  }

  async #makeTrial(chosen: TrialJob, number: number, turn: Turn, chain: GrownChain | null): Promise<void> {
    const wants = (trial: Trial) => this.findings.wants(trial, number) || this.leads.wants(trial);
    const run = (job: TrialJob) => {
      const scenario = ({ run: ran }: Trial) =>
        scenarioOf({ type: "document", document: ran?.document ?? this.options.space.base, ...timeOf(job) }, number);
      const onRefusal = (thrown: unknown) => {
        // One mix of themes may have no valid plan while other mixes do, so the search goes on.
        if ((job.type !== "draw" || job.mix) && thrown instanceof RefusedPlan) return undrawn(thrown);
        throw thrown;
      };
      return turn.run({ job, side: job.both ? "mixed" : "new", scenario, keeps: wants, onRefusal });
    };
    const alone = () =>
      chain && chosen.type === "draw" && !chosen.space.isSmallest ? chain.trial(chosen, run) : run(chosen);
    const both = this.comparison?.sharesChain && this.#both;
    const mixed = both && (await run({ ...chosen, both }));
    // The new build runs the trial alone if a crash ends the mixed run early, or if a split of the builds is accepted.
    const isWhole = (one: Trial) => this.comparison?.sharesChain && (!hasEndedEarly(one) || isCutByItsTheme(one));
    const ran = mixed && (mixed.isCutOff || isWhole(mixed)) ? mixed : await alone();
    this.#underWay.delete(number);
    this.guide.add(ran, number);
    if (ran.verdict === "interrupted") this.comparison?.takeInterrupted(ran, number);
    if (ran.verdict === "interrupted" || (ran.isCutOff && this.findings.mainFailures(ran).length === 0)) return;
    const isSaved = wants(ran) || (ran.verdict === "error" && !this.firstError);
    const trial = chain && isSaved ? chain.lasting(ran) : ran;
    this.#take(trial, number);
    this.leads.add(trial, number);
    this.#investigate();
  }

  /**
   * After several failed starts, waits for the running trials before it concludes that no network can start. A failed
   * start shows within seconds, but a trial that did start reports that only when it ends, minutes later.
   */
  async #awaitDoubtfulStarts(): Promise<void> {
    if (this.#unstarted.size < MAX_ERRORS) return;
    const isRunning = () => this.queue.running.some(({ purpose }) => purpose === "trial");
    await this.#changes.until(() => this.#unstarted.size < MAX_ERRORS || !isRunning());
    if (this.#unstarted.size >= MAX_ERRORS) this.#countUnstarted();
  }

  /** Starts to investigate the new anomalies, and to shrink the new findings. */
  #investigate(): void {
    const { space, budgetMs, shrinkMs } = this.options;
    // With a fixed number of simulated trials, repeats wait until the end, so that the results don't depend on timing.
    if (!this.comparison && (!space.isSimulated || budgetMs < Infinity)) this.leads.follow();
    for (const bug of shrinkMs === undefined ? this.findings.unshrunk.map(({ file }) => bugOf(file.failure)) : []) {
      if (this.#shrinking.has(bug)) continue;
      this.#shrinking.add(bug);
      this.queue.spawn(this.#shrinkBeside(bug));
    }
    this.#changes.notify();
  }

  async #shrinkBeside(bug: string): Promise<void> {
    const { findings, queue, comparison } = this;
    const groupOf = () => must(findings.named(bug), "the finding");
    // Wait for all earlier trials, which may show the bug too. A seed must give the same findings with any number of
    // workers.
    const isFirst = () => [...this.#underWay].every((number) => number >= (groupOf().trial ?? 0));
    if (queue.isSimulated) await this.#changes.until(isFirst);
    // Another scenario may still prove that the bug is new, so check again after later runs.
    if (await comparison?.needsNoShrinking(groupOf().file.failure)) return void this.#shrinking.delete(bug);
    // Shrinking begins only when the finding's turn comes, because other runs may give it a cheaper scenario until
    // then.
    const rank = findings.rankOf(groupOf());
    (await queue.turn("shrink", { rank, signal: queue.budget }))?.[Symbol.dispose]();
    // Speculative candidates are often wasted, so on real nodes leave the spare workers to the next finding.
    const jobs = queue.isSimulated ? queue.jobs : 1;
    if (findings.unshrunk.includes(groupOf())) await findings.shrink(groupOf(), { queue, jobs, rank, isRough: true });
    // A merged finding is shrunk later if a run shows that it is a separate bug.
    else this.#shrinking.delete(bug);
    this.#investigate();
  }

  /**
   * Shrinks the findings if shrinking has its own time budget. Runs on real nodes often wait, so several findings are
   * shrunk in parallel.
   */
  async shrink(): Promise<void> {
    const { session, jobs, shrinkMs: budgetMs, space } = this.options;
    if (!budgetMs || this.queue.table.replaced) return;
    const { findings, comparison, queue } = this;
    const old = new Set<Group>();
    for (const group of findings.unshrunk) if (await comparison?.needsNoShrinking(group.file.failure)) old.add(group);
    const waiting = () => findings.unshrunk.filter((group) => !old.has(group));
    const lanes = space.isSimulated ? 1 : Math.max(1, Math.min(jobs, waiting().length));
    session.status = () => `shrinking: ${counted(waiting().length, "finding")} waiting`;
    await inParallel(lanes, async () => {
      for (let [group] = waiting(); group && !session.interrupted.aborted; [group] = waiting()) {
        await findings.shrink(group, { queue, jobs: Math.floor(jobs / lanes), budgetMs });
      }
    });
    session.status = () => "repeating the findings in real time";
    await queue.finish();
  }

  /** Records a new bug that the rerun of a trial has shown. The rerun doesn't count as a trial. */
  #takeRepeat({ purpose, side, scenario, trial }: EndedRun): void {
    for (const failure of trial.failures) this.wordsFor.set(bugOf(failure), inWords(failure));
    // Skip shrinking runs, because their number depends on the workers. Each finding records its own shrinking runs.
    if (side !== "old" && !FINISHING.includes(purpose)) this.findings.addTriggers(trial);
    if (purpose === "confirm") this.#investigate();
    if (purpose === "trial" || side !== "new" || scenario.trial === undefined) return;
    this.coverage.falseAlarm += trial.run?.coverage.falseAlarm ?? 0;
    if (!this.findings.isNew(trial) || (failedToStart(trial) && !this.#hasStarted)) return;
    this.findings.add(trial, scenario.trial);
    this.#endIfFound();
    this.#investigate();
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

  /** True if results guide later trials. Not in a simulation, where trials are cheap and must not depend on timing. */
  get #adapts(): boolean {
    return !this.options.space.isSimulated && this.options.shard.count === 1;
  }

  #count(trial: Trial, number: number): void {
    const { jobs, shard, session } = this.options;
    if (number === NO_TRIAL) this.unchanged = trial;
    else {
      count(this.verdicts, trial.verdict);
      this.verdictOfTrial.set(number, trial.verdict);
    }
    if (trial.run?.coverage.leftOut) this.lackingTrials.add(number);
    session.log(`${number === NO_TRIAL ? "a trial in real time" : `trial ${number}`}${this.#outcomeOf(trial)}`);
    this.#errorsInARow = trial.verdict === "error" ? this.#errorsInARow + 1 : 0;
    if (trial.verdict === "error") this.firstError ??= this.#saveError(trial, number);
    if (trial.run) this.#cover(trial, trial.run.coverage);
    else if (trial.verdict === "inconclusive") count(this.coverage.reasons, trial.why);
    // A finding's file runs only one build, so record the finding only once the new build has failed alone.
    if (!trial.run?.observed?.isMixed) this.findings.add(trial, number);
    const isSpoilt = this.comparison && trial.failures.length > 0 && !trial.isCutOff && hasEndedEarly(trial);
    const isWhole = isDecided(trial) && !(this.comparison && hasEndedEarly(trial));
    const judged = [...((isWhole && trial.run?.coverage.themes) || []), ...Object.keys(this.coverage.leftOut)];
    const spoiling = isSpoilt ? (isCutByItsTheme(trial) ? "always" : "this time") : undefined;
    if (this.guide.firstRound.end(number, judged, spoiling))
      session.log(`the first round ended after ${duration(1_000 * session.seconds)}`);
    this.#endIfFound();
    const ahead = jobs * (trial.run?.coverage.falseAlarm ?? 0);
    this.isOutOfChance ||= this.coverage.falseAlarm + ahead > SEARCH_FALSE_ALARM / shard.count;
    if (this.isOutOfChance || this.#errorsInARow === MAX_ERRORS) this.queue.close("trial", "lead");
  }

  /**
   * Saves the scenario of a trial that ended with an error. It goes beside the runs, not among the saved findings,
   * because an error says nothing about the nodes.
   */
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
    if (this.#adapts) this.guide.mixes?.leaveOut(Object.keys(this.coverage.leftOut));
    if (!carried || (!isDecided(trial) && !isRepeat)) return;
    // One theme may have ended the trial before the others were tested, so the next search tries them again.
    if (!hasEndedEarly(trial) || coverage.themes.length === 1) memory?.addTrial(coverage.themes, isRepeat);
    if (this.#adapts) this.guide.mixes?.note(coverage.themes, isRepeat);
  }

  #endIfFound(): void {
    // A comparison ends only at a finding that the old build lacks.
    if (this.options.untilFailure && !this.comparison && this.findings.groups.size > 0)
      this.queue.close("trial", "lead", "confirm");
  }

  /**
   * Returns a trial's result without its known bugs. If only known bugs failed, it passes, provided that all else was
   * judged.
   */
  #withoutKnown(trial: Trial): Trial {
    if (trial.failures.length === 0 || this.findings.mainFailures(trial).length > 0) return trial;
    // The rest of a trial is fully judged only if all known failures are rule violations. A symptom such as a stall can
    // hide another symptom of the same node.
    const isWhole = !hasEndedEarly(trial) && trial.failures.every((one) => one.identity?.kind === "rule");
    if (isWhole && trial.run?.coverage.undecided.length === 0) return { ...trial, verdict: "passed" };
    const why = isWhole ? "a check stayed undecided, beside a known bug" : "a known bug spoiled the trial";
    return { ...trial, verdict: "inconclusive", why };
  }

  /** Returns the rest of a trial's line in a log. */
  #outcomeOf(trial: Trial): string {
    const { verdict, why, run } = trial;
    const themes = run?.coverage.themes ?? [];
    const detail = isDecided(trial) ? this.findings.mainFailures(trial).map(inWords).join("; ") : why;
    const proofs = this.options.session.workers.proofs === "dev" && run && !run.proofs ? " with real proofs" : "";
    return `${themes.length > 0 ? ` (${themes.join(", ")})` : ""}${proofs}: ${verdict}${detail && `, ${detail}`}`;
  }
}

function undrawn({ problems }: RefusedPlan): Trial {
  return { verdict: "inconclusive", why: `no plan could be drawn: ${problems.at(-1)?.message}`, failures: [] };
}
