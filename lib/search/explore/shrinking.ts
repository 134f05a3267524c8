import { keepUp, NODE_BEHIND } from "../../expectations/keep-up.ts";
import { counted } from "../../model/evidence/text.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { RefusedPlan } from "../../plan/written.ts";
import { measureRate, type Rate, Shrinker } from "../shrink/shrink.ts";
import { type FailureFile, type Size, sizeOf, sizeText } from "../store/failure-file.ts";
import { type Failure, isSame } from "../triage/failure.ts";
import type { RealTimeOutcome } from "../triage/finding-page.ts";
import { isDecided, shows, type Trial } from "../trial.ts";
import type { SearchSession, SearchSetting } from "./context.ts";

export interface Shrunk {
  /** `smallest` if no further change keeps the failure, and `lost` if even the unchanged scenario didn't show it. */
  readonly end: "smallest" | "budget" | "interrupted" | "lost";
  readonly from: Size;
  readonly to: Size;
  readonly rateBefore: Rate;
  /** Measured with the written file. */
  readonly rate: Rate;
  /** Measured with the written file and other seeds, which is what `bisect` needs. */
  readonly rateOverSeeds: Rate;
  /** The failure's summary and the folder of a run of the written file; null if none has failed. */
  readonly shownBy:
    | (Pick<Failure, "finding" | "summary"> & { readonly folder: string; readonly trace: Failure["trace"] })
    | null;
  /** The reason of the last run that neither passed nor failed. */
  readonly undecided: string | null;
  /** Set if the other runs had the fast clock. */
  readonly inRealTime?: RealTimeOutcome;
}

export interface Means {
  readonly session: SearchSession;
  readonly setting: SearchSetting;
  readonly jobs: number;
  readonly budgetMs: number;
}

/** In real time, this share of the budget is left for measuring the result. */
const MEASURING_SHARE = 0.2;
/** A failure that needs luck leaves this share instead, because a longer form of the result is measured too. */
const LUCK_SHARE = 0.5;
/** A test of a fix should fail at least this often. */
const RELIABLE = 0.8;
/** A single pass or failure says too little about a rate. */
const TELLING_RUNS = 2;
const isUnreliable = ({ failed, runs }: Rate) => failed > 0 && failed < RELIABLE * runs;
/** A simulation tries other seeds for that share of its budget, and this much longer. */
const MEASURING_MS = 10_000;

/** Shrinks a failing scenario. The file always holds the smallest form so far, so nothing is lost if the command dies. */
export async function shrinkInto(
  file: FailureFile,
  document: WrittenDocument,
  means: Means,
  onWritten?: () => void,
): Promise<Shrunk> {
  const { session, setting, jobs, budgetMs } = means;
  const { failure } = file;
  const isExact = setting.isSimulated(setting.planner.resolve(document).plan);
  const sooner = new AbortController();
  const signal = AbortSignal.any([
    session.within(isExact ? budgetMs : budgetMs * (1 - MEASURING_SHARE)),
    sooner.signal,
  ]);
  const endSooner = () => sooner.abort();
  const ifLucky = session.within(budgetMs * (1 - LUCK_SHARE));
  const measuring = { failure, isExact, jobs, signal: session.within(isExact ? Infinity : budgetMs) };
  const before = session.workers.runs;
  let best = document;
  let undecided: string | null = null;
  const doing = (what: string) => {
    session.status = () => `${what}, ${counted(session.workers.runs - before, "run")}: ${sizeText(sizeOf(best))}`;
  };
  const noted = (trial: Trial) => {
    file.experiments.add(trial);
    if (!isDecided(trial) && trial.verdict !== "interrupted") undecided = trial.why;
    return trial;
  };
  // A symptom, such as a late transaction, may still pass. The written file runs to its end in any case.
  const { expectation, finding, trace } = failure;
  const isCertain = trace?.role !== "symptom" || (expectation === keepUp.kind && finding === NODE_BEHIND);
  // A run can't tell the variants of a failure apart, so it might end at another one.
  const mayEndEarly = !isExact && trace && isCertain && trace.variant === undefined;
  const endsAt = mayEndEarly ? { expectation, finding } : undefined;
  const write = (next: WrittenDocument, smallest = next) => {
    if (file.isEdited) {
      session.note(`${file.shown} was edited, so it isn't shrunk any further`);
      return sooner.abort();
    }
    best = next;
    file.write(best, smallest);
    onWritten?.();
  };
  const shrinker = new Shrinker(document, {
    ...measuring,
    signal,
    planner: setting.planner,
    run: (candidate, cancel) =>
      session.workers.run({ type: "document", document: candidate, endsAt }, cancel).catch(asError).then(noted),
    onSmaller: write,
    onLuck() {
      if (ifLucky.aborted) endSooner();
      else ifLucky.addEventListener("abort", endSooner);
    },
  });
  write(best);
  doing("repeating the failure");
  const rateBefore = await shrinker.reproduce();
  doing(`shrinking ${failure.expectation}`);
  if (rateBefore.failed > 0) await shrinker.shrink(rateBefore);
  const early = session.interrupted.aborted ? "interrupted" : "budget";
  const end = signal.aborted ? early : rateBefore.failed > 0 ? "smallest" : "lost";
  doing("running the written file");
  const likelierFor = (rate: Rate) => (!isExact && isUnreliable(rate) ? shrinker.likelier(rate) : null);
  const isHopeless = (rate: Rate) => rate.runs - rate.failed >= TELLING_RUNS && likelierFor(rate) !== null;
  const measure = (isEnough?: (rate: Rate) => boolean) => measureFile(file, session, measuring, noted, isEnough);
  // The rate of an edited file says nothing about the scenario on the page.
  const unmeasured = { rate: end === "lost" ? rateBefore : { failed: 0, runs: 0 }, shownBy: null };
  let result = end === "lost" || file.isEdited ? unmeasured : await measure(isHopeless);
  const likelier = !measuring.signal.aborted && !file.isEdited && likelierFor(result.rate);
  if (likelier) {
    doing("making the failure likelier");
    const smallest = best;
    write(likelier, smallest);
    const longer = await measure();
    const isBetter = longer.rate.failed / longer.rate.runs > result.rate.failed / result.rate.runs;
    if (isBetter && longer.rate.failed >= TELLING_RUNS) result = longer;
    else write(smallest);
  }
  doing("trying other seeds");
  const last = isExact ? session.within(budgetMs * MEASURING_SHARE + MEASURING_MS) : measuring.signal;
  const canVary = result.rate.failed > 0 && !file.isEdited && !setting.planner.resolve(best).plan.snapshot;
  const rateOverSeeds = canVary
    ? await measureSeeds(file, session, { ...measuring, signal: last }, noted)
    : { failed: 0, runs: 0 };
  return { end, from: sizeOf(document), to: sizeOf(best), rateBefore, ...result, rateOverSeeds, undecided };
}

/** The nodes' program can refuse a plan that has passed all other checks. */
export function asError(thrown: unknown): Trial {
  if (thrown instanceof RefusedPlan) return { verdict: "error", why: thrown.message, failures: [] };
  throw thrown;
}

/** Runs the written file as `run` would, and keeps the folder of its first failure. */
async function measureFile(
  { failure, shown }: FailureFile,
  session: SearchSession,
  options: Parameters<typeof measureRate>[1],
  noted: (trial: Trial) => Trial,
  isEnough?: (rate: Rate) => boolean,
): Promise<Pick<Shrunk, "rate" | "shownBy">> {
  let shownBy: Shrunk["shownBy"] = null;
  const keeps = (trial: Trial) => shownBy === null && shows(trial, failure);
  const run = async () => {
    const trial = await session.workers
      .run({ type: "file", file: shown, round: 1 }, options.signal, keeps)
      .catch(asError);
    const same = trial.failures.find((one) => isSame(one, failure));
    if (same && trial.run?.folder)
      shownBy = {
        finding: same.finding,
        summary: same.summary,
        trace: same.trace,
        folder: session.shown(trial.run.folder),
      };
    return noted(trial);
  };
  const rate = await measureRate(run, options, isEnough);
  return { rate, shownBy };
}

/** Runs the written file as `bisect` would. Its own seed was chosen because it fails, so that one doesn't count. */
function measureSeeds(
  { shown }: FailureFile,
  session: SearchSession,
  options: Parameters<typeof measureRate>[1],
  noted: (trial: Trial) => Trial,
): Promise<Rate> {
  let round = 1;
  const run = () => session.workers.run({ type: "file", file: shown, round: ++round }, options.signal).catch(asError);
  return measureRate(() => run().then(noted), { ...options, isExact: false });
}
