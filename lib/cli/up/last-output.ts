/** Passes a command's output on, and keeps its end for the report. */

import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { closeSync, constants, fstatSync, openSync } from "node:fs";
import { Socket } from "node:net";
import { join } from "node:path";
import { isatty } from "node:tty";
import { stripVTControlCharacters } from "node:util";
import { pause } from "../../core/wait.ts";
import { temporaryFolder } from "../../host/files/temporary-folder.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { findTool } from "../../host/programs/find-tool.ts";
import { writeOwn } from "../output.ts";

const KEPT_BYTES = 16_384;
const KEPT_LINES = 20;
const LINE_LENGTH = 300;
/**
 * How long to wait for the last output. A process that has escaped the run's clean-up could hold a pipe open for ever.
 */
const DRAIN_MS = 2_000;

export class LastOutput {
  /** The command's standard output and standard error. A terminal is passed on directly, to keep the colours. */
  readonly stdio: readonly [number, number];
  readonly #readers: Socket[] = [];
  readonly #writeEnds: number[] = [];
  #kept = Buffer.alloc(0);
  #isCut = false;

  constructor() {
    const output = this.#copyTo("stdout");
    const [first, second] = [fstatSync(1), fstatSync(2)];
    // Share one pipe if both outputs go to the same place, because two pipes would reorder the lines.
    const isOnePlace = output !== 1 && first.dev === second.dev && first.ino === second.ino;
    this.stdio = [output, isOnePlace ? output : this.#copyTo("stderr")];
  }

  /** Returns the last lines, once the command's processes have ended. */
  async end(): Promise<readonly string[]> {
    for (const descriptor of this.#writeEnds.splice(0)) closeSync(descriptor);
    const drained = new AbortController();
    const open = this.#readers.filter(({ closed }) => !closed);
    void Promise.allSettled(open.map((reader) => once(reader, "close"))).then(() => drained.abort());
    // Keep waiting while a pipe is only paused by a slow reader, so that the reader still gets all the output.
    do await pause(systemClock, DRAIN_MS, drained.signal);
    while (!drained.signal.aborted && open.some((reader) => !reader.closed && reader.isPaused()));
    for (const reader of open) reader.destroy();
    // Drop the first line if its start was cut off, because it could begin with the rest of a secret.
    const lines = stripVTControlCharacters(this.#kept.toString())
      .split(/[\r\n]+/)
      .slice(this.#isCut ? 1 : 0);
    return lines.filter((line) => line.trim() !== "").slice(-KEPT_LINES);
  }

  /** Uses a named pipe. Node's own pipes are sockets, on which a script's `> /dev/stderr` fails. */
  #copyTo(name: "stdout" | "stderr"): number {
    const stream = process[name];
    const mkfifo = findTool("mkfifo", { PATH: "/usr/bin:/bin" });
    if (isatty(stream.fd) || mkfifo === null || process.versions["deno"]) return stream.fd;
    using folder = temporaryFolder("nomos-run-output-");
    const path = join(folder.path, "pipe");
    if (spawnSync(mkfifo, [path]).status !== 0) return stream.fd;
    const reader = new Socket({ fd: openSync(path, constants.O_RDONLY | constants.O_NONBLOCK), writable: false });
    const writeEnd = openSync(path, "w");
    reader.on("data", (chunk: Buffer) => {
      const all = Buffer.concat([this.#kept, chunk]);
      this.#isCut ||= all.length > KEPT_BYTES;
      this.#kept = all.subarray(-KEPT_BYTES);
      if (writeOwn(name, chunk)) return;
      reader.pause();
      stream.once("drain", () => reader.resume());
    });

    // Close the pipe if our own output breaks, so that the command gets SIGPIPE as if it wrote there directly.
    stream.once("error", () => reader.destroy());
    this.#readers.push(reader);
    this.#writeEnds.push(writeEnd);
    return writeEnd;
  }
}

/** Shortens a line. Hide its secrets before calling this, because a secret that was cut may not be recognised. */
export function shortLine(line: string): string {
  return line.length > LINE_LENGTH ? `${line.slice(0, LINE_LENGTH)}...` : line;
}
