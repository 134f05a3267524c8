/** Brings the findings and the evidence of a search from its Job to this machine. */

import { readFileSync, renameSync } from "node:fs";
import { dirname, join } from "node:path";
import type { PodFiles } from "../../../deployers/kubernetes/pods/pod-files.ts";
import { insideFolder } from "../../../deployers/managed/node-files.ts";
import { writeFileAtomically } from "../../../host/files/atomic-files.ts";
import { attempt } from "../../../host/files/attempt.ts";
import { makePrivateFolder } from "../../../host/files/disk-errors.ts";
import { isTaken } from "../../../host/files/own-files.ts";
import { documentIn } from "../../../host/run-folder/regular-file.ts";
import { DIFFERENCES_FOLDER } from "../../../search/compare/pages.ts";
import { LEADS_FOLDER } from "../../../search/explore/leads.ts";
import { ERROR_FILE, LAYOUT_FILE, type Layout, LayoutSchema } from "./job-folder.ts";

/** This subfolder of the client's run folder has the last fetched copy of each of the Job's findings. */
export const SEEN = "findings";
/** Added to the name of a fetched finding if the user has edited the local file with that name. */
const BESIDE = ".from-cluster";

const SUBFOLDER = new RegExp(`^(${LEADS_FOLDER}|${DIFFERENCES_FOLDER})/`);

interface Harvest {
  readonly files: Pick<PodFiles, "list" | "copy" | "copyRun">;
  readonly layout: Layout;
  /** The client's run folder, and the places of the findings and the runs on this machine. */
  readonly folder: string;
  readonly saved: string;
  readonly out: string;
  warn(text: string): void;
}

/** Fetches the layout of a search that another machine has started. Drops any other fields of the layout file. */
export async function fetchLayout(files: Pick<PodFiles, "copy">, folder: string, signal: AbortSignal): Promise<void> {
  const incoming = join(folder, "incoming");
  await files.copy(LAYOUT_FILE, incoming, signal);
  // Keep only the layout's fields. A client's record also names a local folder, which the cluster must not choose.
  await write(join(folder, LAYOUT_FILE), JSON.stringify(documentIn(incoming, LayoutSchema)));
}

/** Copies the findings that have changed in the Job. Never replaces a local file that the user has edited. */
export async function fetchFindings(
  { files, layout, folder, saved, warn }: Harvest,
  signal: AbortSignal,
): Promise<void> {
  const from = join(layout.folder, layout.saved);
  const incoming = join(folder, "incoming");
  // Copy only the files at the top level and in our subfolders. Skip hidden files, which are still being written.
  const names = (await files.list(from, signal)).filter((name) => /^[^./][^/]*$/.test(name.replace(SUBFOLDER, "")));
  for (const name of names) {
    await files.copy(join(from, name), incoming, signal);
    const [seenPath, path] = [join(folder, SEEN, name), join(saved, name)];
    const [seen, own, content] = [contentOf(seenPath), contentOf(path), readFileSync(incoming)];
    if (seen?.equals(content)) continue;
    const isUnchanged = !isTaken(path) || (own !== null && (own.equals(content) || seen?.equals(own)));
    if (!isUnchanged) warn(`${path} has changed here, so the search's version is ${name}${BESIDE}`);
    await write(isUnchanged ? path : path + BESIDE, content);
    await write(seenPath, content);
  }
}

/** Copies the runs that the search has kept, and the scenario of its first error. Returns the names of the runs. */
export async function fetchEvidence({ files, layout, folder, out }: Harvest, signal: AbortSignal): Promise<string[]> {
  const from = join(layout.folder, layout.out);
  const paths = await files.list(from, signal);
  const runs = paths.flatMap((path) => /^runs\/(\w[^/]*)\/run\.json$/.exec(path)?.[1] ?? []);
  for (const run of runs.filter((name) => !isTaken(join(out, "runs", name)))) {
    // Copy to a staging folder and then rename, so that an interrupted copy leaves no partial run.
    const staged = insideFolder(join(folder, "evidence"), run);
    await files.copyRun(join(from, "runs", run), staged, signal);
    renameSync(staged, join(out, "runs", run));
  }
  for (const name of paths.filter((path) => ERROR_FILE.test(path) && !isTaken(join(out, path))))
    await files.copy(join(from, name), join(out, name), signal);
  return runs;
}

function contentOf(path: string): Buffer | null {
  return attempt(() => readFileSync(path));
}

/** @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE */
export async function write(path: string, content: Uint8Array | string): Promise<void> {
  makePrivateFolder(dirname(path), "file");
  await writeFileAtomically(path, content);
}
