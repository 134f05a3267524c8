import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { errorText } from "../core/errors.ts";
import { unlessRefused } from "../core/refusals.ts";
import type { Hide } from "../core/secrets.ts";
import { writeFileAtomically } from "../host/files/atomic-files.ts";
import { attempt } from "../host/files/attempt.ts";
import { withFileLock } from "../host/files/file-lock.ts";
import { isSummaryPage, removeOwnFile, replaceable } from "../host/files/own-files.ts";
import { makeFolderSync } from "../host/files/paths.ts";
import type { CommandResult, Ended } from "../report/command-result.ts";
import type { Comparison } from "../report/comparison.ts";
import { summaryHtml } from "../report/suite/summary-page.ts";
import type { Skipped } from "../scenario/suite/test.ts";
import type { Baseline } from "./baseline.ts";
import { earlierComparisons, earlierRepeats, JOB_FILE, type JobRecord, saveJobRecord } from "./job-record.ts";
import { forgetLastFailed, readLastFailed, SUMMARY_FILE, writeLastFailed } from "./last-call.ts";
import type { Schedule } from "./schedule.ts";
import type { ChosenShard } from "./shard.ts";
import { type ShardRecord, writeShardRecord } from "./shard-record.ts";

/** The files that cover all runs of a command. A failure to write them is only a warning: it changes no verdict. */
export interface CallRecord {
  /** Saves the runs that haven't passed so far, for `--last-failed`, and adds a run to the shard's record. */
  save(ended?: Ended & { readonly title: string }): void;
  /** Saves the result. Resolves with the path of the summary page, if there is more to show than one run. */
  finish(result: CommandResult): Promise<string | undefined>;
}

interface Circumstances {
  /** True if other processes make the run folders. */
  readonly hasJobs: boolean;
  readonly baseline: Baseline | undefined;
  readonly skipped: readonly Skipped[];
  readonly shard: ChosenShard | undefined;
  /** Returns true for a file that this command leaves out. Its runs that haven't passed stay in the record. */
  readonly leavesOut?: ((file: string) => boolean) | undefined;
  /** When the command began, in ms since 1970. */
  readonly begunAt: number;
  readonly hide: Hide;
  warn(text: string): void;
}

/** Replaces the previous command's record with one in which no run has passed yet. */
export function openCallRecord(
  { out, page }: { readonly out: string; readonly page: boolean },
  schedule: Schedule,
  { hasJobs, baseline, shard, skipped, leavesOut, hide, warn, begunAt }: Circumstances,
): CallRecord {
  const summary = join(out, SUMMARY_FILE);
  const runs: ShardRecord["runs"] = [];
  let comparisons: JobRecord["comparisons"] = baseline ? null : undefined;
  const earlier = new Map<string, Comparison>();
  const withEarlier = (own: JobRecord["comparisons"]) => {
    // Read them for each write, because a command beside this one may have added some.
    for (const one of earlierComparisons(out)) earlier.set(one.title, one);
    const kept = [...earlier.values()].filter(({ title }) => !own?.some((one) => one.title === title));
    return own === null || kept.length === 0 ? own : [...kept, ...(own ?? [])];
  };
  const ownRepeats: string[] = [];
  const stillOwed = (leavesOut ? (unlessRefused(() => readLastFailed(out)) ?? []) : []).filter(
    ({ origin }) => origin && existsSync(origin.file) && leavesOut?.(origin.file),
  );
  const writeLocked = () => {
    const repeated = [...new Set([...earlierRepeats(out), ...ownRepeats])];
    const more = { ...(skipped.length > 0 && { skipped }), ...(repeated.length > 0 && { repeated }) };
    // A single run needn't be listed as unfinished, because its own folder shows whether it has finished.
    const unfinished = shard || schedule.planned > 1 ? schedule.unfinished() : [];
    if (shard) writeShardRecord(out, { v: 1, ...shard, runs, unfinished, comparisons, ...more }, hide);
    writeLastFailed(out, [...stillOwed, ...schedule.owed(baseline)], hide, begunAt);
    saveJobRecord(
      out,
      shard ? { v: 1, unfinished: [] } : { v: 1, unfinished, comparisons: withEarlier(comparisons), ...more },
      hide,
      begunAt,
    );
  };
  const write = () => {
    try {
      withFileLock(join(out, JOB_FILE), writeLocked);
      return null;
    } catch (thrown) {
      // Delete the list for `--last-failed` if it can't be updated, because an outdated list would leave out runs.
      forgetLastFailed(out);
      return errorText(thrown);
    }
  };
  removeOwnFile(summary, isSummaryPage);
  // Create the folder now, because even a shard without runs must write its record.
  if (hasJobs || shard) attempt(() => makeFolderSync(out));
  // Don't create the folder here, so that a refused command leaves none behind. The first run reports a write error.
  if (existsSync(out)) write();
  let hasWarned = false;
  const writeOrWarn = () => {
    const failure = write();
    if (failure === null || hasWarned) return;
    hasWarned = true;
    warn(failure);
  };
  return {
    save(ended) {
      if (ended?.marked?.state === "repeated") ownRepeats.push(basename(ended.folder));
      else if (ended && shard) {
        const { folder, title, fields, command } = ended;
        runs.push({ run: basename(folder), title, fields: fields.map((field) => [...field]), command });
      }
      writeOrWarn();
    },
    async finish(result) {
      if (baseline && existsSync(out)) {
        comparisons = result.comparisons;
        writeOrWarn();
      }
      const isOneRun = schedule.planned + skipped.length === 1 && result.comparisons.length === 0;
      if (isOneRun || result.ended.length === 0 || !page) return undefined;
      try {
        await writeFileAtomically(replaceable(summary, isSummaryPage), summaryHtml(hide(result), out));
        return summary;
      } catch (thrown) {
        warn(errorText(thrown));
        return undefined;
      }
    },
  };
}
