import { appendFileSync } from "node:fs";
import { type FileHandle, open, rename, rm } from "node:fs/promises";
import { Writable } from "node:stream";
import { cutNote, MOST_LOG_BYTES } from "../../../model/logs/log-limit.ts";
import { writeError } from "../../files/disk-errors.ts";

const CHUNK_BYTES = 2 ** 20;
const FEW_BYTES = 4_096;

/**
 * Appends to a node's log and limits its size. A full log is replaced by a new file with the newer half of its lines,
 * so readers always see complete lines. Fails with NR-HOST-DISK-FULL or NR-HOST-WRITE.
 */
export class NodeLog extends Writable {
  readonly path: string;
  /** True to write a few lines synchronously. That may block on the disk, but is far cheaper than the thread pool. */
  writesAtOnce = false;
  readonly #maxBytes: number;
  readonly #onCut: () => void;
  #file: FileHandle | null = null;
  #size = 0;

  /** @param onCut called each time older lines are removed */
  constructor(path: string, onCut: () => void, maxBytes = MOST_LOG_BYTES) {
    super({ highWaterMark: Math.min(CHUNK_BYTES, maxBytes / 8) });
    this.path = path;
    this.#onCut = onCut;
    this.#maxBytes = maxBytes;
  }

  override _construct(done: (error?: Error) => void): void {
    this.#run(async () => {
      this.#file = await open(this.path, "a");
      this.#size = (await this.#file.stat()).size;
    }, done);
  }

  override _writev(parts: readonly { readonly chunk: Buffer }[], done: (error?: Error) => void): void {
    const bytes = Buffer.concat(parts.map(({ chunk }) => chunk));
    this.#run(async () => {
      if (this.#size + bytes.length > this.#maxBytes) await this.#cut();
      if (this.#file && this.writesAtOnce && bytes.length <= FEW_BYTES) appendFileSync(this.#file.fd, bytes);
      else await this.#file?.appendFile(bytes);
      this.#size += bytes.length;
    }, done);
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    const closed = this.#file?.close() ?? Promise.resolve();
    closed.then(
      () => done(error),
      (thrown: unknown) => done(error ?? writeError(this.path, thrown)),
    );
  }

  #run(work: () => Promise<void>, done: (error?: Error) => void): void {
    work().then(
      () => done(),
      (thrown: unknown) => done(writeError(this.path, thrown)),
    );
  }

  async #cut(): Promise<void> {
    const made = `${this.path}.new`;
    const older = await open(this.path, "r");
    try {
      await rm(made, { force: true }); // A killed process may have left this file behind.
      const newer = await open(made, "a");
      try {
        await newer.appendFile(`${cutNote(this.#maxBytes)}\n`);
        const from = Math.max(0, this.#size - Math.floor(this.#maxBytes / 2));
        await copyLines(older, newer, from);
        this.#size = (await newer.stat()).size;
        await rename(made, this.path);
      } catch (thrown) {
        await newer.close();
        await rm(made, { force: true });
        throw thrown;
      }
      await this.#file?.close();
      this.#file = newer;
    } finally {
      await older.close();
    }
    this.#onCut();
  }
}

/** Copies everything after the first line break from `start` on. */
async function copyLines(from: FileHandle, to: FileHandle, start: number): Promise<void> {
  const buffer = Buffer.alloc(CHUNK_BYTES);
  let isWithinLine = true;
  for (let at = start; ; ) {
    const { bytesRead } = await from.read(buffer, 0, buffer.length, at);
    if (bytesRead === 0) return;
    at += bytesRead;
    const bytes = buffer.subarray(0, bytesRead);
    const end = isWithinLine ? bytes.indexOf("\n") : -1;
    if (isWithinLine && end === -1) continue;
    isWithinLine = false;
    await to.appendFile(bytes.subarray(end + 1));
  }
}
