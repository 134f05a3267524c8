/** Tells which stored runs may be deleted. */

import { lstatSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { attempt, codedErrorOf } from "../../host/files/attempt.ts";
import { runsIn } from "../../model/traits.ts";
import { type RunReport, readReport } from "../../runner/record/run-report.ts";
import { isProvenRun } from "./delete-run.ts";
import { madeAt } from "./stored-runs.ts";

/** Lists the run folders, newest first. It skips links and other folders, which must not be deleted. */
export function runFolders(runs: string): readonly { readonly folder: string; readonly at: number }[] {
  return (attempt(() => readdirSync(runs, { withFileTypes: true }), ["ENOENT", "ENOTDIR"]) ?? [])
    .filter((entry) => entry.isDirectory() && isProvenRun(join(runs, entry.name)))
    .map(({ name }) => ({ folder: join(runs, name), at: madeAt(join(runs, name)) }))
    .sort((a, b) => b.at - a.at || (a.folder < b.folder ? 1 : -1));
}

/** Returns null if the run has no report that this version can read. */
export function reportOf(folder: string): RunReport | null {
  let report: RunReport | null = null;
  codedErrorOf(() => (report = readReport(folder)));
  return report;
}

/**
 * A run without a verdict counts as in progress until its last event is this old. Looking for its processes isn't
 * enough, because a simulation has none.
 */
const SILENT_MS = 600_000;

export function madeOrWritten(folder: string): number {
  return attempt(() => lstatSync(join(folder, "events.ndjson")).mtimeMs) ?? madeAt(folder);
}

export function reasonToKeep(report: RunReport | null, isAlive: boolean, silentMs: number): string | undefined {
  if (isAlive) return "it still has processes";
  if (report === null) return silentMs < SILENT_MS ? "it has no verdict yet, and may still be running" : undefined;
  // Keep a run whose containers or pods may still be up: `down` and `attach` need its folder, and no local process
  // shows them.
  const mayBeUp = report.kept && report.takenDownAt === undefined && !runsIn(report.deployer, "processes");
  return mayBeUp ? "its network was left up, so take it down first" : undefined;
}
