import { readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { CodedError, errorText, systemCode } from "../../core/errors.ts";
import { packTar, unpackTar } from "../../host/files/archive.ts";
import { writeFileAtomically } from "../../host/files/atomic-files.ts";
import { orWriteError } from "../../host/files/disk-errors.ts";
import { checkedDigest } from "../../host/files/file-digest.ts";
import { makeFolder } from "../../host/files/paths.ts";
import { temporaryFolder } from "../../host/files/temporary-folder.ts";
import { snapshotFilesIn } from "../../host/snapshots/read-snapshot.ts";
import { copyState, stateFiles } from "../../host/snapshots/state-files.ts";
import type { NodeProgram } from "../../model/node/node-program.ts";
import { archiveOf, damaged, MANIFEST, type Manifest, type StoredSnapshot } from "../../model/snapshot.ts";

/** Matches the temporary folder of another snapshot save, which may still be in progress. */
const WORK_FOLDER = /^\.saving-\w{6}$/;

/** The state of one node that is to be saved. */
export interface StateSource extends Omit<Manifest["states"][number], "sha256"> {
  /** Copies the state into an empty folder. */
  copyTo(folder: string): Promise<void>;
}

/** Writes a snapshot into a folder. It replaces an older snapshot there, but only once all states have been packed. */
export async function writeSnapshot(
  path: string,
  about: Omit<Manifest, "states">,
  sources: readonly StateSource[],
): Promise<StoredSnapshot> {
  await olderFiles(path);
  await orWriteError(makeFolder(path), path);
  using work = temporaryFolder(".saving-", path);
  const states: Manifest["states"] = [];
  for (const { copyTo, ...state } of sources) {
    using copy = temporaryFolder("state-", work.path);
    await copyTo(copy.path);
    const files = await stateFiles(copy.path, ["."]);
    if (files.length === 0) continue;
    const archive = join(work.path, archiveOf(state.node));
    await packTar(archive, copy.path, files, "run");
    states.push({ ...state, sha256: await checkedDigest(archive) });
  }
  if (states.length === 0) {
    throw new CodedError("NR-STEP-USE", "there is nothing to save, because none of the nodes has any state", {
      hint: "Start a node, and wait for a block first.",
    });
  }
  // List the old snapshot's files again, because the folder may have changed while the states were being packed.
  for (const name of await olderFiles(path)) await orWriteError(rm(join(path, name), { force: true }), path);
  for (const name of states.map(({ node }) => archiveOf(node))) {
    await orWriteError(rename(join(work.path, name), join(path, name)), path);
  }
  const manifest = { ...about, states };
  await writeFileAtomically(join(path, MANIFEST), `${JSON.stringify(manifest, null, 2)}\n`);
  return { path, manifest };
}

/** Lists the files of an older snapshot. @throws CodedError NR-STEP-USE if the path holds anything else */
async function olderFiles(path: string): Promise<readonly string[]> {
  const refusal = (why: string) =>
    new CodedError("NR-STEP-USE", `a snapshot can't be saved at ${path}: ${why}`, {
      hint: "Name a new or empty folder, or that of an older snapshot.",
    });
  const names = await readdir(path).catch((thrown: unknown) => {
    if (systemCode(thrown) === "ENOENT") return [] as string[];
    throw refusal(systemCode(thrown) === "ENOTDIR" ? "it is not a folder" : errorText(thrown));
  });
  const own = snapshotFilesIn(path);
  const other = names.find((name) => !own.includes(name) && !WORK_FOLDER.test(name));
  if (other !== undefined) throw refusal(`the folder has other files, such as ${other}`);
  return names.filter((name) => own.includes(name));
}

/**
 * Unpacks the state that was saved from the node `of`, and adapts it for `node`.
 * @param parent the folder in which the result is made
 * @throws CodedError NR-SNAPSHOT-DAMAGED
 */
export async function unpackState(
  { path }: StoredSnapshot,
  { of, node }: { readonly of: string; readonly node: string },
  { snapshots }: NodeProgram,
  parent: string,
): Promise<string> {
  const folder = join(parent, node);
  const name = archiveOf(of);
  using unpacked = temporaryFolder("unpacked-", parent);
  try {
    await unpackTar(join(path, name), unpacked.path, { writer: "run" });
    // Only regular files are passed on, so that no later step follows a link of the archive.
    await copyState(unpacked.path, folder, ["."]);
    await snapshots?.handOver?.(folder, node);
  } catch (thrown) {
    if (!(thrown instanceof CodedError) || !["NR-HOST-ARCHIVE", "NR-NODE-STORE"].includes(thrown.code)) throw thrown;
    throw damaged(path, thrown.message);
  }
  return folder;
}
