import { renameSync, rmSync, writeFileSync } from "node:fs";
import { lstat, rename, rm, symlink, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { attempt } from "./attempt.ts";
import { orWriteError, writeError } from "./disk-errors.ts";
import { ifExists } from "./paths.ts";

/** The temporary file is in the same folder, because a rename can't cross file systems. */
function temporaryFor(path: string): string {
  return join(dirname(path), `.${basename(path)}.${process.pid}.${crypto.randomUUID().slice(0, 8)}`);
}

async function moveIntoPlace(
  path: string,
  make: (temporary: string) => Promise<void>,
  scratch = dirname(path),
): Promise<void> {
  const temporary = temporaryFor(join(scratch, basename(path)));
  try {
    await make(temporary);
    await rename(temporary, path);
  } catch (error) {
    await rm(temporary, { force: true });
    throw writeError(path, error);
  }
}

/**
 * Writes a file completely or not at all. Readers see either the old content or the new.
 * @param mode permissions, 0o644 by default
 * @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE
 */
export async function writeFileAtomically(path: string, content: string | Uint8Array, mode = 0o644): Promise<void> {
  await moveIntoPlace(path, (temporary) => writeFile(temporary, content, { mode }));
}

/** Like {@link writeFileAtomically}, for callers that can't wait. @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE */
export function writeFileAtomicallySync(path: string, content: string): void {
  const temporary = temporaryFor(path);
  try {
    writeFileSync(temporary, content);
    renameSync(temporary, path);
  } catch (error) {
    attempt(() => rmSync(temporary));
    throw writeError(path, error);
  }
}

/**
 * Makes `path` a symbolic link to `target`. Replaces an existing link, but never a file or folder.
 * @param scratch the folder for the temporary link, on the same file system
 * @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE
 */
export async function linkAtomically(target: string, path: string, scratch?: string): Promise<void> {
  const existing = await orWriteError(ifExists(lstat(path)), path);
  if (existing && !existing.isSymbolicLink()) throw writeError(path, new Error("it exists and is not a symbolic link"));
  await moveIntoPlace(path, (temporary) => symlink(target, temporary), scratch);
}
