/** Finds the lines of a build's sources that differ from those of an older build. */

import { existsSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { attempt } from "../files/attempt.ts";
import { foldersAbove } from "../files/paths.ts";
import { systemClock } from "../machine/system-clock.ts";
import { askTool } from "../programs/ask-tool.ts";
import { type Lcov, sourceRoot } from "./lcov.ts";
import type { ToolPlace } from "./llvm-tools.ts";

/** The sources of the older build: a folder, or a commit or tag in the repository of the newer one. */
export type OldSources = { readonly checkout: string } | { readonly revision: string };

/** A range of consecutive lines that are new or changed. */
export interface ChangedPart {
  /** The file's path, relative to the common root of all sources. */
  readonly file: string;
  /** The line number and execution count of each line that has code. */
  readonly counts: [line: number, count: number][];
}

const GIT_MS = 60_000;
const HUNK = /^@@ -\S+ \+(\d+)(?:,(\d+))? @@/gm;
/** These flags keep the user's git configuration from changing the output. */
const DIFF = ["diff", "--unified=0", "--inter-hunk-context=0", "--no-color", "--no-ext-diff", "--no-textconv"];

/** Returns how often each changed line ran; null if git or the sources of either build are missing. */
export async function changedLines(lcov: Lcov, old: OldSources, place: ToolPlace): Promise<ChangedPart[] | null> {
  const root = sourceRoot(lcov);
  const files = [...lcov.files.keys()].filter((file) => existsSync(file));
  if (files.length === 0) return null;
  const git: Git = async (args, codes = [0]) => {
    const answer = await askTool("git", args, { ...place, folder: root, clock: systemClock, timeoutMs: GIT_MS });
    return answer && answer.code !== null && codes.includes(answer.code) ? answer.stdout : null;
  };
  const changes = "checkout" in old ? againstFolder(files, old.checkout) : await againstRevision(files, root, old, git);
  if (!changes) return null;
  const parts: ChangedPart[] = [];
  for (const { file, compared } of changes) {
    // When git compares files outside a repository, it exits with 1 if they differ.
    const diff = await git([...DIFF, ...compared], [0, 1]);
    if (diff === null) return null;
    for (const [, from, length = 1] of diff.matchAll(HUNK)) {
      const isChanged = (line: number) => line >= Number(from) && line < Number(from) + Number(length);
      const counts = [...(lcov.files.get(file) ?? [])].filter(([line]) => isChanged(line));
      if (counts.length > 0) parts.push({ file: relative(root, file), counts });
    }
  }
  return parts;
}

/** Runs git and returns its output; null if the exit code isn't one of `codes`. */
type Git = (args: readonly string[], codes?: readonly number[]) => Promise<string | null>;

/** A file that differs, and the arguments with which git compares it. */
interface Change {
  readonly file: string;
  readonly compared: readonly string[];
}

const against = (old: string, file: string): Change => ({ file, compared: ["--no-index", "--", old, file] });

function againstFolder(files: readonly string[], checkout: string): readonly Change[] | null {
  const twinOf = (top: string, file: string) => join(checkout, relative(top, file));
  const twinsBelow = (top: string) => files.filter((file) => existsSync(twinOf(top, file))).length;
  // Find the root of the new checkout: the folder from which most files have the same path as in the old checkout.
  const tops = foldersAbove(files[0] ?? "").map((path) => ({ path, twins: twinsBelow(path) }));
  const [top] = tops.sort((a, b) => b.twins - a.twins);
  if (!top?.twins) return null;
  return files.flatMap((file) => {
    const twin = twinOf(top.path, file);
    if (!existsSync(twin)) return against("/dev/null", file);
    return attempt(() => readFileSync(twin).equals(readFileSync(file))) ? [] : against(twin, file);
  });
}

async function againstRevision(
  files: readonly string[],
  root: string,
  { revision }: { readonly revision: string },
  git: Git,
): Promise<readonly Change[] | null> {
  // The revision comes from the node's output, so make sure that git can't take it for an option.
  if (!/^\w[\w.-]*$/.test(revision)) return null;
  const listed = async (...args: string[]) => (await git(args))?.split("\0").map((path) => join(root, path));
  const changed = await listed("diff", "--name-only", "--no-renames", "--relative", "-z", revision, "--");
  const untracked = await listed("ls-files", "--others", "--exclude-standard", "-z");
  if (!changed || !untracked) return null;
  return files.flatMap((file) => {
    if (untracked.includes(file)) return against("/dev/null", file);
    return changed.includes(file) ? { file, compared: [revision, "--", `:(literal)${relative(root, file)}`] } : [];
  });
}
