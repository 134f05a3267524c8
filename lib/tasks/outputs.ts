import { existsSync, readFileSync, readlinkSync, realpathSync } from "node:fs";
import { lstat, mkdtemp, readdir, readFile, readlink, rename, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, dirname, join, relative } from "node:path";
import * as v from "valibot";
import { CodedError } from "../core/errors.ts";
import { linkAtomically, writeFileAtomically } from "../host/files/atomic-files.ts";
import { attempt, jsonOrNull } from "../host/files/attempt.ts";
import { writeError } from "../host/files/disk-errors.ts";
import { ifExists, makeFolder } from "../host/files/paths.ts";
import { contentDigest, linkDigest } from "./digest.ts";
import { markLives, ownMark } from "./lock.ts";
import type { PreparedTask } from "./prepare.ts";
import { relocate } from "./relocation.ts";

/** Absolute paths by output name. */
type Outputs = Readonly<Record<string, string>>;

/**
 * Outputs are created beside their final paths and moved there at the end. A file is replaced with one rename. A folder
 * can't be replaced that way, so its path is a symbolic link to a hidden folder beside it, and the link is replaced.
 */
export interface Staging {
  /** Temporary path of each output by name. */
  readonly out: Outputs;
  /** An empty folder for the task's own use. */
  readonly scratch: string;
  /** Deletes all temporary files that weren't moved into place. */
  remove(): Promise<void>;
}

const PART = ".part";
/** Matches the hidden folder that an output's link leads to, and captures the output's name. */
const VERSION = /^\.([^/]+)\.\d+-\d+-\d+$/;
/** Matches the name of a task's record or lock, and captures which it is. */
const TASK_FILE = /^\..+\.task\.(json|lock)$/;
/** Matches a temporary folder and all that lies in it. */
const IN_PART = /(^|\/)\.[^/]+\.\d+-[1-9]\d{2,}(-\d+)?\.part(\/|$)/;
/**
 * Matches a user's dated copy, such as `.out.2026-01-15` or `.out.20260115-1430-1`, which looks like an output's hidden
 * folder. No real process has such an early start time or such a long id.
 */
const DATED = /^(\d+-(0\d*|\d{1,2})|\d{8,})-/;

/**
 * Creates temporary folders for new outputs, and removes those of dead processes. The caller must hold the task's lock.
 * @throws CodedError NR-HOST-WRITE, NR-HOST-DISK-FULL
 */
export async function stage(task: string, outputs: Outputs): Promise<Staging> {
  const paths = Object.entries(outputs);
  if (paths.length === 0) {
    const scratch = await mkdtemp(join(tmpdir(), `nomos-run-${task}-`));
    return { out: {}, scratch, remove: () => rm(scratch, { recursive: true, force: true }) };
  }
  const parts = new Map<string, string>();
  const remove = async () => {
    const kept = await keptParts(task, outputs);
    for (const part of parts.values())
      await rm(kept.includes(basename(part)) ? join(part, "scratch") : part, { recursive: true, force: true });
  };
  try {
    for (const [name, path] of paths) {
      await makeFolder(dirname(path));
      await sweep(path, await keptParts(task, outputs));
      const part = await freeName(path, PART);
      parts.set(name, part);
      await makeFolder(join(part, "out"));
      await makeFolder(join(part, "scratch"));
    }
  } catch (error) {
    await remove();
    throw writeError(paths[0]?.[1] ?? "", error, "task");
  }
  const out = paths.map(([name, path]) => [name, join(parts.get(name) as string, "out", basename(path))] as const);
  return { out: Object.fromEntries(out), scratch: join([...parts.values()][0] as string, "scratch"), remove };
}

/** What new outputs were made from. */
export interface Origin {
  /** The digest of the inputs. */
  readonly inputs: string;
  /** The paths that can change without changing that digest, each with the strings by which outputs may mention it. */
  readonly places: ReadonlyMap<string, readonly string[]>;
  /** The builds of the outputs that these replace. */
  readonly makings: readonly Build[];
}

/**
 * Moves new outputs to their final paths. At any moment each output is either the old or the new one, and the record
 * contains both.
 * @throws CodedError NR-TASK-OUTPUT if an output is missing, or has a link to a temporary file
 */
export async function commit(
  { task: { name: task }, outputs }: PreparedTask,
  staging: Staging,
  { inputs, places, makings: before }: Origin,
  signal: AbortSignal,
  note: (text: string) => void,
): Promise<void> {
  const moves = [];
  for (const [name, to] of Object.entries(outputs)) {
    const from = staging.out[name] as string;
    if (!existsSync(from)) {
      throw new CodedError("NR-TASK-OUTPUT", `task ${task} finished without creating its output ${name}`, {
        hint: `The task's run function must write this output to the path in ctx.out.${name}.`,
      });
    }
    moves.push({ name, part: partOf(from), from, to });
  }
  const { mentioned, found } = await relocate(moves, [...places.values()].flat(), signal, note);
  const digests: Record<string, string> = {};
  for (const { name, from } of moves) digests[name] = linkDigest(from) ?? (await contentDigest(from, signal)) ?? "";
  const aliases = moves.filter((move) => mentioned.includes(move)).map(({ name, from }) => [name, from] as const);
  const used = [...places].flatMap(([path, texts]) => (texts.some((text) => found.includes(text)) ? [path] : []));
  const build: Build = { inputs, outputs: digests, aliases: Object.fromEntries(aliases), places: used };
  // From here on, signals are ignored: a partial set of outputs would be useless.
  await writeRecord(task, outputs, [build, ...before]);
  for (const { from, to } of moves) await place(from, to);
  for (const { from, to } of mentioned) await symlink(relative(dirname(from), to), from);
  await writeRecord(task, outputs, [build]);
  for (const { to } of moves) await sweep(to, await keptParts(task, outputs));
}

function partOf(temporaryOutput: string): string {
  return dirname(dirname(temporaryOutput));
}

/** Returns the names of the temporary folders that must stay, because the present outputs mention them. */
async function keptParts(task: string, outputs: Outputs): Promise<readonly string[]> {
  const builds = await readRecord(task, outputs);
  return builds.flatMap(({ aliases }) => Object.values(aliases).map((alias) => basename(partOf(alias))));
}

/** Returns true if the paths that a build's files mention lead to its outputs. They don't once the project has moved. */
export function hasAliases({ aliases }: Build, outputs: Outputs): boolean {
  return Object.entries(aliases).every(([name, alias]) =>
    attempt(() => realpathSync(alias) === realpathSync(outputs[name] ?? "")),
  );
}

/** Returns true if `name` has the form of the hidden folder behind this output. */
export function isVersionOf(output: string, name: string): boolean {
  return VERSION.exec(name)?.[1] === basename(output);
}

/** Returns true for the hidden folder that an output's link leads to now. */
export function isCurrentVersion(path: string): boolean {
  const [version, output] = VERSION.exec(basename(path)) ?? [];
  return output !== undefined && attempt(() => readlinkSync(join(dirname(path), output))) === version;
}

/**
 * Returns true for the records, locks and temporary folders that tasks keep beside their outputs.
 * @param name the path from the project's folder, which may itself lie in the scratch folder of another task
 */
export function isBookkeeping(path: string, name: string): boolean {
  const kind = TASK_FILE.exec(basename(path))?.[1];
  if (kind === undefined) return IN_PART.test(name);
  // A lock is a link that leads nowhere.
  if (kind === "lock") return !existsSync(path);
  return v.is(record, jsonOrNull(attempt(() => readFileSync(path, "utf8")) ?? ""));
}

/** Returns true if a path is a folder and not a link to one. A task's output can't replace such a folder. */
export async function isRealFolder(path: string): Promise<boolean> {
  return (await ifExists(lstat(path)))?.isDirectory() ?? false;
}

/** Returns true for a link that no task has made. Those of tasks point at a hidden folder beside them. */
export async function isForeignLink(path: string): Promise<boolean> {
  if (!(await ifExists(lstat(path)))?.isSymbolicLink()) return false;
  return !(await readlink(path)).startsWith(`.${basename(path)}.`);
}

async function place(made: string, path: string): Promise<void> {
  const entry = await lstat(made);
  try {
    if (!entry.isDirectory()) return await rename(made, path);
    const version = await freeName(path);
    await rename(made, version);
    await linkAtomically(basename(version), path);
  } catch (error) {
    throw error instanceof CodedError ? error : writeError(path, error, "task");
  }
}

/** Returns a hidden name beside the final path that this process hasn't used yet. */
async function freeName(path: string, ending = ""): Promise<string> {
  for (let n = 1; ; n++) {
    const version = besideOutput(path, `${ownMark()}-${n}${ending}`);
    if ((await ifExists(lstat(version))) === null) return version;
  }
}

/**
 * Removes unused hidden folders of an output: those that no link points to and whose processes have ended. Also removes
 * links and records that a killed process was about to move into place; the task's lock keeps others from creating any.
 */
async function sweep(path: string, kept: readonly string[]): Promise<void> {
  const prefix = `.${basename(path)}.`;
  const entries = await readdir(dirname(path), { withFileTypes: true });
  // A backup that was made with `cp -r` or `mv` is only another link to the hidden folder.
  const linked = entries
    .filter((entry) => entry.isSymbolicLink() && !isTemporary(entry.name, prefix))
    .map(({ name }) => attempt(() => readlinkSync(join(dirname(path), name)), ["ENOENT", "EINVAL"]));
  for (const { name } of entries) {
    if ([prefix, `.${prefix}task.json.`].some((start) => isTemporary(name, start))) {
      await rm(join(dirname(path), name), { force: true });
      continue;
    }
    const mark = /^(\d+-\d+)(?:-\d+|(?:-\d+)?\.part)$/.exec(
      name.startsWith(prefix) ? name.slice(prefix.length) : "",
    )?.[1];
    if (mark === undefined || linked.includes(name) || kept.includes(name) || DATED.test(name.slice(prefix.length)))
      continue;
    if (mark === ownMark() || !markLives(mark)) await rm(join(dirname(path), name), { recursive: true, force: true });
  }
}

/** Returns true for the temporary name of a file that is being written atomically. */
function isTemporary(name: string, start: string): boolean {
  return name.startsWith(start) && /^\d+\.[0-9a-f]{8}$/.test(name.slice(start.length));
}

const build = v.object({
  /** Digest of everything that affected the result. */
  inputs: v.string(),
  /** Content digest of each output, by name. */
  outputs: v.record(v.string(), v.string()),
  /** The temporary paths that the outputs' files mention, by name. Each stays as a link to its output. */
  aliases: v.optional(v.record(v.string(), v.string()), {}),
  /** The `places` of the build's {@link Origin} that the outputs mention. */
  places: v.optional(v.array(v.string()), []),
});
/** One build of a task's outputs. */
export type Build = v.InferOutput<typeof build>;

const record = v.object({
  v: v.literal(1),
  task: v.string(),
  /**
   * The build that the outputs come from. There are two while outputs are being replaced, since some may still be from
   * the previous build.
   */
  makings: v.array(build),
});

/** Returns the path of a hidden file beside an output, named after it. */
function besideOutput(output: string, ending: string): string {
  return join(dirname(output), `.${basename(output)}.${ending}`);
}

/** Returns the path of a task's record or lock, both of which are kept beside its first output. */
export function taskFile(outputs: Outputs, kind: "json" | "lock"): string {
  return besideOutput(Object.values(outputs)[0] as string, `task.${kind}`);
}

/** Reads the builds that the outputs come from; empty if this task didn't make them or the record is invalid. */
export async function readRecord(task: string, outputs: Outputs): Promise<readonly Build[]> {
  const text = await ifExists(readFile(taskFile(outputs, "json"), "utf8"));
  const read = v.safeParse(record, jsonOrNull(text ?? ""));
  return read.success && read.output.task === task ? read.output.makings : [];
}

async function writeRecord(task: string, outputs: Outputs, makings: readonly Build[]): Promise<void> {
  await writeFileAtomically(taskFile(outputs, "json"), `${JSON.stringify({ v: 1, task, makings }, null, 2)}\n`);
}
