import { chmod, mkdir, writeFile } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { writeError } from "../../host/files/disk-errors.ts";
import type { RenderedFile } from "../../model/node/node-program.ts";

/** A node's folder holds its configuration and, for a local process, its state. */
export function nodeFolder(folder: string, name: string): string {
  return join(folder, "nodes", name);
}

export function logFolder(folder: string): string {
  return join(folder, "logs");
}

/** A node has one log for all its starts. */
export function nodeLog(folder: string, name: string): string {
  return join(logFolder(folder), `${name}.log`);
}

/**
 * Writes a node's files into its folder.
 * @param ofAll mode of each file, regardless of the umask and of its own mode
 * @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE
 */
export async function writeNodeFiles(home: string, files: readonly RenderedFile[], ofAll?: number): Promise<void> {
  await makeFolder(home);
  await Promise.all(
    files.map(async ({ path, content, mode: own }) => {
      const mode = ofAll ?? own;
      const target = insideFolder(home, path);
      await makeFolder(dirname(target));
      try {
        await writeFile(target, content, { mode });
        if (mode !== undefined) await chmod(target, mode);
      } catch (error) {
        throw writeError(target, error);
      }
    }),
  );
}

/** Resolves a path that a node kind provided, and rejects it if it is outside the node's folder. */
export function insideFolder(home: string, path: string): string {
  const target = join(home, path);
  const inside = relative(home, target);
  if (inside !== "" && !inside.startsWith("..")) return target;
  throw new CodedError("NR-RUN-OWN-CODE", `a node kind returned a path outside the node's folder: ${path}`, {
    hint: "Let it return paths that are relative to that folder.",
  });
}

/** @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE */
export async function makeFolder(path: string): Promise<void> {
  await mkdir(path, { recursive: true }).catch((error: unknown) => {
    throw writeError(path, error);
  });
}
