import { existsSync, readFileSync, readlinkSync, realpathSync } from "node:fs";
import { lstat, mkdtemp, readdir, readFile, readlink, rename, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, dirname, join, relative } from "node:path";
import * as v from "valibot";
import { CodedError } from "../core/errors.ts";
import { linkAtomically, writeFileAtomically } from "../host/files/atomic-files.ts";
import { attempt, jsonOrNull } from "../host/files/attempt.ts";
import { writeError } from "../host/files/disk-errors.ts";
import { isTaken } from "../host/files/own-files.ts";
import { ifExists, makeFolder } from "../host/files/paths.ts";
import { contentDigest, linkDigest } from "./digest.ts";
import { ownMark } from "./lock.ts";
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
 * Creates temporary folders for new outputs, and removes those that killed processes have left. The caller must hold the task's lock.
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
    for (const part of parts.values()) await rm(join(part, "scratch"), { recursive: true, force: true });
    await sweep(outputs);
  };
  try {
    for (const [, path] of paths) await makeFolder(dirname(path));
    await sweep(outputs);
    for (const [name, path] of paths) {
      const part = await claimName(task, outputs, path, PART);
      parts.set(name, part);
      await makeFolder(join(part, "out"));
      await makeFolder(join(part, "scratch"));
    }
  } catch (error) {
    await remove().catch(() => undefined);
    throw writeError(paths[0]?.[1] ?? "", error, "task");
  }
  const out = paths.map(([name, path]) => [name, join(parts.get(name) as string, "out", basename(path))] as const);
  return { out: Object.fromEntries(out), scratch: join([...parts.values()][0] as string, "scratch"), remove };
}

/** The inputs from which a task's new outputs were made. */
export interface Origin {
  /** The digest of the inputs. */
  readonly inputs: string;
  /**
   * The paths that can change without changing the inputs' digest. Each path maps to the strings that may stand for it
   * in the outputs.
   */
  readonly places: ReadonlyMap<string, readonly string[]>;
  /** The records of the builds whose outputs are being replaced. */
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
  const stored = await storedRecord(outputs);
  await writeRecord(outputs, { v: 1, task, makings: [build, ...before], hidden: stored?.hidden });
  for (const { from, to } of moves) await place(task, outputs, from, to);
  for (const { from, to } of mentioned) await symlink(relative(dirname(from), to), from);
  await writeRecord(outputs, { v: 1, task, makings: [build], hidden: (await storedRecord(outputs))?.hidden });
}

function partOf(temporaryOutput: string): string {
  return dirname(dirname(temporaryOutput));
}

/**
 * Returns true if the temporary paths that a build's files mention still lead to its outputs. Moving the project breaks
 * these links.
 */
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
  // Recognise a task's lock by its form: it is a symlink whose target doesn't exist.
  if (kind === "lock") return !existsSync(path);
  return v.is(record, jsonOrNull(attempt(() => readFileSync(path, "utf8")) ?? ""));
}

/** Returns true if a path is a folder and not a link to one. A task's output can't replace such a folder. */
export async function isRealFolder(path: string): Promise<boolean> {
  return (await ifExists(lstat(path)))?.isDirectory() ?? false;
}

/** Returns true for a symlink that no task has made. A task's links point at a hidden folder beside them. */
export async function isForeignLink(path: string): Promise<boolean> {
  if (!(await ifExists(lstat(path)))?.isSymbolicLink()) return false;
  return !isVersionOf(path, await readlink(path));
}

async function place(task: string, outputs: Outputs, made: string, path: string): Promise<void> {
  const entry = await lstat(made);
  try {
    if (!entry.isDirectory()) return await rename(made, path);
    const version = await claimName(task, outputs, path);
    await rename(made, version);
    // Create the new link in the temporary folder, so that a killed process leaves behind only files that the task's
    // record lists.
    await linkAtomically(basename(version), path, dirname(made));
  } catch (error) {
    throw error instanceof CodedError ? error : writeError(path, error, "task");
  }
}

/**
 * Returns a free hidden name beside an output, and adds it to the task's record before anything is created under it.
 */
async function claimName(task: string, outputs: Outputs, path: string, ending = ""): Promise<string> {
  const stored = (await storedRecord(outputs)) ?? { v: 1, task, makings: [], hidden: [] };
  const hidden = stored.hidden ?? (await hiddenOfOlder(stored.makings, outputs));
  for (let n = 1; ; n++) {
    const free = besideOutput(path, `${ownMark()}-${n}${ending}`);
    if (isTaken(free)) continue;
    await writeRecord(outputs, { ...stored, hidden: [...hidden, recordedName(outputs, free)] });
    return free;
  }
}

function recordedName(outputs: Outputs, path: string): string {
  return relative(dirname(taskFile(outputs, "json")), path);
}

/**
 * Finds the hidden folders that earlier versions of nomos-run made. The records of those versions don't list the
 * folders, so this identifies them by an alias or by an output's digest.
 */
async function hiddenOfOlder(builds: readonly Build[], outputs: Outputs): Promise<readonly string[]> {
  const folders: string[] = [];
  for (const [name, path] of Object.entries(outputs)) {
    const parts = builds.flatMap(({ aliases }) => aliases[name] ?? []).map((alias) => basename(partOf(alias)));
    const target = attempt(() => readlinkSync(path)) ?? "";
    const digest = isVersionOf(path, target) && (await contentDigest(path, new AbortController().signal));
    const versions = builds.some((one) => one.outputs[name] === digest) ? [target] : [];
    folders.push(...[...parts, ...versions].map((one) => recordedName(outputs, join(dirname(path), one))));
  }
  return folders;
}

/**
 * Removes the hidden folders that the record names, unless a link points to them or the outputs mention them. The
 * task's lock ensures that no other process is using them.
 */
async function sweep(outputs: Outputs): Promise<void> {
  const stored = await storedRecord(outputs);
  if (!stored?.hidden) return;
  const mentioned = stored.makings.flatMap(({ aliases }) => Object.values(aliases).map((one) => basename(partOf(one))));
  const kept = new Set<string>();
  for (const path of Object.values(outputs)) {
    const folder = dirname(path);
    const entries = (await ifExists(readdir(folder, { withFileTypes: true }))) ?? [];
    // Keep a hidden folder that any link points to. A backup made with `cp -r` or `mv` is only another link to it.
    const linked = entries
      .filter((entry) => entry.isSymbolicLink())
      .map(({ name }) => attempt(() => readlinkSync(join(folder, name)), ["ENOENT", "EINVAL"]));
    for (const { name } of entries.filter((entry) => entry.name.startsWith(`.${basename(path)}.`))) {
      const recorded = recordedName(outputs, join(folder, name));
      if (!stored.hidden.includes(recorded)) continue;
      if (linked.includes(name) || mentioned.includes(name)) kept.add(recorded);
      else await rm(join(folder, name), { recursive: true, force: true });
    }
  }
  if (kept.size === 0 && stored.makings.length === 0) await rm(taskFile(outputs, "json"));
  else if (kept.size < stored.hidden.length) await writeRecord(outputs, { ...stored, hidden: [...kept] });
}

const build = v.object({
  /** Digest of everything that affected the result. */
  inputs: v.string(),
  /** Content digest of each output, by name. */
  outputs: v.record(v.string(), v.string()),
  /** The temporary paths that the outputs' files mention, by name. Each stays as a link to its output. */
  aliases: v.optional(v.record(v.string(), v.string()), {}),
  /** The paths from {@link Origin}'s `places` that the outputs mention. */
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
  /**
   * The hidden folders that the task's builds have made, relative to the record's folder. No others are ever deleted.
   */
  hidden: v.optional(v.array(v.string())),
});
type TaskRecord = v.InferOutput<typeof record>;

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
  const stored = await storedRecord(outputs);
  return stored?.task === task ? stored.makings : [];
}

async function storedRecord(outputs: Outputs): Promise<TaskRecord | undefined> {
  const text = await ifExists(readFile(taskFile(outputs, "json"), "utf8"));
  const read = v.safeParse(record, jsonOrNull(text ?? ""));
  return read.success ? read.output : undefined;
}

async function writeRecord(outputs: Outputs, content: TaskRecord): Promise<void> {
  await writeFileAtomically(taskFile(outputs, "json"), `${JSON.stringify(content, null, 2)}\n`);
}
