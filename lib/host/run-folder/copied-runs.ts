import { createHash } from "node:crypto";
import { existsSync, mkdtempSync, readdirSync, readSync, renameSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { archiveFormat, unpackFiles } from "../files/archive.ts";
import { attempt } from "../files/attempt.ts";
import { writeError } from "../files/disk-errors.ts";
import { makeFolderSync } from "../files/paths.ts";
import { withRegular } from "./regular-file.ts";

/** The files that a run creates first; a damaged run may lack one of them. */
export const MADE_FIRST = ["plan.lock.json", "events.ndjson"];

export function isRunFolder(folder: string): boolean {
  return MADE_FIRST.some((name) => existsSync(join(folder, name)));
}

/** The search for runs gives up after this many folders, because it may have been given a whole disk. */
const MAX_FOLDERS = 5_000;
const SKIPPED = ["node_modules", ".git"];

/** Returns a folder and all folders below it, breadth first. Doesn't follow symlinks or descend into run folders. */
function foldersIn(top: string): readonly string[] {
  const folders = [top];
  for (const folder of folders) {
    if (folders.length >= MAX_FOLDERS) break;
    if (isRunFolder(folder)) continue;
    for (const entry of attempt(() => readdirSync(folder, { withFileTypes: true })) ?? []) {
      if (entry.isDirectory() && !SKIPPED.includes(entry.name)) folders.push(join(folder, entry.name));
    }
  }
  return folders;
}

/** Finds the runs at or below a folder, such as an unpacked artefact of a CI job. */
export function runsBelow(folder: string): readonly string[] {
  const runs = foldersIn(folder).filter(isRunFolder);
  // Skip a folder named `latest` beside other runs: archivers that follow symlinks turn that link into a copy of a run.
  const isCopy = (run: string) =>
    basename(run) === "latest" && runs.some((other) => other.startsWith(join(run, "../runs/")));
  return runs.filter((run) => !isCopy(run)).sort();
}

/**
 * Unpacks an archive into a folder that is named after its content, unless that was done before. Returns the folder.
 * @param store the folder that keeps unpacked archives
 * @throws CodedError NR-HOST-ARCHIVE, NR-HOST-DISK-FULL, NR-HOST-WRITE
 */
export async function unpackedArchive(path: string, store: string): Promise<string> {
  const folder = join(store, digestOf(path).slice(0, 12));
  if (existsSync(folder)) return folder;
  const draft = newFolderIn(store);
  try {
    await unpackFiles(path, draft);
    // Also unpack nested archives, because CI services zip whatever a job uploads, even if it is an archive already.
    if (runsBelow(draft).length === 0) for (const inner of archivesBelow(draft)) await unpackFiles(inner, `${inner}.d`);
    // Tolerate an existing folder, because another command may have unpacked the same archive meanwhile.
    attempt(() => renameSync(draft, folder), ["ENOTEMPTY", "EEXIST"]);
    return folder;
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}

function newFolderIn(store: string): string {
  try {
    makeFolderSync(store);
    return mkdtempSync(join(store, "partial-"));
  } catch (thrown) {
    throw writeError(store, thrown);
  }
}

function archivesBelow(top: string): readonly string[] {
  return foldersIn(top)
    .flatMap((folder) => readdirSync(folder).map((name) => join(folder, name)))
    .filter((path) => /\.(zip|tar|tgz|tar\.gz)$/.test(path) && archiveFormat(path) !== null);
}

function digestOf(path: string): string {
  const hash = createHash("sha256");
  const chunk = Buffer.allocUnsafe(1 << 20);
  withRegular(path, (file) => {
    for (let n = readSync(file, chunk); n > 0; n = readSync(file, chunk)) hash.update(chunk.subarray(0, n));
  });
  return hash.digest("hex");
}
