import { fstatSync, readFileSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import * as v from "valibot";
import { CodedError, errorText, systemCode } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { archiveOf, checkManifest, damaged, MANIFEST, type StoredSnapshot } from "../../model/snapshot.ts";
import { digestOfOpenFile } from "../files/file-digest.ts";
import { wallNow } from "../machine/system-clock.ts";
import { documentIn, ifRegular, withRegular } from "../run-folder/regular-file.ts";

/**
 * Reads a snapshot, and checks the digests of its files.
 * @param given the snapshot's folder or its `snapshot.json`, relative to the working directory
 * @throws CodedError NR-SNAPSHOT-MISSING, NR-SNAPSHOT-DAMAGED, NR-SNAPSHOT-FIT
 */
export function readSnapshot(given: string): StoredSnapshot {
  const path = folderOf(given);
  const read = <T>(name: string, use: (file: number) => T): T => {
    try {
      return withRegular(join(path, name), use);
    } catch (thrown) {
      throw damaged(
        given,
        `${name} ${systemCode(thrown) === "ENOENT" ? "is missing" : `can't be read: ${errorText(thrown)}`}`,
      );
    }
  };
  const manifest = checkManifest(
    given,
    read(MANIFEST, (file): unknown => JSON.parse(readFileSync(file, "utf8"))),
  );
  for (const { node, sha256 } of manifest.states) {
    const name = archiveOf(node);
    if (read(name, archiveDigest) !== sha256) throw damaged(given, `${name} was changed or cut off after it was saved`);
  }
  return { path, manifest };
}

const digests = new Map<string, string>();
/**
 * The coarsest resolution of file timestamps. Some file systems give all changes within this time the same timestamp.
 */
const TIMESTAMP_MS = 2_000;

/** A search makes hundreds of plans from one snapshot, so an unchanged archive is read only once. */
function archiveDigest(file: number): string {
  const { dev, ino, size, ctimeMs } = fstatSync(file);
  if (wallNow() - ctimeMs < TIMESTAMP_MS) return digestOfOpenFile(file);
  return getOrMake(digests, `${dev} ${ino} ${size} ${ctimeMs}`, () => digestOfOpenFile(file));
}

/** Lists the files in a folder that were saved as a snapshot: its manifest, and the archives that still match it. */
export function snapshotFilesIn(folder: string): readonly string[] {
  const manifest = documentIn(join(folder, MANIFEST), AnyManifest);
  if (manifest === null) return [];
  const intact = manifest.states.filter(
    ({ node, sha256 }) => ifRegular(join(folder, archiveOf(node)), digestOfOpenFile) === sha256,
  );
  return [...intact.map(({ node }) => archiveOf(node)), MANIFEST];
}

/** The fields that a snapshot's manifest has in every version of the format. */
const AnyManifest = v.object({
  nodeKind: v.string(),
  chain: v.object({ genesis: v.string() }),
  states: v.array(v.object({ node: v.string(), sha256: v.string() })),
});

/** Resolves links, because the next run points `latest` at its own folder. */
function folderOf(given: string): string {
  const folder = basename(given) === MANIFEST ? dirname(given) : given;
  let why = `it has no ${MANIFEST}`;
  try {
    if (given === "") why = "the path is empty";
    else if (!statSync(folder).isDirectory()) why = "it is not a folder";
    else if (statSync(join(folder, MANIFEST), { throwIfNoEntry: false })) return realpathSync(folder);
  } catch (thrown) {
    why = systemCode(thrown) === "ENOENT" ? "it doesn't exist" : errorText(thrown);
  }
  throw new CodedError("NR-SNAPSHOT-MISSING", `there is no snapshot at ${given}: ${why}`, {
    hint: "Name the folder that snapshots.save wrote, such as .nomos-run/runs/RUN/snapshots/NAME. A relative path starts at the working directory.",
  });
}
