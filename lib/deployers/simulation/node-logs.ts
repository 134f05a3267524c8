import { appendFileSync, mkdirSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../../host/files/attempt.ts";
import { writeError } from "../../host/files/disk-errors.ts";
import { logLines } from "../../host/run-folder/log-lines.ts";

/** How many characters of each log to buffer before writing them. */
const BATCH = 16 * 1_024;
/** The size limit of all logs together, in characters. Each node gets an equal share, but no less than the minimum. */
const MAX_TOTAL = 1_024 * 1_024 * 1_024;
const MIN_PER_NODE = 256 * 1_024;

interface NodeLog {
  readonly path: string;
  buffered: string;
  left: number;
  writtenBytes: number;
}

/**
 * The nodes' logs in the run folder, `logs/<node>.log`. Writes are synchronous, so they take no virtual time. A
 * log that exceeds its size limit is truncated with a notice.
 */
export class NodeLogs {
  readonly #logs: ReadonlyMap<string, NodeLog>;
  readonly #onFailure: (error: Error) => void;
  #failed = false;

  /** @param onFailure called once if a log can't be written; after that, the checks read the rest from memory */
  constructor(folder: string, names: readonly string[], onFailure: (error: Error) => void) {
    this.#onFailure = onFailure;
    const logs = join(folder, "logs");
    const left = Math.max(MIN_PER_NODE, Math.floor(MAX_TOTAL / Math.max(1, names.length)));
    this.#logs = new Map(
      names.map((name) => [name, { path: join(logs, `${name}.log`), buffered: "", left, writtenBytes: 0 }]),
    );
    this.#try(logs, () => mkdirSync(logs, { recursive: true }));
  }

  /** Appends one line, which includes its newline. */
  append(name: string, line: string): void {
    const log = this.#logs.get(name);
    if (!log || log.left <= 0) return;
    log.left -= line.length;
    log.buffered += log.left > 0 ? line : `... cut here: this log has reached its size limit\n`;
    if (log.buffered.length >= BATCH) this.#write(log);
  }

  /** Returns the lines of a node's log so far. */
  *lines(name: string): Iterable<string> {
    const log = this.#logs.get(name);
    if (!log) return;
    this.#write(log);
    yield* logLines(log.path);
    if (this.#failed) yield* log.buffered.split("\n").slice(0, -1);
  }

  flush(): void {
    for (const log of this.#logs.values()) this.#write(log);
  }

  #write(log: NodeLog): void {
    const { path, buffered } = log;
    if (buffered === "" || this.#failed) return;
    this.#try(path, () => appendFileSync(path, buffered));
    // Undo a write that was cut short, because its lines stay in the buffer.
    if (this.#failed) return void attempt(() => truncateSync(path, log.writtenBytes));
    log.writtenBytes += Buffer.byteLength(buffered);
    log.buffered = "";
  }

  #try(path: string, write: () => void): void {
    try {
      write();
    } catch (error) {
      this.#failed = true;
      this.#onFailure(writeError(path, error));
    }
  }
}
