/** Shrinks a failing scenario into its file, and measures how often the result fails. */

import { growth } from "../../expectations/growth.ts";
import { keepUp, NODE_BEHIND } from "../../expectations/keep-up.ts";
import { counted } from "../../model/evidence/text.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import type { SoughtFailure } from "../../runner/run.ts";
import { type Measurement, measure, resultsOf, scenarioOf, times } from "../runs/measure.ts";
import type { Queue } from "../runs/queue.ts";
import { idOf, type Scenario } from "../runs/table.ts";
import { ENOUGH_FAILURES, forRate, rateOf, Shrinker, type ShrinkOptions } from "../shrink/shrink.ts";
import { needsItsSeed, steadierForm } from "../shrink/steadier.ts";
import { evidenceIn, type FailureFile, type ShrinkingEnd, type Size, sizeOf, sizeText } from "../store/failure-file.ts";
import { type Failure, published } from "../triage/failure.ts";
import type { RealTimeOutcome } from "../triage/finding-page.ts";
import { roleOf, variantOf } from "../triage/identity.ts";
import { hasEndedEarly, isDecided, type Rate, shows, symptomOf, type Trial } from "../trial.ts";
import type { Means } from "./context.ts";

export interface Shrunk {
  readonly end: ShrinkingEnd;
  readonly from: Size;
  readonly to: Size;
  readonly rateBefore: Rate;
  /** The failure rate of the written file. */
  readonly rate: Rate;
  /** The failure rate of the written file with other seeds, which is what `bisect` needs. */
  readonly rateOverSeeds: Rate;
  /** The failure's summary and the folder of a run of the written file; null if none has failed. */
  readonly shownBy: (Pick<Failure, "finding" | "summary" | "identity" | "trace"> & { readonly folder: string }) | null;
  /** The reason of the last run that neither passed nor failed. */
  readonly undecided: string | null;
  /** The outcome of a repeat in real time. Set if the other runs used the fast clock. */
  readonly inRealTime?: RealTimeOutcome;
  /** The outcome of a rerun with the unmodified executable and real proofs. Set if the other runs had dev proofs. */
  readonly withRealProofs?: RealTimeOutcome;
}

export interface ShrinkMeans extends Means {
  readonly queue: Queue;
  /** The number of candidates to try side by side. */
  readonly jobs: number;
  /** The time for all runs of this finding. By default, it is the rest of the queue's budget. */
  readonly budgetMs?: number;
  readonly rank?: number;
  /**
   * True if other findings are waiting. Outside the simulation, this finding then gets about ten runs for shrinking,
   * and four for measuring its failure rate.
   */
  readonly isRough?: boolean;
  /** Receives the runs that also show other bugs. */
  readonly others?: { wants(trial: Trial): boolean; add(trial: Trial): void };
  /** Receives a function that describes the current step of the shrinking. */
  readonly onStatus?: (status: () => string) => void;
}

/** A test of a fix should fail at least this often. */
const RELIABLE = 0.8;
/** The fewest runs that say anything about a failure rate. */
const TELLING_RUNS = 2;
/** The last part of the budget, which is reserved for measuring how often the shrunk scenario fails. */
const MEASURING = { share: 0.2, maxMs: 10 * 60_000 };
/** A simulation may exceed its time budget by this much to measure the failure rate, which takes only seconds. */
const SIMULATED_SEEDS_MS = 10_000;
const UNMEASURED: Rate = { failed: 0, runs: 0 };

/**
 * Shrinks a failing scenario. The file always holds the smallest scenario so far, so nothing is lost if the command
 * dies. With the fast clock or dev proofs, `withRealTime` adds the result of one run in real time with real proofs.
 */
export async function shrinkInto(
  file: FailureFile,
  document: WrittenDocument,
  means: ShrinkMeans,
  onWritten?: () => void,
): Promise<{ readonly shrunk: Shrunk; readonly withRealTime: Promise<Shrunk> | undefined }> {
  const shrinking = new Shrinking(file, document, means, onWritten);
  const { end, rateBefore } = await shrinking.shrink();
  if (end === "budget" || end === "small") await shrinking.giveUpLuckyForm();
  const repeat = () => (file.clock === "fast" || file.mayGetRealProofs) && shrinking.repeatInRealTime();
  const [smallest, ofSmallest] = [file.written?.document, repeat()];
  const hasRepeated = rateBefore.failed > 0 || (end !== "lost" && end !== "undecided");
  // Don't measure a file that the user has edited, because its failure rate wouldn't match the scenario in the report.
  const unmeasured = { rate: hasRepeated ? UNMEASURED : rateBefore, rateOverSeeds: UNMEASURED, shownBy: null };
  const result = hasRepeated && !file.isEdited ? await shrinking.measureSteadiest() : unmeasured;
  // If measuring has replaced the scenario, rerun the new one in real time, because the report describes that one.
  const inRealTime = file.written?.document === smallest ? ofSmallest : repeat();
  const sizes = { from: sizeOf(document), to: sizeOf(shrinking.best) };
  const shrunk = { end, ...sizes, rateBefore, ...result, undecided: shrinking.undecided };
  const withOutcome = (seen: RealTimeOutcome): Shrunk => {
    const outcome = seen === "not shown" && result.rate.failed < result.rate.runs ? "missed" : seen;
    const ofClock = file.clock === "fast" && { inRealTime: outcome };
    return { ...shrunk, ...ofClock, ...(file.mayGetRealProofs && { withRealProofs: outcome }) };
  };
  return { shrunk, withRealTime: inRealTime ? inRealTime.then(withOutcome) : undefined };
}

class Shrinking {
  best: WrittenDocument;
  undecided: string | null = null;
  readonly #file: FailureFile;
  readonly #means: ShrinkMeans;
  readonly #onWritten: (() => void) | undefined;
  readonly #isExact: boolean;
  readonly #endsAt: SoughtFailure | undefined;
  readonly #shrinker: Shrinker;
  readonly #edited = new AbortController();
  readonly #signal: AbortSignal;
  readonly #deadlines: { readonly rate: AbortSignal; readonly seeds: AbortSignal; readonly atSeconds: number };
  readonly #options: ShrinkOptions;
  /** The scenarios that the file has held. */
  readonly #forms: WrittenDocument[] = [];

  constructor(file: FailureFile, document: WrittenDocument, means: ShrinkMeans, onWritten?: () => void) {
    const { session, setting, queue, jobs, budgetMs = queue.leftMs } = means;
    const within = (ms: number) => (ms > 0 ? session.within(ms) : AbortSignal.abort());
    this.best = document;
    this.#file = file;
    this.#means = means;
    this.#onWritten = onWritten;
    this.#isExact = setting.isSimulated(setting.planner.resolve(document).plan);
    const measuringMs = this.#isExact ? 0 : Math.min(MEASURING.share * budgetMs, MEASURING.maxMs);
    this.#signal = AbortSignal.any([queue.signalOf("shrink"), within(budgetMs - measuringMs), this.#edited.signal]);
    this.#deadlines = {
      rate: within(this.#isExact ? Infinity : budgetMs),
      seeds: within(budgetMs + (this.#isExact ? SIMULATED_SEEDS_MS : 0)),
      atSeconds: session.seconds + budgetMs / 1_000,
    };
    this.#endsAt = this.#isExact ? undefined : earlyEndFor(file.failure);
    this.#options = {
      failure: file.failure,
      planner: setting.planner,
      isExact: this.#isExact,
      signal: this.#signal,
      jobs,
      isRough: means.isRough === true && !this.#isExact,
      measure: (one, until, signal) =>
        this.#measure({ purpose: "shrink", scenario: this.#candidate(one), until, signal }),
      onSmaller: (smaller) => this.#take(smaller),
      onTried: (tried) => this.#share(this.#candidate(tried)),
    };
    this.#shrinker = new Shrinker(document, this.#options);
  }

  #share(scenario: Scenario): void {
    for (const trial of this.#means.queue.table.resultsOf(scenario, "new")) this.#means.others?.add(trial);
  }

  #candidate(document: WrittenDocument): Scenario {
    return scenarioOf({ type: "document", document, endsAt: this.#endsAt });
  }

  /** Writes a candidate, with the evidence of its own run. */
  #take(document: WrittenDocument): void {
    this.#write(document, document, this.#failedRunOf(this.#candidate(document)));
  }

  async shrink(): Promise<Pick<Shrunk, "end" | "rateBefore">> {
    this.#write(this.best, this.best);
    this.#doing("repeating the failure");
    const rateBefore = await this.#shrinker.reproduce();
    this.#doing(`shrinking ${this.#file.failure.expectation}`);
    const end = rateBefore.failed > 0 ? await this.#shrinker.shrink(() => this.#measureBest()) : undefined;
    if (this.#edited.signal.aborted) return { end: "edited", rateBefore };
    if (end && end !== "unfinished") return { end, rateBefore };
    if (!this.#signal.aborted) return { end: rateBefore.runs > 0 ? "lost" : "undecided", rateBefore };
    return { end: this.#means.session.interrupted.aborted ? "interrupted" : "budget", rateBefore };
  }

  /**
   * Reruns the smallest scenario until a run passes. It runs the written file, so that these runs count for the file's
   * rate.
   */
  async #measureBest(): Promise<Rate> {
    return this.#file.isEdited ? UNMEASURED : (await this.#measureFile(({ failed, runs }) => failed < runs)).rate;
  }

  /**
   * If shrinking ended just after a run that failed by luck, restores an earlier scenario that does show the failure.
   */
  async giveUpLuckyForm(): Promise<void> {
    const { proven } = this.#shrinker;
    if (!proven || this.#file.isEdited) return;
    const { rate } = await this.#measureFile(({ failed, runs }) => failed > 0 || runs >= TELLING_RUNS);
    if (rate.failed === 0 && rate.runs >= TELLING_RUNS) this.#take(proven);
  }

  /**
   * Measures the written file's failure rate. If it fails only with its own seed, a more reliable scenario replaces it.
   */
  async measureSteadiest(): Promise<Pick<Shrunk, "rate" | "rateOverSeeds" | "shownBy">> {
    const smallest = this.best;
    let own = await this.#measureLikeliest();
    if (own.rate.failed === 0) return { ...own, rateOverSeeds: UNMEASURED };
    const { isRough } = this.#options;
    const few: Measurement["until"] = ({ failed, tries }) =>
      (isRough && failed === tries ? TELLING_RUNS : ENOUGH_FAILURES) - tries;
    // A failure that is intermittent with its own seed is intermittent with any seed.
    if (this.best === smallest && own.rate.failed === own.rate.runs && needsItsSeed(await this.#measureSeeds(few))) {
      const steadier = await steadierForm(smallest, this.#forms, this.#options);
      if (steadier) this.#take(steadier);
      if (this.best === steadier) own = await this.#measureFile(() => false);
    }
    // Start at most as many runs as failures are still needed. Otherwise the rate would depend on the number of
    // workers.
    const enough: Measurement["until"] = (tally) => Math.min(forRate(false)(tally), ENOUGH_FAILURES - tally.failed);
    return { ...own, rateOverSeeds: await this.#measureSeeds(isRough ? few : enough) };
  }

  /**
   * Measures the written file's failure rate. If it is low, tries a longer scenario and keeps the one that fails more.
   */
  async #measureLikeliest(): Promise<Pick<Shrunk, "rate" | "shownBy">> {
    const [file, smallest] = [this.#file, this.best];
    const isUnreliable = ({ failed, runs }: Rate) => !this.#isExact && failed > 0 && failed < RELIABLE * runs;
    const likelierFor = (rate: Rate) =>
      isUnreliable(rate) && !this.#options.isRough ? this.#shrinker.likelier(rate) : null;
    this.#doing("running the written file");
    const short = await this.#measureFile(
      (rate) => rate.runs - rate.failed >= TELLING_RUNS && likelierFor(rate) !== null,
    );
    const likelier = !this.#deadlines.rate.aborted && !file.isEdited && likelierFor(short.rate);
    if (!likelier) return short;
    this.#doing("making the failure likelier");
    const { evidence } = file;
    file.write(likelier, smallest);
    const long = await this.#measureFile(() => false);
    const isBetter =
      long.rate.failed >= TELLING_RUNS && long.rate.failed / long.rate.runs > short.rate.failed / short.rate.runs;
    if (!isBetter) file.evidence = evidence;
    this.#write(isBetter ? likelier : smallest, smallest);
    return isBetter ? long : short;
  }

  /** Runs the written file with other seeds, as `bisect` would. Its own seed is biased: it was chosen for failing. */
  async #measureSeeds(until: Measurement["until"]): Promise<Rate> {
    if (this.#file.isEdited || this.#means.setting.planner.resolve(this.best).plan.snapshot) return UNMEASURED;
    this.#doing("trying other seeds");
    const scenario = this.#writtenFile("other seeds", (round) => round + 1);
    return rateOf(await this.#measure({ purpose: "seeds", scenario, until, signal: this.#deadlines.seeds }));
  }

  /** Runs the written file as `run` would. Its first failure becomes the evidence of the page. */
  async #measureFile(isEnough: (rate: Rate) => boolean): Promise<Pick<Shrunk, "rate" | "shownBy">> {
    const file = this.#file;
    const scenario = this.#writtenFile("own seed", () => 1);
    const keeps = (trial: Trial) => shows(trial, file.failure) && !this.#failedRunOf(scenario);
    const wanted = this.#options.isRough ? times(ENOUGH_FAILURES) : forRate(this.#isExact);
    // The first run goes alone, because the others can end early once it has failed.
    const until: Measurement["until"] = (tally) =>
      isEnough(tally) ? 0 : tally.tries === 0 && this.#endsAt ? 1 : wanted(tally);
    const rate = rateOf(await this.#measure({ purpose: "rate", scenario, until, keeps, signal: this.#deadlines.rate }));
    this.#share(scenario);
    const failed = this.#failedRunOf(scenario);
    if (failed) this.#describe(failed);
    const { finding, summary, identity, trace } = published(file.evidence.failure);
    const { folder } = file.evidence;
    return { rate, shownBy: failed && folder ? { finding, summary, identity, trace, folder } : null };
  }

  #writtenFile(seeds: "own seed" | "other seeds", roundOf: (round: number) => number): Scenario {
    const { shown, written } = this.#file;
    const idWith = (which: typeof seeds) => idOf([shown, written?.source ?? "", which]);
    // Let runs end early only after one has failed, because the page needs one complete run with all consequences.
    const endsAt = () => (this.#failedRunOf({ id: idWith("own seed") }) ? this.#endsAt : undefined);
    return {
      id: idWith(seeds),
      jobFor: (_, round) => ({ type: "file", file: shown, round: roundOf(round), endsAt: endsAt() }),
    };
  }

  async #measure(measurement: Omit<Measurement, "symptom">) {
    const { queue, rank, others } = this.#means;
    const { failure } = this.#file;
    // When shrinking, ignore a run that another bug ended early, because it doesn't show that the candidate lacks the
    // failure. When measuring the failure rate, count such a run, because a user would get it too.
    const isSpoiled = (trial: Trial) =>
      measurement.purpose === "shrink" && hasEndedEarly(trial) && !shows(trial, failure);
    const symptom = (trial: Trial) => (!this.#isExact && isSpoiled(trial) ? undefined : symptomOf(failure)(trial));
    const keeps = (trial: Trial) => measurement.keeps?.(trial) === true || others?.wants(trial) === true;
    const tally = await measure(queue, { ...measurement, symptom, rank, keeps });
    // In a simulation, don't offer these runs to other findings, because which runs are made depends on the number of
    // workers.
    if (!this.#isExact) this.#share(measurement.scenario);
    for (const trial of queue.table.resultsOf(measurement.scenario, "new")) {
      this.#file.experiments.add(trial);
      if (!isDecided(trial)) this.undecided = trial.why;
    }
    return tally;
  }

  /** Repeats a finding in real time and with real proofs, to show that neither the clock nor dev proofs caused it. */
  async repeatInRealTime(): Promise<RealTimeOutcome> {
    const { session, setting, queue, rank } = this.#means;
    const { written, failure } = this.#file;
    const { rate: signal, atSeconds } = this.#deadlines;
    const leftMs = 1_000 * (atSeconds - session.seconds);
    if (!written || setting.planner.resolve(written.document).plan.durationMs > leftMs) return "no time";
    const proofs = this.#file.mayGetRealProofs && ({ hasRealProofs: true } as const);
    const scenario = scenarioOf({ type: "document", document: written.document, isInRealTime: true, ...proofs });
    const symptom = symptomOf(failure);
    const [trial] = await resultsOf(queue, { purpose: "real time", scenario, symptom, until: times(1), signal, rank });
    if (!trial) return "no time";
    if (shows(trial, failure)) return "shown";
    if (proofs && trial.hadSlowProver && !hasEndedEarly(trial)) return "slow prover";
    return isDecided(trial) && !hasEndedEarly(trial) ? "not shown" : "undecided";
  }

  /** Prefers a run whose folder was kept. */
  #failedRunOf(scenario: Pick<Scenario, "id">): Trial | undefined {
    const failed = this.#means.queue.table.resultsOf(scenario, "new").filter((one) => shows(one, this.#file.failure));
    return failed.find(({ run }) => run?.folder) ?? failed[0];
  }

  #describe({ failures, run }: Trial): void {
    const folder = run?.folder ? this.#means.session.shown(run.folder) : null;
    this.#file.evidence = evidenceIn(failures, this.#file.failure, folder);
  }

  #write(document: WrittenDocument, smallest: WrittenDocument, shownBy?: Trial): void {
    const file = this.#file;
    if (file.isEdited) {
      this.#means.session.note(`${file.shown} was edited, so it isn't shrunk any further`);
      return this.#edited.abort();
    }
    this.best = document;
    this.#forms.push(document);
    file.write(document, smallest);
    if (shownBy) this.#describe(shownBy);
    this.#onWritten?.();
  }

  #doing(what: string): void {
    const { onStatus, queue } = this.#means;
    onStatus?.(() => `${what}, ${counted(queue.table.rows.length, "run")}: ${sizeText(sizeOf(this.best))}`);
  }
}

/** Returns the failure at which a run may end. */
function earlyEndFor(failure: Failure): SoughtFailure | undefined {
  const { expectation, finding, identity } = failure;
  // End a run early only at a failure that is final. A delayed transaction may still arrive, and growth may level off.
  const isCertain =
    (roleOf(failure) !== "symptom" && expectation !== growth.kind) ||
    (expectation === keepUp.kind && finding === NODE_BEHIND);
  // Don't end early at a failure that is identified by a node's error message. The run can't tell such messages apart,
  // so it might stop at a different bug.
  const variant = variantOf(failure);
  if (!identity || !isCertain || (variant && variant.by !== "way")) return undefined;
  return { expectation, finding, way: variant?.way };
}
