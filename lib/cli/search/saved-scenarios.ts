/** Runs the scenarios that earlier searches saved. */
import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import { counted } from "../../evidence/text.ts";
import { folderContent } from "../../loader/folder.ts";
import { bugOf, leadsOf } from "../../search/failure.ts";
import { asStartError, failedToStart } from "../../search/start-failure.ts";
import { inParallel, type Trial } from "../../search/trial.ts";
import type { FindingsOptions } from "./findings.ts";
import { asError } from "./shrinking.ts";

/** The run of a saved scenario. */
export interface SavedRun {
  readonly path: string;
  readonly trial: Trial;
  /** The bugs that the file stands for, whether or not this run shows them. */
  readonly bugs: readonly string[];
}

/** The budget doesn't cut this short, or a failure that was found before could go unseen. */
export async function runSavedScenarios(options: FindingsOptions): Promise<readonly SavedRun[]> {
  const { session, saved, jobs } = options;
  const paths = existsSync(saved) ? folderContent(saved).files.map((file) => join(saved, file)) : [];
  const waiting = paths.values();
  const runs: SavedRun[] = [];
  session.status = () => `${runs.length} of ${counted(paths.length, "saved scenario")} run`;
  await inParallel(jobs, async () => {
    for (const path of waiting) {
      const job = { type: "file", file: session.shown(path), round: 1 } as const;
      const trial = await session.workers.run(job, session.interrupts.first, () => true).catch(asError);
      runs.push(savedRun(path, trial, options));
    }
  });
  return runs.sort((a, b) => paths.indexOf(a.path) - paths.indexOf(b.path));
}

/** A file stands for the bug for which a search saved it. Any other file stands for all that it shows. */
export function savedRun(path: string, ran: Trial, { saved, memory }: FindingsOptions): SavedRun {
  const own = memory?.findingIn(relative(saved, path));
  const failures = ran.failures.map((one) =>
    own && one.trace && bugOf(one) === own.alias ? { ...one, trace: { ...one.trace, bug: own.bug } } : one,
  );
  const isError = failedToStart(ran) && !failures.some((one) => bugOf(one) === own?.bug);
  const trial = isError ? asStartError(ran) : { ...ran, failures };
  return { path, trial, bugs: own ? [own.bug] : leadsOf(trial.failures).map(bugOf) };
}
