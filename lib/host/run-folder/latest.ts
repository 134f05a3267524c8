/** The link `latest`, which points at the newest run of a folder. */
import { existsSync, lstatSync, readlinkSync, rmSync } from "node:fs";
import { join } from "node:path";
import { linkAtomically } from "../files/atomic-files.ts";
import { attempt } from "../files/attempt.ts";
import { foreignError, isOwnFile, isSummaryPage } from "../files/own-files.ts";

const TARGET = /^runs\/[^/]+$/;

/** The page of the newest search. A search keeps only some of its runs, so the link `latest` can't represent it. */
export const SEARCH_PAGE = "search.html";

/** Returns the path of a search's page, unless a run has begun since it was written. */
export function latestSearchPage(root: string): string | null {
  const page = join(root, SEARCH_PAGE);
  const timeOf = (path: string) => attempt(() => lstatSync(path).mtimeMs) ?? 0;
  return timeOf(page) >= timeOf(join(root, "latest")) && isOwnFile(page, isSummaryPage) ? page : null;
}

/** Returns where the link points; null if there is no link. */
function targetIn(root: string): string | null {
  return attempt(() => readlinkSync(join(root, "latest")));
}

/** @throws CodedError NR-HOST-WRITE if the user has a link of that name */
export function checkLatest(root: string): void {
  const target = targetIn(root);
  if (target !== null && !TARGET.test(target)) throw foreignError(join(root, "latest"));
}

/** @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE */
export async function pointLatest(root: string, run: string): Promise<void> {
  checkLatest(root);
  await linkAtomically(join("runs", run), join(root, "latest"));
}

/** Removes the link if its run is one of these, or doesn't exist. */
export function dropLatest(root: string, deleted: readonly string[]): void {
  const target = targetIn(root);
  if (target === null || !TARGET.test(target)) return;
  const run = join(root, target);
  if (deleted.includes(run) || !existsSync(run)) attempt(() => rmSync(join(root, "latest")));
}
