import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { attempt } from "../../host/files/attempt.ts";
import { isRunFolder } from "../../host/run-folder/copied-runs.ts";
import { documentIn, firstLineIn } from "../../host/run-folder/regular-file.ts";

/** The runs and shards in a folder, such as the `--out` of a command or the downloaded artifacts of a pipeline. */
export interface Stored {
  /** The paths of the run folders. */
  readonly runs: readonly string[];
  /** The paths of the shards' records. */
  readonly shards: readonly string[];
  /** The paths of the results of searches, one for each of their shards. */
  readonly searches: readonly string[];
}

/** Begins the name of the folder in which a search makes its trials. */
export const TRIALS_PREFIX = ".trials-";
const SEARCH_FILE = /^search-.+-\d+-of-\d+\.json$/;

/** Artifacts add a few levels above `runs`. The limit keeps a mistaken `/` from searching the whole disk. */
export const MOST_LEVELS = 5;

/**
 * Returns the subfolders to skip when looking for runs. That includes `latest`, which CI servers store as a copy of a
 * run.
 */
export function skippedAmong(names: readonly string[]): readonly string[] {
  // Skip the temporary trial folders that a killed search has left behind.
  const scratch = names.filter((name) => name.startsWith(TRIALS_PREFIX));
  return ["node_modules", ".git", ...scratch, ...(names.includes("runs") ? ["latest"] : [])];
}

/** Finds the runs and the shards in a folder and below it. It follows no links. */
export function storedIn(folder: string, levels = MOST_LEVELS): Stored {
  const entries = attempt(() => readdirSync(folder, { withFileTypes: true })) ?? [];
  const names = entries.map(({ name }) => name);
  // A folder with `runs` in it is no run folder, even if a reporter has written an events.ndjson there.
  if (!names.includes("runs") && isRunFolder(folder)) return { runs: [folder], shards: [], searches: [] };
  const skipped = skippedAmong(names);
  const below = entries
    .filter((entry) => levels > 0 && entry.isDirectory() && !skipped.includes(entry.name))
    .map(({ name }) => storedIn(join(folder, name), levels - 1));
  const own = (pattern: RegExp) => names.filter((name) => pattern.test(name)).map((name) => join(folder, name));
  return {
    runs: below.flatMap(({ runs }) => runs).sort(),
    shards: [...own(SHARD_FILE), ...below.flatMap(({ shards }) => shards)].sort(),
    searches: [...own(SEARCH_FILE), ...below.flatMap(({ searches }) => searches)].sort(),
  };
}

const Made = v.object({ environment: v.object({ madeAt: v.string() }) });
const Started = v.object({ type: v.literal("run.started"), wallTime: v.string() });

/**
 * Returns when a run began, in ms since 1970. Copies and downloads change the times of files, so those count only for a
 * run that recorded no time: a simulation of an older version.
 */
export function madeAt(folder: string): number {
  const recorded =
    documentIn(join(folder, "plan.lock.json"), Made)?.environment.madeAt ??
    firstLineIn(join(folder, "events.ndjson"), Started)?.wallTime;
  const ms = Date.parse(recorded ?? "");
  if (!Number.isNaN(ms)) return ms;
  const { birthtimeMs, mtimeMs } = statSync(folder);
  return Math.min(birthtimeMs || mtimeMs, mtimeMs);
}

export const SHARD_FILE = /^shard-\d+-of-\d+\.json$/;
