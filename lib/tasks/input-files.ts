/** Reads the files and folders that a task depends on. */

import { createHash } from "node:crypto";
import { existsSync, lstatSync, readdirSync, readlinkSync, realpathSync, type Stats, statSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { CodedError, errorText, systemCode } from "../core/errors.ts";
import { getOrMake } from "../core/get-or-make.ts";
import { attempt } from "../host/files/attempt.ts";
import { isInside, physicalPath } from "../host/files/paths.ts";
import { TreeReader } from "./digest.ts";
import { isBookkeeping, isCurrentVersion, isVersionOf } from "./outputs.ts";
import type { PreparedTask } from "./prepare.ts";

/** Generated folders, each with the marker files that identify it. Without a marker, the folder counts as a source. */
const GENERATED = new Map([
  [".git", ["HEAD"]],
  ["node_modules", ["../package.json"]],
  ["target", ["CACHEDIR.TAG", "../Cargo.toml", "../pom.xml"]],
  [".nomos-run", ["."]],
]);
const LEADS_NOWHERE = ["ENOENT", "ENOTDIR", "ELOOP"];
const PERMISSIONS = 0o777;

export interface InputFiles {
  /** The digest of the input files' paths, contents, permissions and link targets. */
  readonly digest: string;
  /** A stamp for each path that changes with every write, even if the write is undone later. */
  readonly stamps: ReadonlyMap<string, string>;
  /**
   * The generated folders that aren't counted as inputs, each with a stamp that changes when the folder is recreated.
   */
  readonly leftOut: ReadonlyMap<string, string>;
  /** The hidden folders that the outputs of other tasks link to. Each build has a different folder. */
  readonly versions: ReadonlySet<string>;
}

/**
 * Reads a task's input files through all links, without the task's own outputs.
 * @throws CodedError NR-TASK-INPUT
 */
export async function readInputFiles(
  paths: readonly string[],
  { given: { folder }, outputs }: PreparedTask,
  signal: AbortSignal,
): Promise<InputFiles> {
  const walk = new InputWalk(Object.values(outputs), signal);
  for (const path of paths) {
    await walk.addListed(path, relative(folder, path)).catch((error: unknown) => {
      if (signal.aborted || error instanceof CodedError || systemCode(error) === undefined) throw error;
      throw new CodedError("NR-TASK-INPUT", `${path} can't be read: ${errorText(error)}`, { cause: error });
    });
  }
  return { digest: walk.hash.digest("hex"), stamps: walk.stamps, leftOut: walk.leftOut, versions: walk.versions };
}

/** Returns a path that was written to between two readings, if there is one. */
export function touchedBetween(before: InputFiles, after: InputFiles): string | undefined {
  // Ignore the change to a parent folder when a build creates a generated folder such as `target` in it.
  const created = [...after.leftOut].filter(([path, birth]) => before.leftOut.get(path) !== birth);
  const excused = new Set(created.map(([path]) => dirname(path)));
  return [...before.stamps.keys(), ...after.stamps.keys()].findLast(
    (path) => before.stamps.get(path) !== after.stamps.get(path) && !excused.has(path),
  );
}

class InputWalk {
  readonly hash = createHash("sha256");
  readonly stamps = new Map<string, string>();
  readonly leftOut = new Map<string, string>();
  readonly versions = new Set<string>();
  readonly #reader: TreeReader;
  readonly #outputs: readonly string[];
  /** The first name under which each folder was visited. Links may lead to a folder twice, or form a cycle. */
  readonly #visited = new Map<string, string>();
  readonly #parents = new Map<string, string | null>();

  constructor(outputs: readonly string[], signal: AbortSignal) {
    this.#reader = new TreeReader(signal);
    this.#outputs = outputs.map(physicalPath).flatMap((path) => {
      const target = attempt(() => readlinkSync(path)) ?? "";
      return isVersionOf(path, target) ? [path, join(dirname(path), target)] : [path];
    });
  }

  async addListed(path: string, name: string): Promise<void> {
    const parent = this.#listedParent(dirname(path));
    // Skip the tasks' own records and locks, which an input pattern may match.
    if (isBookkeeping(path, name)) return;
    if (parent !== null && attempt(() => statSync(path), LEADS_NOWHERE))
      return await this.#add(join(parent, basename(path)), name, false);
    throw new CodedError("NR-TASK-INPUT", `${path} doesn't exist`, {
      hint: "The task needs this file or folder as an input. Check the path.",
    });
  }

  /** Resolves a parent folder of a listed input, and records the stamps of the symlinks in its path. */
  #listedParent(path: string): string | null {
    return getOrMake(this.#parents, path, () => {
      const real = realPath(path);
      if (real === null || real === path) return real;
      this.#listedParent(dirname(path));
      const entry = lstatSync(path);
      if (!entry.isSymbolicLink()) return real;
      this.stamps.set(path, stampOf(entry));
      if (isVersionOf(path, basename(real))) this.versions.add(real);
      return real;
    });
  }

  /**
   * Adds a file or folder to the inputs.
   * @param isMade true within the output of another task, where generated folders count too
   */
  async #add(path: string, name: string, isMade: boolean): Promise<void> {
    if (this.#isOwnOutput(path)) return;
    await this.#reader.step();
    const entry = lstatSync(path);
    this.stamps.set(path, stampOf(entry));
    if (entry.isSymbolicLink()) return await this.#addLink(path, name, isMade);
    if (entry.isDirectory()) return await this.#addFolder(path, name, entry, isMade);
    this.hash.update(`file\0${name}\0${entry.mode & PERMISSIONS}\0${entry.size}\0`);
    if (entry.isFile()) await this.#reader.read(path, (chunk) => this.hash.update(chunk));
  }

  async #addLink(path: string, name: string, isMade: boolean): Promise<void> {
    const target = readlinkSync(path);
    // Don't hash the link target of another task's output: it changes with each build, even if the content doesn't.
    const isOutput = isVersionOf(path, target);
    if (!isOutput) this.hash.update(`link\0${name}\0${target}\0`);
    const real = realPath(path);
    if (real === null) return;
    if (isOutput) this.versions.add(real);
    await this.#add(real, name, isMade || isOutput);
  }

  async #addFolder(path: string, name: string, { mode }: Stats, isMade: boolean): Promise<void> {
    const first = this.#visited.get(path);
    this.hash.update(`folder\0${name}\0${mode & PERMISSIONS}\0${first ?? name}\0`);
    if (first !== undefined) return;
    this.#visited.set(path, name);
    for (const inner of readdirSync(path).sort()) {
      const below = join(path, inner);
      if (isBookkeeping(below, inner) || isCurrentVersion(below) || this.#isOwnOutput(below)) continue;
      // If an input is itself inside `node_modules`, its own `node_modules` counts as part of it.
      const counts = isMade || (inner === "node_modules" && name.split("/").includes(inner));
      if (!counts && GENERATED.get(inner)?.some((proof) => existsSync(join(below, proof))) && existsSync(`${below}/`)) {
        const { ino, birthtimeMs } = lstatSync(below);
        this.leftOut.set(below, `${ino} ${birthtimeMs}`);
      } else await this.#add(below, `${name}/${inner}`, isMade);
    }
  }

  #isOwnOutput(path: string): boolean {
    return this.#outputs.some((output) => isInside(path, output));
  }
}

function realPath(path: string): string | null {
  return attempt(() => realpathSync.native(path), LEADS_NOWHERE);
}

/** Returns a stamp that changes with every write. It uses ctime, because programs can set mtime back. */
function stampOf({ ino, ctimeMs }: Stats): string {
  return `${ino} ${ctimeMs}`;
}
