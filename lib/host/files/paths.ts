import { existsSync, lstatSync, mkdirSync, readdirSync, realpathSync, statSync, writeFileSync } from "node:fs";
import { mkdir, stat } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { systemCode } from "../../core/errors.ts";
import { attempt } from "./attempt.ts";

/** Awaits a file system call; returns null if the path doesn't exist. */
export async function ifExists<T>(call: Promise<T>): Promise<T | null> {
  return await call.catch((error: unknown) => {
    if (["ENOENT", "ENOTDIR"].includes(systemCode(error) ?? "")) return null;
    throw error;
  });
}

/** The folders that nomos-run fills in a user's project, and that nobody should commit. */
const GENERATED = [".nomos", ".nomos-run"];

/**
 * Makes git ignore a generated folder that was just created. An existing folder stays as it is, because the user may
 * have committed its files.
 */
function hideFromGit(folder: string): void {
  // If the disk is full, the next write reports it.
  if (GENERATED.includes(basename(folder))) attempt(() => writeFileSync(join(folder, ".gitignore"), "*\n"));
}

/**
 * Creates a folder and its missing parents. Node's own recursive `mkdir` never returns on a file system that can't
 * create folders, such as /proc (seen with Node 24.21), and users may name any folder.
 *
 * @throws the system's error for the first folder that can't be created
 */
export async function makeFolder(path: string): Promise<void> {
  const missing: string[] = [];
  let place = resolve(path);
  while (!(await isFolder(place))) {
    missing.unshift(place);
    if (place === dirname(place)) break;
    place = dirname(place);
  }
  for (const folder of missing) {
    await mkdir(folder).then(
      () => hideFromGit(folder),
      async (error: NodeJS.ErrnoException) => {
        const made = error.code === "EEXIST" && (folder !== missing.at(-1) || (await isFolder(folder)));
        if (!made) throw error;
      },
    );
  }
}

/** Like {@link makeFolder}, but synchronous. If a file has the folder's path, only a later use of the folder fails. */
export function makeFolderSync(path: string): void {
  const missing = [path, ...foldersAbove(path)].filter((folder) => !existsSync(folder));
  for (const folder of missing.reverse()) {
    attempt(() => mkdirSync(folder), ["EEXIST"]);
    hideFromGit(folder);
  }
}

/** The mode of a folder with results. Logs, findings and the files of nodes may hold secrets. */
export const OWNER_ONLY = 0o700;

/** Returns the file or broken link that keeps an absolute path from being a folder, if there is one. */
export function obstacleTo(folder: string): string | undefined {
  const nearest = [folder, ...foldersAbove(folder)].find((path) => attempt(() => lstatSync(path)));
  return nearest && !attempt(() => statSync(nearest))?.isDirectory() ? nearest : undefined;
}

async function isFolder(path: string): Promise<boolean> {
  return (await ifExists(stat(path)))?.isDirectory() ?? false;
}

/** Returns the folder that contains a path, and all folders above it, nearest first. */
export function foldersAbove(path: string): readonly string[] {
  const folder = dirname(path);
  return folder === path ? [] : [folder, ...foldersAbove(folder)];
}

/** Returns true if an absolute path is this folder or lies below it. */
export function isInside(path: string, folder: string): boolean {
  return path === folder || path.startsWith(`${folder}/`);
}

/** Resolves the symlinks in the existing parent folders of an absolute path. The last segment isn't resolved. */
export function physicalPath(path: string): string {
  const folder = dirname(path);
  return folder === path
    ? path
    : join(attempt(() => realpathSync.native(folder)) ?? physicalPath(folder), basename(path));
}

const ASCII = /^[\0-\x7f]*$/;

/**
 * Returns a path as the file system spells it; unchanged if it doesn't exist. macOS and its archives write "é" as two
 * characters, keyboards as one. Both look the same, but on Linux they are different names.
 */
export function spelledPath(path: string): string {
  if (ASCII.test(path) || existsSync(path)) return path;
  const folder = spelledPath(dirname(path));
  const name = basename(path);
  const names = attempt(() => readdirSync(folder)) ?? [];
  return join(folder, names.find((each) => each.normalize() === name.normalize()) ?? name);
}
