import { fstatSync, readdirSync, readSync } from "node:fs";
import { join } from "node:path";
import { StringDecoder } from "node:string_decoder";
import { timeOfLine } from "../../model/logs/log-text.ts";
import { attempt } from "../files/attempt.ts";
import { splitLines } from "./log-lines.ts";
import { withRegular } from "./regular-file.ts";

const CHUNK_BYTES = 1 << 16;

export interface LogLine {
  readonly node: string;
  /** In ms since 1970. A line without a timestamp inherits the previous line's time, or 0. */
  readonly time: number;
  readonly text: string;
}

/** Returns the names of the nodes that have a log file. */
export function logNames(runFolder: string): string[] {
  // The folder is missing if the run started no node or the logs were moved.
  const files = attempt(() => readdirSync(join(runFolder, "logs")), ["ENOENT", "ENOTDIR"]) ?? [];
  return files
    .filter((file) => file.endsWith(".log"))
    .map((file) => file.slice(0, -".log".length))
    .sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
}

/** Reads a growing log. Reopens the file for each read, because a run may have more nodes than the open-file limit. */
export class LogReader {
  readonly #node: string;
  readonly #path: string;
  readonly #decoder = new StringDecoder("utf8");
  #position = 0;
  #rest = "";
  #time = 0;
  #isInsideLine = false;

  constructor(runFolder: string, node: string) {
    this.#node = node;
    this.#path = join(runFolder, "logs", `${node}.log`);
  }

  /** Skips ahead to the first complete line in the last `bytes` bytes. Returns true if it skipped anything. */
  keepLast(bytes: number): boolean {
    this.#position = Math.max(0, this.#size() - bytes);
    this.#isInsideLine = this.#position > 0;
    return this.#isInsideLine;
  }

  /** Yields the lines written since the last call. @param isLast true to yield an unfinished last line too */
  *lines(isLast: boolean): Generator<LogLine> {
    for (const text of this.texts()) yield this.#line(text);
    if (isLast && this.#rest !== "") yield this.#line(this.#rest);
  }

  /** Yields the complete lines written since the last call, without reading their times. */
  *texts(): Generator<string> {
    const size = this.#size();
    // The file is shorter than before, so it was replaced.
    if (size < this.#position) this.#position = 0;
    while (this.#position < size) {
      const buffer = Buffer.allocUnsafe(Math.min(CHUNK_BYTES, size - this.#position));
      const length = withRegular(this.#path, (file) => readSync(file, buffer, 0, buffer.length, this.#position));
      if (length === 0) break;
      this.#position += length;
      const texts = splitLines(this.#rest + this.#decoder.write(buffer.subarray(0, length)));
      this.#rest = texts.pop() ?? "";
      for (const text of texts) {
        if (!this.#isInsideLine) yield text;
        this.#isInsideLine = false;
      }
    }
  }

  #line(text: string): LogLine {
    this.#time = timeOfLine(text) ?? this.#time;
    return { node: this.#node, time: this.#time, text };
  }

  #size(): number {
    return withRegular(this.#path, (file) => fstatSync(file).size);
  }
}

/** Merges logs chronologically. The lines of each log keep their order. */
export function* byTime(logs: readonly Iterable<LogLine>[]): Generator<LogLine> {
  if (logs.length <= 1) return yield* logs[0] ?? [];
  const half = logs.length >> 1;
  const later = byTime(logs.slice(half));
  let next = later.next();
  for (const line of byTime(logs.slice(0, half))) {
    for (; !next.done && next.value.time < line.time; next = later.next()) yield next.value;
    yield line;
  }
  for (; !next.done; next = later.next()) yield next.value;
}
