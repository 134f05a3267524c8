import {
  closeSync,
  constants,
  existsSync,
  fstatSync,
  openSync,
  readSync,
  realpathSync,
  type Stats,
  statSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { CodedError, systemCode } from "../core/errors.ts";
import { valueError } from "../core/refusals.ts";
import { attempt } from "../host/files/attempt.ts";
import { writeError } from "../host/files/disk-errors.ts";
import { foldersAbove, makeFolderSync } from "../host/files/paths.ts";
import type { ReporterName } from "./create.ts";
import type { Screen } from "./screen.ts";

/** Only this many bytes from each end of a file are read to recognise a report, because it may be huge. */
const END_BYTES = 4_096;

const isLog = (head: string, tail: string) =>
  /^\[ *\d+\.\d{3}s\] .*\brun \S+, seed /.test(head) || /\n {2}next {4}nomos-run .*\n$/.test(tail);

const PROOFS: Readonly<Record<ReporterName, (head: string, tail: string) => boolean>> = {
  junit: (head) => /^<\?xml [^\n]*\n<testsuites name="nomos-run" /.test(head),
  json: (head) => /^\{"v":1,"seq":0,"t":[\d.]+,"type":"run\.started",/.test(head),
  github: (head) => /^::(error|warning|notice) (file=[^,\n]*,line=\d+,)?title=[^\n]*::/.test(head),
  list: (head, tail) => /^ {2}[a-z ]{7,19} {2}.+ {2}\d[\d.hm]*s\b/.test(head) || /\n\ntested: .* on \w+\n/.test(tail),
  plain: isLog,
  tty: isLog,
};

/** Returns true if this reporter wrote the file. An empty file counts too: `github` writes nothing for a pass. */
function isEarlierReport(path: string, name: ReporterName): boolean {
  const isOwn = attempt(() => {
    // Never overwrite a file in a run folder: its event stream looks like a report, but it is the run's evidence.
    if (existsSync(join(dirname(realpathSync(path)), "plan.lock.json"))) return false;
    const file = openSync(path, "r");
    try {
      const { size } = fstatSync(file);
      const read = (from: number) => {
        const bytes = Buffer.alloc(END_BYTES);
        return bytes.toString("utf8", 0, readSync(file, bytes, 0, END_BYTES, from));
      };
      return size === 0 || PROOFS[name](read(0), read(Math.max(0, size - END_BYTES)));
    } finally {
      closeSync(file);
    }
  });
  return isOwn === true;
}

/** The destination of a reporter that writes to a file. */
export interface ReportTarget {
  append(text: string): void;
  /** Replaces the document. A pipe can't be rewritten, so it receives only the final version, on close. */
  replace(text: string): void;
  /** @throws CodedError the first error of any write */
  close(): void;
}

/** Returns the standard stream that a path refers to; null for any other file. */
export function ownOutput(path: string): "output" | "errors" | null {
  if (/^\/dev\/(stdout|fd\/1)$|^\/proc\/self\/fd\/1$/.test(path)) return "output";
  return /^\/dev\/(stderr|fd\/2)$|^\/proc\/self\/fd\/2$/.test(path) ? "errors" : null;
}

/** Matches the path of a file descriptor that the shell opened for this program, as with `3>events.ndjson`. */
const DESCRIPTOR = /^\/(?:dev|proc\/self)\/fd\/(\d+)$/;

/**
 * Checks that a report can be written to a path: a new file, an earlier report of the same kind, a pipe, a device or a
 * file that the caller opened.
 * @param shown the flag, for messages
 * @throws CodedError NR-CLI-VALUE
 */
export function checkTarget(path: string, name: ReporterName, shown: string): void {
  if (ownOutput(path)) return;
  const blocker = foldersAbove(path).find((folder) => attempt(() => statSync(folder))?.isFile());
  if (blocker !== undefined) throw valueError(`${shown}: ${blocker} is a file`, "Choose a path in a folder.");
  const stats = statSync(path, { throwIfNoEntry: false });
  const descriptor = DESCRIPTOR.exec(path)?.[1];
  const refuse = (message: string, hint: string) => valueError(`${shown}: ${message}`, hint);
  if (descriptor !== undefined && !(stats && (stats.isFile() || isStream(stats)))) {
    throw refuse(`file descriptor ${descriptor} is not open`, `Open it for the command: ${descriptor}>FILE.`);
  }
  if (!stats || isStream(stats) || descriptor !== undefined) return;
  if (stats.isDirectory()) throw refuse("it is a folder", "Name a file in it.");
  if (isReplaced(path, name)) return;
  const hint = "A report replaces only an earlier one of its kind: delete the file, or choose a different name.";
  throw refuse("the file already exists", hint);
}

/** Returns true if the path will hold only the report, because it is a regular file or doesn't exist yet. */
export function isOwnTarget(path: string): boolean {
  return !ownOutput(path) && !DESCRIPTOR.test(path) && (attempt(() => statSync(path))?.isFile() ?? true);
}

/** Returns true if this reporter would replace an earlier report. */
export function isReplaced(path: string, name: ReporterName): boolean {
  return isOwnTarget(path) && isEarlierReport(path, name);
}

function isStream(stats: Stats): boolean {
  return stats.isFIFO() || stats.isCharacterDevice();
}

/**
 * Opens a path that passed {@link checkTarget}, or standard output for null. Creates the folders of a new file.
 * @throws CodedError NR-HOST-WRITE if the file can't be created
 */
export function openTarget(path: string | null, streams: Readonly<Record<"output" | "errors", Screen>>): ReportTarget {
  const ofOutput = (output: Screen) => lastDocument({ append: (text) => output.write(text), close: () => undefined });
  if (path === null) return ofOutput(streams.output);
  const own = ownOutput(path);
  if (own) return ofOutput(streams[own]);
  const exists = statSync(path, { throwIfNoEntry: false }) !== undefined;
  return exists && !isOwnTarget(path) ? lastDocument(new StreamTarget(path)) : openFile(path, exists ? "w" : "wx");
}

function openFile(path: string, flags: "w" | "wx"): ReportTarget {
  let failure: CodedError | undefined;
  const tryTo = (write: () => void) => {
    try {
      if (!failure) write();
    } catch (error) {
      failure = writeError(path, error, "file");
    }
  };
  let file: number;
  try {
    makeFolderSync(dirname(path));
    file = openSync(path, flags);
  } catch (error) {
    throw writeError(path, error, "file");
  }
  return {
    append: (text) => tryTo(() => writeSync(file, text)),
    replace: (text) => tryTo(() => writeFileSync(path, text)),
    close() {
      closeSync(file);
      if (failure) throw failure;
    },
  };
}

function lastDocument(stream: Omit<ReportTarget, "replace">): ReportTarget {
  let document = "";
  return {
    append: (text) => stream.append(text),
    replace(text) {
      document = text;
    },
    close() {
      if (document !== "") stream.append(document);
      stream.close();
    },
  };
}

const MAX_BUFFERED_BYTES = 64 * 1_024 * 1_024;
/** How long `close` waits for a reader that makes no progress. */
const STALL_TIMEOUT_MS = 5_000;
const POLL_MS = 10;

/** A pipe or device. Writes are buffered, so a late or slow reader never blocks the run. */
class StreamTarget {
  readonly #path: string;
  readonly #waiting: Buffer[] = [];
  #bytes = 0;
  #file: number | undefined;
  #failure: CodedError | undefined;
  /** True once the reader has closed the pipe. */
  #isClosed = false;

  constructor(path: string) {
    this.#path = path;
  }

  append(text: string): void {
    if (this.#failure || this.#isClosed) return;
    const bytes = Buffer.from(text);
    this.#waiting.push(bytes);
    this.#bytes += bytes.length;
    this.#flush();
    if (this.#bytes > MAX_BUFFERED_BYTES) this.#failure = this.#unread();
  }

  /** @throws CodedError the first error of any write */
  close(): void {
    let before = this.#bytes;
    for (let waited = 0; this.#bytes > 0 && !this.#failure; waited += POLL_MS) {
      this.#flush();
      if (this.#bytes < before) waited = 0;
      before = this.#bytes;
      if (waited >= STALL_TIMEOUT_MS) this.#failure = this.#unread();
      // Blocking is fine here: the program has nothing else left to do.
      if (before > 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
    }
    if (this.#file !== undefined) closeSync(this.#file);
    if (this.#failure) throw this.#failure;
  }

  /** Writes as much as the pipe accepts without blocking. */
  #flush(): void {
    try {
      this.#file ??= openSync(this.#path, constants.O_WRONLY | constants.O_NONBLOCK | constants.O_APPEND);
      for (let next = this.#waiting[0]; next; next = this.#waiting[0]) {
        const length = writeSync(this.#file, next);
        this.#bytes -= length;
        if (length === next.length) this.#waiting.shift();
        else this.#waiting[0] = next.subarray(length);
      }
    } catch (error) {
      const code = systemCode(error);
      // The pipe has no reader yet, or is full.
      if (code === "ENXIO" || code === "EAGAIN") return;
      if (code === "EPIPE") this.#isClosed = true;
      else this.#failure = writeError(this.#path, error, "file");
      this.#waiting.length = 0;
      this.#bytes = 0;
    }
  }

  #unread(): CodedError {
    const message = `nothing is reading ${this.#path}: ${this.#bytes} bytes of the report weren't written`;
    return new CodedError("NR-HOST-WRITE", message, { hint: "Start the reader before the run, or write to a file." });
  }
}
