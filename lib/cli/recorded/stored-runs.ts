import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../../host/files/attempt.ts";
import { isRunFolder } from "../../host/run-folder/copied-runs.ts";
import { SHARD_FILE } from "../running/shard-record.ts";

/** The runs and shards in a folder, such as the `--out` of a command or the downloaded artifacts of a pipeline. */
export interface Stored {
  /** The paths of the run folders. */
  readonly runs: readonly string[];
  /** The paths of the shards' records. */
  readonly shards: readonly string[];
  /** The paths of the results of searches, one for each of their shards. */
  readonly searches: readonly string[];
}

const SEARCH_FILE = /^search-.+-\d+-of-\d+\.json$/;

/** Artifacts add a few levels above `runs`. The limit keeps a mistaken `/` from searching the whole disk. */
const MOST_LEVELS = 5;

/** Finds the runs and the shards in a folder and below it. It follows no links. */
export function storedIn(folder: string, levels = MOST_LEVELS): Stored {
  const entries = attempt(() => readdirSync(folder, { withFileTypes: true })) ?? [];
  const names = entries.map(({ name }) => name);
  // A reporter may have written an events.ndjson beside `runs`.
  if (!names.includes("runs") && isRunFolder(folder)) return { runs: [folder], shards: [], searches: [] };
  // CI servers store the link `latest` as a second copy of that run.
  const skipped = ["node_modules", ".git", ...(names.includes("runs") ? ["latest"] : [])];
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

/** Returns when a run folder was made, in ms since 1970. A copy that kept its times counts as old as its original. */
export function madeAt(folder: string): number {
  const { birthtimeMs, mtimeMs } = statSync(folder);
  return Math.min(birthtimeMs || mtimeMs, mtimeMs);
}
