/** Runs the scenarios that earlier searches saved. */

import { existsSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { attempt } from "../../host/files/attempt.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { counted } from "../../model/evidence/text.ts";
import { kindName } from "../../model/traits.ts";
import { RefusedPlan } from "../../plan/written.ts";
import { every } from "../../report/screen.ts";
import { folderContent } from "../../scenario/loader/folder.ts";
import type { Queue } from "../runs/queue.ts";
import { idOf } from "../runs/table.ts";
import { clockInHeading, namedInHeading, wordsInHeading } from "../store/failure-file.ts";
import type { Memory } from "../store/memory.ts";
import { bugOf } from "../triage/identity.ts";
import { asStartError, failedToStart } from "../triage/start-failure.ts";
import { listNames, STORED_MATCHES } from "../triage/stored-names.ts";
import { mainFailures } from "../triage/symptoms.ts";
import { asError, isDecided, type Trial } from "../trial.ts";
import type { Job } from "../workers/protocol.ts";
import type { Means } from "./context.ts";

/** The outcomes of a saved scenario that replace its run's verdict. */
export type SavedState = "failed as expected" | "passed unexpectedly" | "skipped" | "undecided";

const PROBE_MS = 1_000;
const TIMES = { had: "on the fast clock", gets: "in real time" };
const PROOFS = { had: "with dev proofs", gets: "with real proofs" };

/** The run of a saved scenario. */
export interface SavedRun {
  readonly path: string;
  readonly trial: Trial;
  /** The bugs that the file stands for, whether or not this run shows them. */
  readonly bugs: readonly string[];
  /** The bugs that the file's `.fail` mark covers. */
  readonly known: readonly string[];
  readonly state?: SavedState;
  /** The length of the run. */
  readonly seconds?: number | undefined;
  /** Says why the run proves nothing about the bug. The text follows the name of the file. */
  readonly doubt?: string;
}

/**
 * Runs all saved scenarios, even beyond the time budget, so that no earlier failure goes unseen. Only stuck runs are
 * stopped.
 */
export async function runSavedScenarios(
  options: FindingsOptions,
  queue: Queue,
  heedsMarks: boolean,
): Promise<readonly SavedRun[]> {
  const { session, saved } = options;
  const paths = existsSync(saved) ? folderContent(saved).files.map((file) => join(saved, file)) : [];
  let ended = 0;
  session.status = () => `${ended} of ${counted(paths.length, "saved scenario")} run`;
  const endProbes = every(systemClock, PROBE_MS, () => {
    if (!queue.hasTimeFor(0)) session.workers.probe();
  });
  const runs = paths.map((path) => runSaved(path, options, queue, heedsMarks).finally(() => ended++));
  return await Promise.all(runs).finally(endProbes);
}

async function runSaved(path: string, options: FindingsOptions, queue: Queue, heedsMarks: boolean): Promise<SavedRun> {
  const { session, setting } = options;
  const words = wordsInHeading(path);
  const foundOn = clockInHeading(path);
  const job = { type: "file", file: session.shown(path), round: 1, saved: { foundOn } } as const;
  const make = async (one: Job) => {
    let refused: SavedRun | undefined;
    const onRefusal = (thrown: unknown) => (refused = refusedRun(path, thrown, options)).trial;
    const scenario = { id: idOf([one, attempt(() => readFileSync(path, "utf8"))]), jobFor: () => one };
    const trial = await queue.run("saved", { job: one, side: "new", scenario, keeps: () => true, onRefusal });
    const run = refused ?? savedRun(path, heedsMarks ? trial : { ...trial, expectedFailure: undefined }, options);
    return { ...run, seconds: queue.table.rows.findLast((row) => row.scenario === scenario.id)?.seconds };
  };
  const run = await make(job);
  const { trial, bugs } = run;
  if (trial.isSkipped) return { ...run, state: "skipped", doubt: `didn't run, because ${trial.why}` };
  if (!words || trial.failures.some((one) => bugs.includes(bugOf(one)))) return run;
  if (isDecided(trial) && hasOtherNodes(words, setting.flags))
    return { ...run, state: "undecided", doubt: "didn't show its bug, but that was found in another node program" };
  // Rerun the scenario with the clock and proofs that it was found with: the fast clock or dev proofs may hide its bug.
  const needsTime = foundOn !== "fast" && trial.run?.clock !== undefined;
  const needsProofs =
    valueOf("--proofs", words) !== "dev" && session.workers.proofs === "dev" && trial.run?.proofs === "dev";
  if (!(needsTime || needsProofs) || session.interrupted.aborted) return run;
  const ways = [...(needsTime ? [TIMES] : []), ...(needsProofs ? [PROOFS] : [])];
  const [had, gets] = [ways.map((way) => way.had).join(" and "), ways.map((way) => way.gets).join(" and ")];
  session.log(`${job.file} didn't show its bug ${had}, so it runs again ${gets}`);
  const again = await make({
    ...job,
    ...(needsTime && { isInRealTime: true }),
    ...(needsProofs && { hasRealProofs: true }),
  });
  const shownAgain = again.trial.failures.map(bugOf);
  if (mainFailures(trial.failures).every((one) => shownAgain.includes(bugOf(one)))) return again;
  // The first run had a failure that the second run lacks, so report the first run.
  return shownAgain.some((bug) => bugs.includes(bug)) ? { ...run, doubt: `showed its bug only ${gets}` } : run;
}

function valueOf(flag: string, words: readonly string[]): string | undefined {
  return words.find((_, i) => words[i - 1] === flag);
}

/** Returns true if the current search tests another node program than the one in which a saved bug was found. */
function hasOtherNodes(found: readonly string[], now: readonly string[]): boolean {
  const kindIn = (words: readonly string[]) => kindName(valueOf("--node-kind", words) ?? "embedded");
  const isBuiltIn = (words: readonly string[]) => !words.includes("--node-kind") && !words.includes("--node-bin");
  return kindIn(found) !== kindIn(now) || (found.includes("--node-bin") && isBuiltIn(now));
}

/**
 * Evaluates the run of a saved scenario file. A file that a search saved stands for the bug that it was saved for. Any
 * other file stands for all bugs that its run shows.
 */
export function savedRun(path: string, ran: Trial, options: FindingsOptions): SavedRun {
  const own = findingOf(path, ran, options);
  const failures = ran.failures.map((one) =>
    own?.alias !== undefined && one.identity && listNames(one).includes(own.alias)
      ? { ...one, savedName: own.bug }
      : one,
  );
  const isError = failedToStart(ran) && !failures.some((one) => bugOf(one) === own?.bug);
  const trial = isError ? asStartError(ran) : { ...ran, failures };
  const bugs = own ? [own.bug] : namedInHeading(path, mainFailures(trial.failures), options.session.hide).map(bugOf);
  const mark = trial.expectedFailure;
  if (!mark) return { path, trial, bugs, known: [] };
  const unexpected = failures.filter(({ expectation }) => mark.expectations?.includes(expectation) === false);
  const run = { path, trial, bugs, known: bugs.filter((bug) => !mainFailures(unexpected).map(bugOf).includes(bug)) };
  if (!isDecided(trial)) return run;
  if (!failures.some((one) => bugs.includes(bugOf(one)))) return { ...run, state: "passed unexpectedly" };
  return trial.marked || failedToStart(trial) ? { ...run, state: "failed as expected" } : run;
}

/**
 * Returns the stored record of a saved file. Updates the bug's name if an earlier version derived it from a line or a
 * check.
 */
function findingOf(path: string, { failures }: Trial, { saved, memory, session }: FindingsOptions) {
  const name = relative(saved, path);
  const stored = memory?.findingIn(name);
  if (!memory || !stored) return stored;
  const mainFirst = [...mainFailures(failures), ...failures];
  const [same] = STORED_MATCHES.flatMap((matches) =>
    mainFirst.filter((one) => matches(stored, one) || matches(stored, session.hide(one))),
  );
  if (!same || bugOf(same) === stored.bug) return stored;
  session.note(`the bug of ${session.shown(path)}, ${stored.bug}, is now called ${bugOf(same)}`);
  memory.addFinding(name, bugOf(same), !memory.awaitsShrinking(name));
  return memory.findingIn(name);
}

/** Handles a refused saved file. A finding whose snapshot doesn't suit these nodes is skipped, and isn't an error. */
function refusedRun(path: string, thrown: unknown, options: FindingsOptions): SavedRun {
  const run = savedRun(path, asError(thrown), options);
  const isOutdated = thrown instanceof RefusedPlan && thrown.problems.every(({ code }) => code === "NR-SNAPSHOT-FIT");
  const doubt = "didn't run, because its snapshot doesn't suit these nodes";
  return isOutdated && run.bugs.length > 0 ? { ...run, state: "skipped", doubt } : run;
}

export interface FindingsOptions extends Means {
  /** The folder of the saved scenarios. */
  readonly saved: string;
  readonly memory?: Memory | undefined;
  /**
   * Set in a comparison of builds. Failures are then grouped by their full name instead of their key, because one
   * variant of a bug may be new while the others are old.
   */
  readonly against?: object | undefined;
}
