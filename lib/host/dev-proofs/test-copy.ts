/**
 * Creates, recognises and caches test copies. A test copy is a node's executable whose Groth16 keys were replaced, so
 * that it makes fast but forgeable proofs.
 */

import { createReadStream, openSync, statSync } from "node:fs";
import { readdir, readFile, realpath, rename, rm, stat, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { getOrMake } from "../../core/get-or-make.ts";
import { attempt } from "../files/attempt.ts";
import { orWriteError } from "../files/disk-errors.ts";
import { ifExists } from "../files/paths.ts";
import { isPrivateFolder } from "../files/private-folder.ts";
import { isCutOff, linuxProgram } from "../programs/elf.ts";
import { interpreterLine } from "../programs/interpreter.ts";
import { programDigest } from "../programs/running-program.ts";
import { NotCopyable } from "./embedded-keys.ts";
import { COPY_MARK, lightenKeys } from "./light-keys.ts";

export const COPY_NAME = "logos-blockchain-node-test-copy";
const FOLDER = "test-copies";
/** A test copy's file name contains this many digits of the original's checksum, and as many of its own. */
const DIGITS = 16;
/** Matches the file names of test copies in the cache, including new ones that haven't been verified yet. */
const CACHED = new RegExp(`^${COPY_NAME}-[\\da-f]{${DIGITS}}([\\da-f]{${DIGITS}}|\\.[\\da-f-]{36})$`);
const OWNER_ONLY = 0o700;
const CHUNK_BYTES = 2 ** 20;
/** The largest file that Node can read in one call. */
const MOST_BYTES = 2 ** 31 - 1;

const recognised = new Map<string, Promise<boolean>>();

/**
 * Returns true if a program is a test copy of a node, or a script that refers to one by an absolute path or by a path
 * relative to the script.
 */
export async function runsTestCopy(program: string): Promise<boolean> {
  if (interpreterLine(program) === undefined) return await isTestCopy(program);
  const code = (await readFile(program, "utf8")).replaceAll(/^\s*#.*/gm, "");
  const folder = dirname(await realpath(program));
  // A path after `$(dirname "$0")` or `$here` looks absolute, so also try each path relative to the script's folder.
  const paths = [...new Set(code.match(/\/[\w./+@-]+/g))].flatMap((path) => [path, join(folder, path)]);
  for (const path of paths) if (attempt(() => statSync(path))?.isFile() && (await isTestCopy(path))) return true;
  return false;
}

/** Returns true if a file is a test copy of a node. The result is cached until the file changes. */
async function isTestCopy(path: string): Promise<boolean> {
  const { dev, ino, size, ctimeMs } = await stat(path);
  return await getOrMake(recognised, `${dev}:${ino}:${size}:${ctimeMs}`, () => hasMark(path));
}

async function hasMark(path: string): Promise<boolean> {
  // Ignore read errors, because a program may be executable without being readable.
  if (!(await linuxProgram(path).catch(() => null))) return false;
  let tail: Buffer = Buffer.alloc(0);
  for await (const chunk of createReadStream(path, { highWaterMark: CHUNK_BYTES }) as AsyncIterable<Buffer>) {
    const seam = Buffer.concat([tail, chunk.subarray(0, COPY_MARK.length)]);
    if (chunk.includes(COPY_MARK) || seam.includes(COPY_MARK)) return true;
    tail = chunk.subarray(-COPY_MARK.length);
  }
  return false;
}

/**
 * Writes a test copy to a new file, which only its owner can read or run.
 * @throws NotCopyable, CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE
 */
export async function writeTestCopy(original: string, path: string): Promise<void> {
  await checkExecutable(original);
  const content = await readFile(original);
  if (isCutOff(content)) throw new NotCopyable("is cut off");
  if (content.includes(COPY_MARK)) throw new NotCopyable("is a test copy already");
  lightenKeys(content);
  await orWriteError(writeFile(path, content, { flag: "wx", mode: OWNER_ONLY }), path);
}

async function checkExecutable(path: string): Promise<void> {
  if (interpreterLine(path) !== undefined) throw new NotCopyable("is a script");
  if (!(await linuxProgram(path))) throw new NotCopyable("is no Linux executable");
  if ((await stat(path)).size > MOST_BYTES) throw new NotCopyable("is larger than 2 GiB");
}

/**
 * Returns the path of an executable's test copy in the cache, and makes the copy on first use.
 * @param check rejects if a new copy doesn't work. The cache keeps only copies that have passed
 * @throws NotCopyable, CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE
 */
export async function cachedTestCopy(
  original: string,
  cache: string | null,
  check: (copy: string) => Promise<void>,
): Promise<string> {
  await checkExecutable(original);
  const folder = cache && join(cache, FOLDER);
  if (!folder || !isPrivateFolder(folder)) {
    const which = folder ? `, unlike ${folder} or a folder above it` : "";
    throw new NotCopyable(`needs a cache folder that only you can write to${which} (XDG_CACHE_HOME chooses another)`);
  }
  const digest = await programDigest(original);
  const start = join(folder, `${COPY_NAME}-${digest.slice(0, DIGITS)}`);
  // A cached copy's name ends with its own checksum, which detects damage. A damaged copy would look like a buggy node.
  const nameFor = async (copy: string) => start + (await programDigest(copy)).slice(0, DIGITS);
  const isWhole = async (copy: string) =>
    ((await stat(copy)).mode & 0o777) === OWNER_ONLY && (await nameFor(copy)) === copy;
  for (const copy of await cachedTestCopies(cache))
    if (copy.startsWith(start) && (await ifExists(isWhole(copy)))) return held(copy);
  const unchecked = `${start}.${crypto.randomUUID()}`;
  try {
    await writeTestCopy(original, unchecked);
    if ((await programDigest(original)) !== digest) throw new NotCopyable("changed while it was copied");
    const path = await nameFor(unchecked);
    await check(unchecked);
    await orWriteError(rename(unchecked, path), path);
    return held(path);
  } finally {
    await rm(unchecked, { force: true });
  }
}

const descriptors = new Map<string, number>();

/** Keeps a test copy open until this process ends, so that `prune` keeps it even while none of a run's nodes is up. */
function held(copy: string): string {
  getOrMake(descriptors, copy, () => openSync(copy, "r"));
  return copy;
}

/** Returns the paths of the test copies in the cache. */
export async function cachedTestCopies(cache: string | null): Promise<string[]> {
  if (cache === null) return [];
  const names = (await ifExists(readdir(join(cache, FOLDER)))) ?? [];
  return names.filter((name) => CACHED.test(name)).map((name) => join(cache, FOLDER, name));
}
