/** Selects the runs, shards and searches that the command `summary` counts, and lists those that it leaves out. */

import { existsSync, readdirSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { unknownRunError, valueError } from "../core/refusals.ts";
import { smallest } from "../core/statistics/extremes.ts";
import { attempt } from "../host/files/attempt.ts";
import { countRuns, type Ended, type LeftOut, type Unfinished, type Work } from "../report/command-result.ts";
import { type Comparison, isOneSided } from "../report/comparison.ts";
import { readReport } from "../runner/record/run-report.ts";
import { JOB_FILE, type JobRecord, readJobRecord } from "./job-record.ts";
import { MOST_LEVELS, madeAt, skippedAmong, storedIn } from "./recorded/stored-runs.ts";
import { absentShards, readShardRecord } from "./shard-record.ts";

/** A run that has a verdict. The fields other than `folder` are set only if they come from a shard's record. */
export interface Listed extends Partial<Pick<Ended, "fields" | "command">> {
  readonly folder: string;
  readonly title?: string;
}

interface Joined extends Pick<Work, "unfinished" | "absent" | "comparisons" | "leftOut" | "skipped"> {
  readonly listed: readonly Listed[];
  /** The paths of the results that shards of searches have stored. */
  readonly searched: readonly string[];
}

/**
 * @param weighedBy returns the run folders that the stored result of a search already accounts for
 * @throws CodedError NR-CLI-RUN-UNKNOWN, NR-CLI-VALUE
 */
export function joinFolders(
  folders: readonly string[],
  weighedBy: (search: string) => readonly string[] = () => [],
): Joined {
  const stored = folders.map((written) => {
    const folder = existsSync(written) ? realpathSync(written) : written;
    const found = storedIn(folder);
    const rest = restIn(folder, new Set(found.runs), MOST_LEVELS);
    if (found.runs.length + found.shards.length + found.searches.length + rest.jobs.length > 0)
      return { ...found, ...rest };
    const hint = "Name the folder that --out named, or a folder that holds several of those.";
    throw unknownRunError(existsSync(folder) ? `${written} has no runs` : `there is no folder ${written}`, hint);
  });
  const all = (part: "runs" | "shards" | "searches" | "jobs") => [...new Set(stored.flatMap((found) => found[part]))];
  const shards = all("shards")
    .map((path) => ({ path, ...readShardRecord(path) }))
    .sort((a, b) => a.index - b.index);
  const absent = absentShards(shards);
  const ofShards = shards.flatMap(({ path, runs }) =>
    runs.map((one) => ({ ...one, folder: join(dirname(path), "runs", one.run) })),
  );
  checkOneProgram(ofShards);

  // The folder of a shard may also hold runs of earlier commands. A run that the user names always counts.
  const named = new Set(folders.flatMap((folder) => attempt(() => realpathSync(folder)) ?? []));
  const inShards = new Set(ofShards.map(({ folder }) => folder));
  const begun = (shard: (typeof shards)[number]) =>
    smallest(shard.runs.map(({ run }) => attempt(() => madeAt(join(dirname(shard.path), "runs", run))) ?? Infinity));
  const begunAt = new Map<string, number>();
  for (const shard of shards) {
    const folder = join(dirname(shard.path), "runs");
    begunAt.set(folder, Math.min(begun(shard), begunAt.get(folder) ?? Infinity));
  }
  const jobs = all("jobs").map((path) => ({ ...readJobRecord(path), path }));
  const records = [
    ...shards.map((shard) => ({ ...shard, label: `shard ${shard.index}/${shard.count}` })),
    ...jobs.map((job) => ({ ...job, label: basename(dirname(job.path)) })),
  ];
  const replaced = records.flatMap(({ path, repeated = [] }) =>
    repeated.map((run) => join(dirname(path), "runs", run)),
  );
  const isRepeated = (folder: string) =>
    replaced.includes(folder) && !named.has(folder) && readReport(folder)?.verdict === "inconclusive";
  const weighed = new Set(all("searches").flatMap(weighedBy));
  const isWeighed = (folder: string) => weighed.has(folder) && !named.has(folder);
  const others = all("runs").filter((folder) => !inShards.has(folder) && !isWeighed(folder) && !isRepeated(folder));
  const isEarlier = (folder: string) => {
    // A shard without runs has no start time, so every run in its folder counts.
    const since = begunAt.get(dirname(folder)) ?? Infinity;
    return since !== Infinity && !named.has(folder) && madeAt(folder) < since;
  };
  const runs: readonly Listed[] = [
    ...ofShards,
    ...others.filter((one) => !isEarlier(one)).map((folder) => ({ folder })),
  ];
  const lost = new Set(runs.filter(({ folder }) => readReport(folder) === null));

  // Don't count a killed command's last run twice: its record already lists that run as unfinished.
  const owing = new Set(
    records.filter((one) => countRuns(one.unfinished) > 0).map(({ path }) => join(dirname(path), "runs")),
  );
  return {
    listed: runs.filter((run) => !lost.has(run)),
    unfinished: [
      ...records.flatMap(owedBy),
      ...[...lost]
        .filter(({ folder }) => inShards.has(folder) || !owing.has(dirname(folder)))
        .map(({ title, folder }) => ({ title: title ?? basename(folder), runs: 1 })),
    ],
    absent,
    comparisons: comparisonsOf(records),
    searched: all("searches"),
    skipped: records.flatMap(({ skipped = [] }) => skipped),
    leftOut: [
      ...all("runs")
        .filter(isRepeated)
        .map((path) => ({ path, why: "it is inconclusive, and was repeated" })),
      ...others.filter(isEarlier).map((path) => ({ path, why: earlierText(path) })),
      ...stored
        .flatMap(({ unread }) => unread)
        .filter(({ path }) => !named.has(attempt(() => realpathSync(path)) ?? path)),
    ],
  };
}

type Labelled = JobRecord & { readonly label: string };

function owedBy({ unfinished, comparisons, label }: Labelled): readonly Unfinished[] {
  const isUncompared = comparisons === null && unfinished.length === 0;
  return isUncompared ? [{ title: `${label} against the baseline`, runs: 1 }] : unfinished;
}

/**
 * Merges the baseline comparisons of shards. A plan that only one side has is listed once, although every shard names
 * it.
 */
function comparisonsOf(records: readonly Labelled[]): readonly Comparison[] {
  const labelled = records.flatMap(({ comparisons, label }) =>
    (comparisons ?? []).map((one) => (isOneSided(one) ? one : { ...one, title: `${one.title} (${label})` })),
  );
  return [...new Map(labelled.map((one, i) => [isOneSided(one) ? one.title : i, one])).values()];
}

function earlierText(folder: string): string {
  const report = attempt(() => readReport(folder));
  return `${report ? `${report.name}, ${report.verdict}` : "no verdict"}; it is older than the shard in its folder`;
}

/**
 * Checks that all runs of a scenario tested the same build of the node. Only their reports name it, not their plans.
 * @throws CodedError NR-CLI-VALUE
 */
function checkOneProgram(runs: readonly Listed[]): void {
  const first = new Map<string, { readonly folder: string; readonly version: string }>();
  for (const { folder } of runs) {
    const { name, nodeKind, nodeProgram } = readReport(folder) ?? {};
    if (!nodeProgram) continue;
    const key = `${name} ${nodeKind}`;
    const known = first.get(key) ?? { folder, version: nodeProgram.version };
    first.set(key, known);
    if (known.version === nodeProgram.version || dirname(known.folder) === dirname(folder)) continue;
    const message = `the shards ran different nodes: ${known.version} in ${known.folder}, and ${nodeProgram.version} in ${folder}`;
    throw valueError(message, "Give all shards the same build of the node.");
  }
}

const ARCHIVE = /\.(zip|tar|tgz|tar\.gz)$/;

/** Finds the records of commands without shards, and the places that may hide runs from {@link storedIn}. */
function restIn(folder: string, runs: ReadonlySet<string>, levels: number): { jobs: string[]; unread: LeftOut[] } {
  if (runs.has(folder) || !attempt(() => statSync(folder))?.isDirectory()) return { jobs: [], unread: [] };
  const entries = attempt(() => readdirSync(folder, { withFileTypes: true }));
  if (!entries) return { jobs: [], unread: [{ path: folder, why: "the folder can't be read" }] };
  const skipped = skippedAmong(entries.map(({ name }) => name));
  const parts = entries.flatMap((entry) => {
    const path = join(folder, entry.name);
    const unread = (why: string) => ({ jobs: [], unread: [{ path, why }] });
    if (skipped.includes(entry.name)) return [];
    if (entry.name === JOB_FILE) return { jobs: [path], unread: [] };
    if (ARCHIVE.test(entry.name) && !entry.isDirectory())
      return unread("it is an archive; unpack it to count its runs");
    if (!attempt(() => statSync(path))?.isDirectory()) return [];
    if (entry.isSymbolicLink()) return unread("it is a link; name it to count its runs");
    if (levels === 0) return unread(`it is more than ${MOST_LEVELS} levels down; name it to count its runs`);
    if (basename(folder) === "runs" && !runs.has(path) && storedIn(path).runs.length === 0)
      return unread("it is not a run folder");
    return restIn(path, runs, levels - 1);
  });
  return { jobs: parts.flatMap(({ jobs }) => jobs), unread: parts.flatMap(({ unread }) => unread) };
}
