import { realpathSync, rmSync } from "node:fs";
import { rm } from "node:fs/promises";
import { basename, join } from "node:path";
import { parseDuration, parseQuantity } from "../../core/duration.ts";
import { errorText } from "../../core/errors.ts";
import { invalidFlag, optionError } from "../../core/refusals.ts";
import { cachedTestCopies } from "../../host/dev-proofs/test-copy.ts";
import { attempt } from "../../host/files/attempt.ts";
import { orWriteError } from "../../host/files/disk-errors.ts";
import { wallNow } from "../../host/machine/system-clock.ts";
import { filesInUse } from "../../host/processes/process-table.ts";
import { listRuns } from "../../host/processes/runs.ts";
import { dropLatest } from "../../host/run-folder/latest.ts";
import { counted, names } from "../../model/evidence/text.ts";
import { printable } from "../../report/printable.ts";
import { deleteRun, filesOfRun } from "../../suites/recorded/delete-run.ts";
import { madeOrWritten, reasonToKeep, reportOf, runFolders } from "../../suites/recorded/prunable.ts";
import { trialFoldersIn } from "../../suites/recorded/trial-folders.ts";
import type { Arguments } from "../arguments.ts";
import type { CommandDetail } from "../command.ts";
import type { CliContext } from "../context.ts";
import { EXIT } from "../exit-codes.ts";
import { notes } from "../notes.ts";
import type { Output } from "../output.ts";
import { folderToPrune, OUT_OPTION } from "../recorded/run-places.ts";
import { cacheFolder } from "../setup/cache-folder.ts";

const DAY_MS = 86_400_000;

/** Deletes old run folders. Nothing else ever deletes one. */
export const pruneCommand: CommandDetail = {
  options: [
    { flags: "--keep <n>", summary: "Keep the newest n runs", isOwn: true },
    { flags: "--older-than <time>", summary: "Delete only runs that are older than this: 12h, 7d, 2w" },
    { flags: "--passed", summary: "Delete only runs that passed" },
    { flags: "--test-copies", summary: "Delete the nodes' test copies from the cache, instead of runs" },
    { flags: "--dry-run", summary: "List the runs, but delete nothing" },
    OUT_OPTION,
  ],
  examples: [
    ["prune --keep 20", "delete all runs but the newest 20"],
    ["prune --older-than 7d --passed", "delete the runs that passed more than a week ago"],
    ["prune --keep 0 --dry-run", "list what deleting all runs would remove"],
  ],
  async run(args, context) {
    const { output } = context;
    if (args.has("test-copies")) return await pruneCopies(args, context);
    const { keep, olderThanMs } = readRule(args);
    const out = folderToPrune(args, context);
    const isDry = args.has("dry-run");
    const runs = runFolders(join(out, "runs"));
    const alive = new Set(listRuns().map(({ runId }) => runId));
    const now = wallNow();
    const deleted: string[] = [];
    let failed = 0;
    for (const { folder, at } of runs.slice(keep)) {
      if (olderThanMs !== undefined && now - at <= olderThanMs) continue;
      const report = reportOf(folder);
      // Keep a run that passed although it was marked to fail, because that counts as a failure.
      if (args.has("passed") && (report?.verdict !== "passed" || report.expectedFailure)) continue;
      const name = printable(basename(folder));
      const reason = reasonToKeep(report, alive.has(basename(folder)), now - madeOrWritten(folder));
      if (reason !== undefined) {
        output.write(`kept ${name}: ${reason}\n`);
        continue;
      }
      const left = remove(folder, isDry);
      if (left === null) {
        failed++;
        continue;
      }
      const but = left.length === 0 ? "" : `, except for what the run didn't write: ${printable(names(left))}`;
      output.write(`${isDry ? "would delete" : "deleted"} ${name}${but}\n`);
      deleted.push(folder);
    }
    failed += pruneTrials(out, isDry, output);
    if (!isDry) dropLatest(out, deleted);
    const done = `${counted(deleted.length, "run")} ${isDry ? "would be deleted" : "deleted"}`;
    output.write(`${done}, ${runs.length - deleted.length} kept in ${printable(out)}\n`);
    return failed === 0 ? EXIT.passed : EXIT.error;
  },
};

/** Deletes cached test copies. The next run with dev proofs makes its copy again. */
async function pruneCopies(args: Arguments, { env, output }: CliContext): Promise<number> {
  const other = ["keep", "older-than", "passed"].find(args.has);
  if (other) throw optionError(`--${other} and --test-copies can't be used together`, "Leave out one of the two.");
  const isDry = args.has("dry-run");
  const copies = await cachedTestCopies(cacheFolder(env));
  const used = filesInUse();
  for (const path of copies) {
    // Keep a copy that a run still uses, because the run restarts its nodes from this file.
    if (used.includes(attempt(() => realpathSync(path)) ?? path)) {
      output.write(`kept ${printable(path)}: a run still uses it\n`);
      continue;
    }
    if (!isDry) await orWriteError(rm(path, { force: true }), path);
    output.write(`${isDry ? "would delete" : "deleted"} ${printable(path)}\n`);
  }
  if (copies.length === 0) output.write("the cache has no test copies\n");
  return EXIT.passed;
}

const KEPT_TRIALS = {
  running: "its search is still running",
  unknown:
    "it may be a copy, or belong to a search of another machine or version; delete it yourself once that search has ended",
};

/** Deletes the trial folders left by killed searches. Returns the number of folders that can't be deleted. */
function pruneTrials(out: string, isDry: boolean, output: Output): number {
  let failed = 0;
  for (const { name, search } of trialFoldersIn(out)) {
    if (search !== "ended") {
      output.write(`kept ${printable(name)}: ${KEPT_TRIALS[search]}\n`);
      continue;
    }
    try {
      if (!isDry) rmSync(join(out, name), { recursive: true, force: true });
      output.write(`${isDry ? "would delete" : "deleted"} ${printable(name)}, the trials of a killed search\n`);
    } catch (thrown) {
      notes.warn(`${printable(name)} can't be deleted: ${errorText(thrown)}`);
      failed++;
    }
  }
  return failed;
}

function readRule(args: Arguments): { readonly keep: number; readonly olderThanMs: number | undefined } {
  const [keep, age] = [args.value("keep"), args.value("older-than")];
  if (keep === undefined && age === undefined) {
    throw optionError("prune needs --keep or --older-than", "Say what is old: --keep 20, or --older-than 7d.");
  }
  if (keep !== undefined && !/^\d+$/.test(keep)) throw invalidFlag("--keep", keep, "It must be a whole number.");
  const olderThanMs = parseQuantity(age, { d: DAY_MS, w: 7 * DAY_MS }) ?? parseDuration(age);
  if (age !== undefined && olderThanMs === undefined) {
    throw invalidFlag("--older-than", age, "Write a number with its unit: 30m, 12h, 7d, 2w.");
  }
  return { keep: Number(keep ?? 0), olderThanMs };
}

/** Deletes a run except for the user's own files, and returns those. Returns null if the run can't be deleted. */
function remove(folder: string, isDry: boolean): readonly string[] | null {
  try {
    const { own, foreign } = filesOfRun(folder);
    if (!isDry) deleteRun(folder, own);
    return foreign;
  } catch (thrown) {
    notes.warn(`${printable(folder)} can't be deleted: ${errorText(thrown)}`);
    return null;
  }
}
