import { constants } from "node:fs";
import { copyFile, lstat, readdir } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import { orWriteError } from "../files/disk-errors.ts";
import { ifExists, makeFolder } from "../files/paths.ts";

/**
 * Lists the regular files at or below these paths, in order and relative to `folder`. It follows no link, because the
 * folder may come from somebody else's archive.
 */
export async function stateFiles(folder: string, paths: readonly string[]): Promise<readonly string[]> {
  const found: string[] = [];
  const visit = async (path: string): Promise<void> => {
    const entry = await ifExists(lstat(path));
    if (entry?.isFile()) found.push(relative(folder, path));
    if (entry?.isDirectory()) for (const name of (await readdir(path)).sort()) await visit(join(path, name));
  };
  for (const path of paths) await visit(join(folder, path));
  return found;
}

/** Copies the files that {@link stateFiles} lists. @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE */
export async function copyState(from: string, to: string, paths: readonly string[]): Promise<void> {
  for (const file of await stateFiles(from, paths)) {
    const target = await placeFor(to, file);
    await orWriteError(copyFile(join(from, file), target, constants.COPYFILE_FICLONE), target);
  }
}

/** Creates the folders that a file needs, and returns its absolute path. */
export async function placeFor(folder: string, file: string): Promise<string> {
  const target = join(folder, file);
  await orWriteError(makeFolder(dirname(target)), target);
  return target;
}
