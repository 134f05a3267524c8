import { execFile } from "node:child_process";
import { appendFileSync, ftruncateSync, readSync, statSync, writeSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { promisify } from "node:util";
import { errorText } from "../../core/errors.ts";
import { pause } from "../../core/wait.ts";
import { systemClock, wallNow } from "../../host/machine/system-clock.ts";
import { cutNote, MOST_LOG_BYTES } from "../../model/logs/log-limit.ts";

/** Polling interval. A node writes at most a few tens of MiB in this time. */
const POLL_MS = 250;

/** Enforces the size limit of node logs. Nodes write to them directly and never wait for the guardian. */
export class LogWatch {
  readonly #names = new Map<string, string>();
  readonly #cut = new Set<string>();
  readonly #log: GuardianLog;
  readonly #onFirstCut: (name: string) => void;

  constructor(log: GuardianLog, onFirstCut: (name: string) => void) {
    this.#log = log;
    this.#onFirstCut = onFirstCut;
  }

  add(path: string, name: string): void {
    this.#names.set(path, name);
  }

  /** Checks the logs regularly until the signal aborts. */
  async run(over: AbortSignal): Promise<void> {
    while (!over.aborted) {
      await this.check();
      await pause(systemClock, POLL_MS, over);
    }
  }

  /** Truncates every log that has grown too large. */
  async check(): Promise<void> {
    for (const [path, name] of this.#names) {
      try {
        if (!(await cutLog(path, MOST_LOG_BYTES)) || this.#cut.has(path)) continue;
        this.#cut.add(path);
        this.#log(`the log of ${name} is too long: its oldest lines are removed`);
        this.#onFirstCut(name);
      } catch (error) {
        this.#log(`could not truncate ${path}: ${errorText(error)}`);
      }
    }
  }
}

/** Writes timestamped lines to the guardian's log. */
export type GuardianLog = (line: string) => void;

/**
 * Opens the log. Lines that can't be written are dropped: the guardian must clean up even if the disk is full or the
 * folder gone.
 */
export function openGuardianLog(path: string): GuardianLog {
  return (line) => {
    try {
      appendFileSync(path, `${new Date(wallNow()).toISOString()} ${line}\n`);
    } catch {
      // There is nowhere to report this, and removing processes matters more than the log.
    }
  };
}

const MIB = 2 ** 20;
/** A log is truncated once it reaches this share of the limit. */
const BEGIN_AT = 3 / 8;
/** Maximum number of bytes to copy if the file system can't remove part of a file. */
const MOST_COPIED_BYTES = 32 * MIB;
/** How far to search for the end of the partial first line after a cut. */
const LONGEST_LINE_BYTES = MIB;

/**
 * Removes the oldest lines of a log while programs append to it. Starts well below the limit, since a log can grow by
 * 100 MiB before the disk has caught up. Keeps a quarter of the limit, or less if the lines have to be copied, and puts
 * a note about the cut in the first line.
 * @returns true if anything was removed
 */
export async function cutLog(path: string, mostBytes: number): Promise<boolean> {
  // A cheap check first: most logs are short or already deleted.
  const seen = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
  if (seen <= mostBytes * BEGIN_AT) return false;
  const file = await open(path, "r+");
  try {
    // Flush first: otherwise the truncation would block writers until all data is on disk.
    await file.datasync();
    const { size } = await file.stat();
    // Round down to whole MiB, because file systems can remove only whole blocks from a file.
    const surplus = Math.floor((size - mostBytes / 4) / MIB) * MIB;
    const taken = surplus > 0 ? await takeOut(path, surplus) : "unable";
    if (taken === "interrupted" && (await file.stat()).size >= size) return false;
    if (taken === "unable") await copyNewest(file, path, mostBytes);
    else await noteAtBeginning(file, mostBytes);
    return true;
  } finally {
    await file.close();
  }
}

/** Removes the first bytes without losing any that are appended at the same time. Works on ext4, XFS and F2FS. */
async function takeOut(path: string, bytes: number): Promise<"done" | "unable" | "interrupted"> {
  if (process.platform !== "linux") return "unable";
  try {
    const args = ["--collapse-range", "--offset", "0", "--length", String(bytes), path];
    await promisify(execFile)("fallocate", args, { env: { PATH: "/usr/bin:/bin" } });
    return "done";
  } catch (error) {
    // `fallocate` is killed along with the run's other processes, possibly after it has done its work.
    return (error as { signal?: unknown }).signal ? "interrupted" : "unable";
  }
}

/** Overwrites the rest of the cut line with the note, and further lines if the note is longer. */
async function noteAtBeginning(file: FileHandle, mostBytes: number): Promise<void> {
  const note = Buffer.from(cutNote(mostBytes));
  const { buffer, bytesRead } = await file.read(Buffer.alloc(LONGEST_LINE_BYTES), 0, LONGEST_LINE_BYTES, 0);
  const lineEnd = buffer.subarray(0, bytesRead).indexOf("\n", note.length);
  const line = Buffer.alloc(lineEnd < 0 ? note.length + 1 : lineEnd + 1, " ");
  note.copy(line);
  line.write("\n", line.length - 1);
  await file.write(line, 0, line.length, 0);
}

/** Empties the file and appends its newest lines again. A line written in between can be lost. */
async function copyNewest(file: FileHandle, path: string, mostBytes: number): Promise<void> {
  const most = Math.min(mostBytes / 4, MOST_COPIED_BYTES);
  const appended = await open(path, "a");
  try {
    const buffer = Buffer.alloc(most + 8 * MIB);
    const begin = Math.max(0, (await file.stat()).size - most);
    let length = 0;
    for (let read = -1; read !== 0 && length < buffer.length; length += read) {
      read = readSync(file.fd, buffer, length, buffer.length - length, begin + length);
    }
    ftruncateSync(file.fd, 0);
    const lines = buffer.subarray(buffer.indexOf("\n") + 1, length);
    writeSync(appended.fd, Buffer.concat([Buffer.from(`${cutNote(mostBytes)}\n`), lines]));
  } finally {
    await appended.close();
  }
}
