import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { errorText } from "../../core/errors.ts";
import { writeFileAtomically } from "../../host/files/atomic-files.ts";
import { attempt } from "../../host/files/attempt.ts";
import { isSummaryPage, removeOwnFile, replaceable } from "../../host/files/own-files.ts";
import { makeFolderSync } from "../../host/files/paths.ts";
import { type Ended, summaryHtml } from "../../report/summary.ts";
import { notes } from "../notes.ts";
import { ownSecrets } from "../own-secrets.ts";
import { forgetLastFailed, SUMMARY_FILE, writeLastFailed } from "./last-call.ts";
import type { RunSettings } from "./run-flags.ts";
import type { Schedule } from "./schedule.ts";
import type { ChosenShard } from "./shard.ts";
import { type ShardRecord, writeShardRecord } from "./shard-record.ts";

/** The files that cover all runs of a command. A failure to write them is only a warning: it changes no verdict. */
export interface CallRecord {
  /** Saves the runs that haven't passed so far, for `--last-failed`, and adds a run to the shard's record. */
  save(ended?: Ended & { readonly title: string }): void;
  /** Writes the summary page of several runs, and resolves with its path. */
  writeSummary(ended: readonly Ended[]): Promise<string | undefined>;
}

/**
 * Replaces the previous command's record with one in which no run has passed yet.
 * @param hasJobs true if other processes make the run folders
 */
export function openCallRecord(
  { out, page }: RunSettings,
  schedule: Schedule,
  hasJobs: boolean,
  shard?: ChosenShard,
): CallRecord {
  const summary = join(out, SUMMARY_FILE);
  const runs: ShardRecord["runs"] = [];
  const write = () => {
    try {
      if (shard) writeShardRecord(out, { v: 1, ...shard, runs, unfinished: [...schedule.unfinished()] });
      writeLastFailed(out, schedule.owed());
      return null;
    } catch (thrown) {
      // An outdated list would leave out runs.
      forgetLastFailed(out);
      return errorText(thrown);
    }
  };
  removeOwnFile(summary, isSummaryPage);
  // A shard without runs must leave its record too.
  if (hasJobs || shard) attempt(() => makeFolderSync(out));
  // A command that is refused leaves no folder behind. If the folder can't be written, the first run says so.
  if (existsSync(out)) write();
  let hasWarned = false;
  return {
    save(ended) {
      if (ended && shard) {
        const { folder, title, fields, command } = ended;
        runs.push({ run: basename(folder), title, fields: fields.map((field) => [...field]), command });
      }
      const failure = write();
      if (failure === null || hasWarned) return;
      hasWarned = true;
      notes.warn(failure);
    },
    async writeSummary(ended) {
      if (schedule.planned === 1 || ended.length === 0 || !page) return undefined;
      try {
        await writeFileAtomically(
          replaceable(summary, isSummaryPage),
          summaryHtml(ownSecrets().hide(ended), schedule.planned, { folder: out }),
        );
        return summary;
      } catch (thrown) {
        notes.warn(errorText(thrown));
        return undefined;
      }
    },
  };
}
