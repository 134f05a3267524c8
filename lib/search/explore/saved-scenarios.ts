/** Runs the scenarios that earlier searches saved. */

import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import { counted } from "../../model/evidence/text.ts";
import { RefusedPlan } from "../../plan/written.ts";
import { folderContent } from "../../scenario/loader/folder.ts";
import { namedInHeading } from "../store/failure-file.ts";
import type { Memory } from "../store/memory.ts";
import { bugOf, GENERIC_PANIC, identityOf, mainFailures, portable, withFormerName } from "../triage/failure.ts";
import { asStartError, failedToStart } from "../triage/start-failure.ts";
import { inParallel, isDecided, type Trial } from "../trial.ts";
import type { Means } from "./shrinking.ts";
import { asError } from "./shrinking.ts";

/** The end of a saved scenario that doesn't count as its verdict says. */
export type SavedState = "failed as expected" | "passed unexpectedly" | "skipped";

/** The run of a saved scenario. */
export interface SavedRun {
  readonly path: string;
  readonly trial: Trial;
  /** The bugs that the file stands for, whether or not this run shows them. */
  readonly bugs: readonly string[];
  /** Those of them that its mark of `fail` covers. */
  readonly known: readonly string[];
  readonly state?: SavedState;
}

/** The budget doesn't cut this short, or a failure that was found before could go unseen. */
export async function runSavedScenarios(options: FindingsOptions, heedsMarks: boolean): Promise<readonly SavedRun[]> {
  const { session, saved, jobs } = options;
  const paths = existsSync(saved) ? folderContent(saved).files.map((file) => join(saved, file)) : [];
  const waiting = paths.values();
  const runs: SavedRun[] = [];
  session.status = () => `${runs.length} of ${counted(paths.length, "saved scenario")} run`;
  await inParallel(jobs, async () => {
    for (const path of waiting) {
      const job = { type: "file", file: session.shown(path), round: 1 } as const;
      const run = await session.workers
        .run(job, session.interrupted, () => true)
        .then(
          (trial) => savedRun(path, heedsMarks ? trial : { ...trial, expectedFailure: undefined }, options),
          (thrown: unknown) => refusedRun(path, thrown, options),
        );
      runs.push(run);
    }
  });
  return runs.sort((a, b) => paths.indexOf(a.path) - paths.indexOf(b.path));
}

/** A file stands for the bug for which a search saved it. Any other file stands for all that it shows. */
export function savedRun(path: string, ran: Trial, options: FindingsOptions): SavedRun {
  const own = findingOf(path, ran, options);
  const failures = ran.failures.map((one) =>
    own && one.trace && bugOf(one) === own.alias ? { ...one, trace: { ...one.trace, bug: own.bug } } : one,
  );
  const isError = failedToStart(ran) && !failures.some((one) => bugOf(one) === own?.bug);
  const trial = isError ? asStartError(ran) : { ...ran, failures };
  const bugs = own ? [own.bug] : namedInHeading(path, mainFailures(trial.failures)).map(bugOf);
  const mark = trial.expectedFailure;
  if (!mark) return { path, trial, bugs, known: [] };
  const unexpected = failures.filter(({ expectation }) => mark.expectations?.includes(expectation) === false);
  const run = { path, trial, bugs, known: bugs.filter((bug) => !mainFailures(unexpected).map(bugOf).includes(bug)) };
  if (!isDecided(trial)) return run;
  if (!failures.some((one) => bugs.includes(bugOf(one)))) return { ...run, state: "passed unexpectedly" };
  return trial.marked || failedToStart(trial) ? { ...run, state: "failed as expected" } : run;
}

/**
 * Returns the stored record of a saved file. It updates a bug name that an earlier version derived from a line or
 * check.
 */
function findingOf(path: string, { failures }: Trial, { saved, memory, session }: FindingsOptions) {
  const name = relative(saved, path);
  const stored = memory?.findingIn(name);
  const formerNames = stored?.knowsVariants ? [] : [stored?.bug, stored?.alias];
  const same =
    failures.find((failure) => withFormerName(failure).some((one) => bugOf(one) === stored?.bug)) ??
    failures.find((failure) => failure.trace?.variant !== undefined && formerNames.includes(identityOf(failure))) ??
    failures.find((failure) => hasMoved(stored?.bug ?? "", bugOf(failure)));
  if (!memory || !stored || !same || bugOf(same) === stored.bug) return stored;
  session.note(`the bug of ${session.shown(path)}, ${stored.bug}, is now called ${bugOf(same)}`);
  memory.addFinding(name, bugOf(same), !memory.awaitsShrinking(name));
  return memory.findingIn(name);
}

/** Returns true if two names are of one panic, before and after an edit of the node's source. */
function hasMoved(before: string, now: string): boolean {
  return portable(before) === portable(now) && !GENERIC_PANIC.test(now);
}

/** A finding's snapshot suits only one version of the nodes, which must not end each search of a later one with an error. */
function refusedRun(path: string, thrown: unknown, options: FindingsOptions): SavedRun {
  const run = savedRun(path, asError(thrown), options);
  const isOutdated = thrown instanceof RefusedPlan && thrown.problems.every(({ code }) => code === "NR-SNAPSHOT-FIT");
  return isOutdated && run.bugs.length > 0 ? { ...run, state: "skipped" } : run;
}

export interface FindingsOptions extends Omit<Means, "budgetMs"> {
  /** The folder of the saved scenarios. */
  readonly saved: string;
  readonly memory?: Memory | undefined;
  readonly companion?: { isOld(bug: string): boolean } | undefined;
}
