import { existsSync, lstatSync, readdirSync, realpathSync, rmdirSync, rmSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import * as v from "valibot";
import { getOrMake } from "../../core/get-or-make.ts";
import { attempt } from "../../host/files/attempt.ts";
import { isOwnFile, isReportPage } from "../../host/files/own-files.ts";
import { documentIn } from "../../host/run-folder/regular-file.ts";
import {
  EXPORT_LIST,
  FILE_LIST,
  filesIn,
  hasDigest,
  recordedFiles,
  wasExported,
  writtenDigest,
} from "../../host/run-folder/written-files.ts";
import { snapshotFilesIn } from "../../host/snapshots/read-snapshot.ts";
import { readWithImports } from "../../scenario/loader/imports.ts";
import { digestOfSources } from "../../scenario/loader/loaded-files.ts";

const LOCK = "plan.lock.json";
/** The fields that `plan.lock.json` has in every version. */
const AnyLock = v.object({
  plan: v.object({
    topology: v.object({ nodes: v.array(v.object({ name: v.string() })) }),
    customNodeKind: v.optional(v.unknown()),
    services: v.optional(v.array(v.object({ name: v.string() }))),
  }),
  digest: v.pipe(v.string(), v.startsWith("blake2b-256:")),
  environment: v.object({
    build: v.string(),
    scenarioDigest: v.nullish(v.string()),
    sources: v.optional(v.string()),
    sourceDigests: v.optional(v.array(v.string())),
  }),
});

/** Returns true if a run made this folder. That needs a valid plan lock, together with events or logs. */
export function isProvenRun(folder: string): boolean {
  const hasMore = ["events.ndjson", "logs"].some((name) => existsSync(join(folder, name)));
  return hasMore && documentIn(join(folder, LOCK), AnyLock) !== null;
}

const DOCUMENTS = [
  ...[LOCK, "binding.json", "events.ndjson", "run.json", "guardian.log"],
  ...["kubernetes.json", "kubernetes.log", "engine.json", "docker-compose.yml"],
  ...[".reserved", ".kept.json", ".relay-port"],
];
/** The files that the built-in kinds of node have in their folders. */
const OF_A_NODE = [
  "node.json",
  "user.yaml",
  "deployment.yaml",
  "keystore.yaml",
  "config.yaml",
  "state",
  "db",
  "recovery",
];
/** Later `logos` nodes convert their file whenever it is written, and keep each original. */
const BACKUP = /^user\.yaml\.0\.3\.2\.bak(\.\d+)?$/;
/** `nomos` nodes store each blob in a folder with its id. */
const BLOB = /^[\da-f]{64}$/;
/**
 * Matches the temporary files that a killed run leaves. The name alone proves nothing: a user's dated copy may match
 * too.
 */
const TEMPORARY = /^\.[\w.-]+\.\d+\.[\da-f]{8}$|^\.try-[\da-f-]{36}$/;
/**
 * Matches paths in nomos-run's temporary folders. The name alone proves nothing, because a user's folder may match too.
 */
const IN_TEMPORARY_FOLDER = /(^|\/)\.(restoring|saving|archive)-\w{6}\//;

/** A node's file may be this much newer than the logs, because copying a run folder writes its files in any order. */
export const LAST_WRITES_MS = 2_000;

/** Returns the files in a run's folder that nomos-run or the nodes wrote, and the others, relative to that folder. */
export function filesOfRun(folder: string): { readonly own: readonly string[]; readonly foreign: readonly string[] } {
  const lock = documentIn(join(folder, LOCK), AnyLock);
  const { topology, services = [], customNodeKind } = lock?.plan ?? {};
  const digests = lock?.environment.sourceDigests;
  const names = new Set([...(topology?.nodes ?? []), ...services].map(({ name }) => name));
  // The user's own programs may write any file, so everything in their folders at the end of the run belongs to the
  // run.
  const custom = customNodeKind ? names : new Set(services.map(({ name }) => name));
  const older = lock && !digests ? olderSources(folder, lock.environment) : [];
  const recorded = recordedFiles(folder);
  const isInTime = writtenInTime(folder, [...names]);
  const snapshots = new Map<string, readonly string[]>();
  const isOwn = (path: string): boolean => {
    const [top = "", below, inNode = ""] = path.split("/");
    if (path === FILE_LIST || path === EXPORT_LIST) return true;
    if (path === "report.html" || path === "comparison.html") return isOwnFile(join(folder, path), isReportPage);
    if (below === undefined && path.endsWith(".csv")) return isOwnFile(join(folder, path), wasExported(folder, path));
    if (recorded && !recorded.has(path)) return false;
    if (TEMPORARY.test(path) || IN_TEMPORARY_FOLDER.test(path)) return isInTime(path);
    const digest = recorded?.get(path);
    if (digest && !hasDigest(join(folder, path), digest)) return false;
    if (!digest && (top === "nodes" || path === "docker-compose.yml") && !isInTime(path)) return false;
    if (below === undefined) return DOCUMENTS.includes(path);
    if (top === "snapshots") {
      const files = getOrMake(snapshots, dirname(path), () => snapshotFilesIn(join(folder, dirname(path))));
      return files.includes(basename(path));
    }
    if (top === "logs") return below.endsWith(".log") && names.has(basename(below, ".log"));
    if (top === "nodes")
      return (
        names.has(below) &&
        (OF_A_NODE.includes(inNode) ||
          BACKUP.test(inNode) ||
          BLOB.test(inNode) ||
          (recorded !== null && custom.has(below)))
      );
    if (top !== "sources") return false;
    if (digests) return isOwnFile(join(folder, path), (text) => digests.includes(writtenDigest(path, text)));
    return older.includes(path);
  };
  const { own = [], foreign = [] } = Object.groupBy(filesIn(folder), (path) => (isOwn(path) ? "own" : "foreign"));
  return { own, foreign };
}

/**
 * Returns a predicate for files that are no newer than the run's last record. Without a digest, that is the only
 * evidence that a node wrote a file. A file that was moved in keeps its `mtime`, but gets a new `ctime`.
 */
function writtenInTime(folder: string, nodes: readonly string[]): (path: string) => boolean {
  const statOf = (path: string) => lstatSync(join(folder, path), { throwIfNoEntry: false });
  const logs = nodes.map((name) => `logs/${name}.log`);
  const paths = [FILE_LIST, "events.ndjson", "run.json", "guardian.log", ...logs];
  const records = paths.flatMap((path) => statOf(path) ?? []);
  return (path) => {
    const file = statOf(path);
    const isInTime = (time: "mtimeMs" | "ctimeMs") =>
      records.some((record) => (file?.[time] ?? 0) <= record[time] + LAST_WRITES_MS);
    return isInTime("mtimeMs") && isInTime("ctimeMs");
  };
}

/**
 * Returns the scenario's files if they still match the single digest that earlier versions recorded for all of them.
 */
function olderSources(
  folder: string,
  { sources, scenarioDigest }: v.InferOutput<typeof AnyLock>["environment"],
): readonly string[] {
  if (sources === undefined) return [];
  const root = realpathSync(folder);
  const scenario = join(root, sources.replace(/#[^/#]*$/, ""));
  const texts = readWithImports([scenario]);
  return digestOfSources(texts, dirname(scenario)) === scenarioDigest
    ? [...texts.keys()].map((path) => relative(root, path))
    : [];
}

/** Deletes these files of a run, and the folders that are then empty. @throws the system's error */
export function deleteRun(folder: string, own: readonly string[]): void {
  // Delete these last, so that a retry can still identify the run and its files.
  const last = ["events.ndjson", FILE_LIST, EXPORT_LIST, LOCK];
  for (const path of own.toSorted((a, b) => last.indexOf(a) - last.indexOf(b)))
    rmSync(join(folder, path), { force: true });
  removeEmpty(folder);
}

function removeEmpty(folder: string): void {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    if (entry.isDirectory()) removeEmpty(join(folder, entry.name));
  }
  attempt(() => rmdirSync(folder), ["ENOTEMPTY", "EEXIST"]);
}
