/** Records which files a run wrote, to distinguish them later from files that the user has added or changed. */
import { createHash } from "node:crypto";
import { lstatSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { writeFileAtomicallySync } from "../files/atomic-files.ts";
import { attempt } from "../files/attempt.ts";
import { checkedDigest, digestOfOpenFile } from "../files/file-digest.ts";
import { type Proof, replaceable } from "../files/own-files.ts";
import { documentIn, ifRegular } from "./regular-file.ts";

export const FILE_LIST = ".files.json";
export const EXPORT_LIST = ".exported.json";

/** Lists everything in a folder and below it, but not the folders themselves. It follows no links. */
export function filesIn(folder: string): readonly string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) =>
    entry.isDirectory() ? filesIn(join(folder, entry.name)).map((path) => join(entry.name, path)) : [entry.name],
  );
}

/** The files that a user may edit after the run. Only a recorded digest can prove that they are unchanged. */
const EDITABLE = /^(nodes|logs|snapshots)\/|^docker-compose\.yml$/;

/** Each file with its digest, or null if it has none. Earlier versions listed only the names. */
const FileList = v.union([v.array(v.string()), v.record(v.string(), v.nullable(v.string()))]);

/** Records the files of an ended run. Ignores failures, because readers then fall back to the usual file names. */
export async function recordFiles(folder: string): Promise<void> {
  const digests = new Map<string, string | null>();
  for (const path of attempt(() => filesIn(folder).toSorted()) ?? []) {
    const file = join(folder, path);
    const needsDigest = EDITABLE.test(path) && attempt(() => lstatSync(file).isFile());
    // Read asynchronously, so that hashing a large state doesn't delay other runs in this process.
    digests.set(path, needsDigest ? await checkedDigest(file).catch(() => null) : null);
  }
  if (digests.size === 0) return;
  attempt(() => writeFileSync(join(folder, FILE_LIST), JSON.stringify(Object.fromEntries(digests)), { flag: "wx" }));
}

/**
 * Returns the files with their digests. Returns null for a run that was killed, left running, or recorded by a version
 * without such lists.
 */
export function recordedFiles(folder: string): ReadonlyMap<string, string | null> | null {
  const list = documentIn(join(folder, FILE_LIST), FileList);
  return list && new Map(Array.isArray(list) ? list.map((path) => [path, null]) : Object.entries(list));
}

/** Returns true if this is still a regular file with the recorded digest. */
export function hasDigest(path: string, digest: string): boolean {
  return attempt(() => lstatSync(path).isFile()) === true && ifRegular(path, digestOfOpenFile) === digest;
}

function exportedDigests(folder: string): readonly string[] {
  return documentIn(join(folder, EXPORT_LIST), v.array(v.string())) ?? [];
}

export function writtenDigest(name: string, text: string): string {
  return createHash("sha256").update(`${name}\0${text}`).digest("hex");
}

/** Recognises an exported table by its digest, because a table that was edited in a spreadsheet keeps its header. */
export function wasExported(folder: string, name: string): Proof {
  return (text) => exportedDigests(folder).includes(writtenDigest(name, text));
}

/**
 * Writes tables into a run folder, by their file names. It writes none if one would replace a file of the user's.
 * @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE
 */
export function writeExports(folder: string, tables: ReadonlyMap<string, string>): void {
  for (const [name, text] of tables) {
    replaceable(join(folder, name), (old) => old === text || wasExported(folder, name)(old));
  }
  const digests = new Set([
    ...exportedDigests(folder),
    ...[...tables].map(([name, text]) => writtenDigest(name, text)),
  ]);
  writeFileAtomicallySync(join(folder, EXPORT_LIST), JSON.stringify([...digests]));
  for (const [name, text] of tables) writeFileAtomicallySync(join(folder, name), text);
}
