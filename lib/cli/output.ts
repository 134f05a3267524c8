import { fstatSync, writeSync } from "node:fs";
import { isatty } from "node:tty";
import { systemCode } from "../core/errors.ts";
import { isDumb, type PanelWriter, type Screen, wantsColor } from "../report/screen.ts";
import { forOutput, hideOwnSecrets } from "./own-secrets.ts";

/** Width to assume if neither the terminal nor the variable `COLUMNS` gives one. */
const DEFAULT_COLUMNS = 120;

const DESCRIPTORS = { stdout: 1, stderr: 2 } as const;
type StreamName = keyof typeof DESCRIPTORS;

/** Standard output or standard error. */
export interface Output extends Screen {
  /**
   * Like `write`, but synchronous. It avoids opening a stream, which takes longer than most commands do. Use it only
   * when the command has nothing else left to do, because a slow reader blocks it.
   */
  writeNow(text: string): void;
  readonly isTerminal: boolean;
  /** Aborts when writing becomes impossible: the reader is gone, or its disk is full. */
  readonly closed: AbortSignal;
  /** The error that caused output to be lost; null if there was none, or if the reader just closed the pipe. */
  readonly lost: Error | null;
  /** Resolves once the reader has received everything or is gone. Await this before ending the process. */
  drained(): Promise<void>;
}

/** Returns an output of this process. Its stream is opened on first use. */
export function outputOf(name: StreamName): Output {
  const descriptor = DESCRIPTORS[name];
  const closed = new AbortController();
  let stream: NodeJS.WriteStream | undefined;
  let terminal: boolean | undefined;
  // A dumb terminal gets plain lines, as a file does.
  const isTerminal = () => (terminal ??= isDevice(descriptor) && isatty(descriptor) && !isDumb(process.env));
  onceOpened(name, (opened) => {
    stream = opened;
    filterPrints(opened);
    // Cache the answer now: once a terminal has closed, `isatty` returns false.
    isTerminal();
    // The run continues if its output breaks, because the run folder records everything.
    stream.on("error", (error) => closed.abort(error));
  });
  const write = (text: string | Uint8Array) => {
    if (!closed.signal.aborted) writeOwn(name, text);
  };
  return {
    write: (text) => write(forOutput(text)),
    share: (makeRoom) => shareTerminal((text) => write(forOutput(text)), makeRoom),
    writeNow(text) {
      const bytes = Buffer.from(forOutput(text));
      // If the stream is already open, bypassing it could overtake text that it has buffered.
      const left = stream ? bytes : writeDirectly(descriptor, bytes);
      if (left.length > 0) write(left);
    },
    // A terminal without a size reports 0 columns.
    columns: () => process[name].columns || Number(/^\d{1,4}$/.exec(process.env["COLUMNS"] ?? "")) || DEFAULT_COLUMNS,
    get color() {
      return wantsColor(process.env, isTerminal());
    },
    get isTerminal() {
      return isTerminal();
    },
    closed: closed.signal,
    get lost() {
      // `errored` is set before the error event, but cleared after it. EPIPE is harmless: it means that a reader such
      // as `head` has read enough.
      const error = closed.signal.aborted ? (closed.signal.reason as Error) : stream?.errored;
      return error && systemCode(error) !== "EPIPE" ? error : null;
    },
    drained: async () => {
      if (!stream?.writableLength || closed.signal.aborted) return;
      await new Promise<void>((done) => {
        writeOwn(name, "", () => done());
      });
    },
  };
}

/** Rules out pipes and files without `node:tty`, which is slow to load. */
function isDevice(descriptor: number): boolean {
  try {
    return fstatSync(descriptor).isCharacterDevice();
  } catch {
    return false;
  }
}

/** The real `write` of standard output, while the user's code gets that of standard error in its place. */
let undiverted: NodeJS.WriteStream["write"] | undefined;
let isDiverting = false;
let isWritingOwn = false;

/** Writes to a stream itself, also while the prints of the user's code are diverted from it. */
export function writeOwn(name: StreamName, text: string | Uint8Array, done?: () => void): boolean {
  const stream = process[name];
  isWritingOwn = true;
  try {
    return Reflect.apply((name === "stdout" && undiverted) || stream.write, stream, [text, done]);
  } finally {
    isWritingOwn = false;
  }
}

/** Hides the secrets in what the user's code prints. */
function filterPrints(stream: NodeJS.WriteStream): void {
  const write = Reflect.get(stream, "write");
  stream.write = (chunk: string | Uint8Array, ...rest: unknown[]) => {
    const text = isWritingOwn ? "" : chunk instanceof Uint8Array ? new TextDecoder().decode(chunk) : chunk;
    const shown = text && hideOwnSecrets(text);
    return Reflect.apply(write, stream, [shown === text ? chunk : shown, ...rest]);
  };
}

/** Sends what the user's code prints to standard error, while a program reads standard output. */
export function logToErrors(): Disposable | null {
  if (isDiverting) return null;
  isDiverting = true;
  const { log, info, debug, error } = console;
  Object.assign(console, { log: error, info: error, debug: error });
  // Opening the stream takes longer than a short command does, so wait until somebody uses it.
  onceOpened("stdout", (stream) => {
    if (!isDiverting || undiverted) return;
    undiverted = stream.write;
    stream.write = (...args: unknown[]) => Reflect.apply(process.stderr.write, process.stderr, args);
  });
  return {
    [Symbol.dispose]() {
      Object.assign(console, { log, info, debug });
      if (undiverted) process.stdout.write = undiverted;
      [isDiverting, undiverted] = [false, undefined];
    },
  };
}

/** Watches both streams, because notices and a scenario's `console.log` reach the terminal without passing an output. */
function shareTerminal(write: (text: string) => void, makeRoom: () => void): PanelWriter {
  let isOwn = false;
  let isReleased = false;
  let isMidLine = false;
  const restores = [process.stdout, process.stderr]
    .filter(({ isTTY }) => isTTY)
    .map((stream) => {
      const original = Reflect.get(stream, "write");
      const watched = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
        if (!isOwn && !isReleased && chunk?.length > 0) {
          makeRoom();
          isMidLine = chunk.at(-1) !== (typeof chunk === "string" ? "\n" : 0x0a);
        }
        return Reflect.apply(original, stream, [chunk, ...rest]);
      };
      stream.write = watched;
      return () => {
        if (stream.write === watched) stream.write = original;
      };
    });
  return {
    write(text) {
      isOwn = true;
      // End an unfinished line first, or the panel would overwrite it.
      write(isMidLine ? `\n${text}` : text);
      isOwn = isMidLine = false;
    },
    release() {
      isReleased = true;
      for (const restore of restores) restore();
    },
  };
}

/** Calls `act` when a command or a scenario's code first uses the stream, which opens it. */
function onceOpened(name: StreamName, act: (stream: NodeJS.WriteStream) => void): void {
  const property = Object.getOwnPropertyDescriptor(process, name) ?? { value: process[name] };
  Object.defineProperty(process, name, {
    configurable: true,
    enumerable: true,
    get() {
      Object.defineProperty(process, name, property);
      act(process[name]);
      return process[name];
    },
  });
}

/**
 * Writes bytes without a stream. Returns the unwritten bytes, so that a stream can write them later or report the
 * error.
 */
function writeDirectly(descriptor: number, bytes: Uint8Array): Uint8Array {
  let left = bytes;
  try {
    while (left.length > 0) left = left.subarray(writeSync(descriptor, left));
  } catch {
    // The stream will hit the same error and report it.
  }
  return left;
}
