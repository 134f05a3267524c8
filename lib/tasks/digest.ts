import { createHash } from "node:crypto";
import { closeSync, lstatSync, openSync, readdirSync, readlinkSync, readSync, type Stats } from "node:fs";
import { stat } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { attempt } from "../host/files/attempt.ts";
import { ifExists } from "../host/files/paths.ts";

/** The owner's execute bit, which is the only permission that affects an output's digest. */
const OWNER_EXECUTE = 0o100;
const CHUNK_BYTES = 2 ** 18;
const STEPS_PER_TURN = 128;

/** Reads many files with synchronous calls, which are several times cheaper, and lets other work run in between. */
export class TreeReader {
  readonly #signal: AbortSignal;
  readonly #buffer = Buffer.allocUnsafe(CHUNK_BYTES);
  #steps = 0;

  constructor(signal: AbortSignal) {
    this.#signal = signal;
  }

  /**
   * Counts a small piece of work, and regularly yields to the event loop.
   * @throws the signal's reason
   */
  async step(): Promise<void> {
    if (++this.#steps % STEPS_PER_TURN === 0) await nextTurn();
    this.#signal.throwIfAborted();
  }

  /** Passes a file's content on in chunks. The chunks share one buffer, so each overwrites the one before it. */
  async read(path: string, take: (chunk: Buffer) => unknown): Promise<void> {
    const file = openSync(path, "r");
    try {
      for (let length = readSync(file, this.#buffer); length > 0; length = readSync(file, this.#buffer)) {
        take(this.#buffer.subarray(0, length));
        await this.step();
      }
    } finally {
      closeSync(file);
    }
  }

  /** Yields a path and everything below it in a fixed order, without following links. */
  async *entries(path: string, entry: Stats = lstatSync(path)): AsyncGenerator<readonly [path: string, entry: Stats]> {
    await this.step();
    yield [path, entry];
    if (entry.isDirectory()) for (const name of readdirSync(path).sort()) yield* this.entries(join(path, name));
  }
}

/** Describes a link by its target, and not by what it leads to. Returns null for anything but a link. */
export function linkDigest(path: string): string | null {
  return attempt(() => `link:${readlinkSync(path)}`);
}

/**
 * Returns `sha256:<hex>` of a file, or of a folder with its names, contents, execute permissions and link targets.
 * Returns null if nothing exists at the path. Follows a link at the path itself.
 */
export async function contentDigest(path: string, signal: AbortSignal): Promise<string | null> {
  const root = await ifExists(stat(path));
  if (root === null) return null;
  const hash = createHash("sha256");
  const reader = new TreeReader(signal);
  for await (const [at, entry] of reader.entries(path, root)) {
    const name = at.slice(path.length);
    if (entry.isDirectory()) hash.update(`folder\0${name}\0`);
    else if (entry.isSymbolicLink()) hash.update(`link\0${name}\0${readlinkSync(at)}\0`);
    else hash.update(`file\0${name}\0${entry.mode & OWNER_EXECUTE ? "x" : "-"}\0${entry.size}\0`);
    if (entry.isFile()) await reader.read(at, (chunk) => hash.update(chunk));
  }
  return `sha256:${hash.digest("hex")}`;
}
