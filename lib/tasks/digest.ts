import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { lstat, readdir, readlink, stat } from "node:fs/promises";
import { join } from "node:path";
import { CodedError, errorText, systemCode } from "../core/errors.ts";
import { ifExists } from "../host/files/paths.ts";

/** The owner's execute bit, which is the only permission that affects a digest. */
const OWNER_EXECUTE = 0o100;

/**
 * Returns `sha256:<hex>` of a file, or of a folder with its names, contents, execute permissions and link targets.
 * Returns null if nothing exists at the path. Follows a link at the path itself.
 * @param isInput true to leave out generated folders, and to read the files that links lead to
 */
export async function contentDigest(path: string, signal: AbortSignal, isInput = false): Promise<string | null> {
  const root = await ifExists(stat(path));
  if (root === null) return null;
  const hash = createHash("sha256");
  const add = async (at: string, name: string, entry: typeof root) => {
    signal.throwIfAborted();
    if (entry.isDirectory()) {
      hash.update(`folder\0${name}\0`);
      for (const inner of (await readdir(at)).filter((each) => !isInput || !DERIVED.has(each)).sort()) {
        const below = join(at, inner);
        await add(below, `${name}/${inner}`, await lstat(below));
      }
    } else if (entry.isSymbolicLink()) {
      hash.update(`link\0${name}\0${await readlink(at)}\0`);
      const target = isInput ? await stat(at).catch(() => null) : null;
      if (target?.isFile()) await add(at, name, target);
    } else {
      const runs = (entry.mode & OWNER_EXECUTE) > 0;
      hash.update(`file\0${name}\0${runs ? "x" : "-"}\0${entry.size}\0`);
      if (!entry.isFile()) return;
      for await (const chunk of createReadStream(at, { signal })) hash.update(chunk as Buffer);
    }
  };
  await add(path, "", root);
  return `sha256:${hash.digest("hex")}`;
}

/** Generated folders, which are left out of input digests because the task itself may change them. */
const DERIVED: ReadonlySet<string> = new Set([".git", "node_modules", "target"]);

/**
 * Returns the {@link contentDigest} of something that must exist, without folders in it named `.git`, `target` or
 * `node_modules`.
 *
 * @throws CodedError NR-TASK-INPUT
 */
export async function inputDigest(path: string, signal: AbortSignal): Promise<string> {
  const digest = await contentDigest(path, signal, true).catch((error: unknown) => {
    if (signal.aborted || systemCode(error) === undefined) throw error;
    throw new CodedError("NR-TASK-INPUT", `${path} can't be read: ${errorText(error)}`, { cause: error });
  });
  if (digest !== null) return digest;
  throw new CodedError("NR-TASK-INPUT", `${path} doesn't exist`, {
    hint: "The task needs this file or folder as an input. Check the path.",
  });
}
