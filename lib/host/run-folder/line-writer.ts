import { appendFileSync, statSync } from "node:fs";
import { open } from "node:fs/promises";
import { CodedError } from "../../core/errors.ts";
import { attempt } from "../files/attempt.ts";
import { orWriteError, writeError } from "../files/disk-errors.ts";

/** Limit on queued characters (64 MiB). A longer queue means that the disk is too slow. */
const MAX_QUEUED = 64 * 1_024 * 1_024;
const BUFFER_LENGTH = 64 * 1_024;

/** Appends lines to a file, in order. */
export interface LineWriter {
  /**
   * Adds a line to the next batch, or writes it immediately.
   * @param line including its newline
   * @throws CodedError the error of this or an earlier write; NR-HOST-WRITE if the disk is too slow
   */
  append(line: string): void;
  /**
   * Flushes all lines and checks that the file contains exactly what was written.
   * @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE, also if another program changed, moved or removed the file
   */
  close(): Promise<void>;
}

/**
 * Creates a file and appends lines to it in batches, in the background.
 * @param options.atOnce writes each line synchronously, so that a simulation can't outrun the disk
 * @param options.buffered lets synchronous writes wait for a full buffer, which saves system calls
 * @throws CodedError NR-HOST-DISK-FULL, NR-HOST-WRITE, also when the file exists
 */
export async function openLineWriter(path: string, { atOnce = false, buffered = false } = {}): Promise<LineWriter> {
  const file = await orWriteError(open(path, "ax"), path);
  let waiting: string[] = [];
  let waitingLength = 0;
  let written = 0;
  let failure: CodedError | undefined;
  let writing: Promise<void> | undefined;

  const takeBatch = () => {
    const batch = waiting.join("");
    waiting = [];
    waitingLength = 0;
    return batch;
  };

  const writeAll = async () => {
    try {
      while (waiting.length > 0) {
        const batch = takeBatch();
        await file.appendFile(batch);
        written += Buffer.byteLength(batch);
      }
    } catch (error) {
      failure = writeError(path, error);
    } finally {
      writing = undefined;
    }
  };

  const writeNow = (batch: string) => {
    try {
      appendFileSync(file.fd, batch);
      written += Buffer.byteLength(batch);
    } catch (error) {
      failure = writeError(path, error);
      throw failure;
    }
  };

  return {
    append(line) {
      if (failure) throw failure;
      if (waitingLength > MAX_QUEUED) {
        const mebibytes = Math.round(waitingLength / 1_024 / 1_024);
        failure = new CodedError("NR-HOST-WRITE", `the disk of ${path} is too slow: ${mebibytes} MiB are queued`, {
          hint: "Choose a folder on a faster disk with --out DIR.",
        });
        throw failure;
      }
      waiting.push(line);
      waitingLength += line.length;
      if (!atOnce) writing ??= writeAll();
      else if (!buffered || waitingLength >= BUFFER_LENGTH) writeNow(takeBatch());
    },
    async close() {
      await (atOnce ? writeAll() : writing);
      const { ino } = await file.stat();
      await file.close();
      if (failure) throw failure;
      const found = attempt(() => statSync(path));
      if (found?.ino === ino && found.size === written) return;
      const what = !found
        ? "no longer exists"
        : found.ino === ino
          ? `has ${found.size} bytes instead of ${written}`
          : "was replaced by another file";
      throw new CodedError("NR-HOST-WRITE", `another program changed ${path} during the run: it ${what}`, {
        hint: "Don't modify a run's folder while the run is in progress.",
      });
    },
  };
}
