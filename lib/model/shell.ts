import type { Readable, Writable } from "node:stream";

/*
 * The part of zx's `$` that scenarios and tasks can rely on. zx's own types need those of other packages, which users
 * of this package don't have.
 */

/** The result of a command. It extends Error, because a failed command rejects with it. */
export interface CommandResult extends Error {
  readonly stdout: string;
  readonly stderr: string;
  /** The command's stdout and stderr, interleaved in order of arrival. */
  readonly stdall: string;
  /** Null if the command was killed by a signal. */
  readonly exitCode: number | null;
  readonly signal: NodeJS.Signals | null;
  /** Duration in ms. */
  readonly duration: number;
  /** True if its exit code was 0. */
  readonly ok: boolean;
  /** Returns the command's stdout. */
  text(encoding?: BufferEncoding): string;
  /** Parses its stdout as JSON. */
  json(): unknown;
  /**
   * Returns the lines of its stdout.
   * @param delimiter replaces the newline
   */
  lines(delimiter?: string | RegExp): string[];
  buffer(): Buffer;
}

/** A running command. Awaiting it gives its result; it rejects with the result when the command fails. */
export interface Command extends Promise<CommandResult> {
  readonly pid: number | undefined;
  readonly stdin: Writable;
  readonly stdout: Readable;
  readonly stderr: Readable;
  readonly exitCode: Promise<number | null>;
  /** Makes the promise resolve even if the command fails. */
  nothrow(on?: boolean): this;
  /** Hides the command and its output. */
  quiet(on?: boolean): this;
  /** Kills the command after this timeout, given in ms or as text such as "30s". */
  timeout(after: number | `${number}ms` | `${number}s` | `${number}m`, signal?: NodeJS.Signals): this;
  /**
   * Ends the command and everything that it started.
   * @param signal SIGTERM by default
   */
  kill(signal?: NodeJS.Signals): Promise<void>;
  /** Sends its stdout to another command. */
  pipe(pieces: TemplateStringsArray, ...values: unknown[]): Command;
  /** Sends its stdout to another command, a stream or a file path. */
  pipe<D extends Command | Writable>(target: D): D & PromiseLike<CommandResult>;
  pipe(file: string): Writable & PromiseLike<CommandResult>;
  text(encoding?: BufferEncoding): Promise<string>;
  json(): Promise<unknown>;
  lines(delimiter?: string | RegExp): Promise<string[]>;
  buffer(): Promise<Buffer>;
  /** Yields the lines of its stdout as they arrive. */
  [Symbol.asyncIterator](): AsyncIterator<string>;
}

/** Options for running commands. */
export interface CommandOptions {
  /** The command's working directory. */
  readonly cwd?: string;
  /** The whole environment; nothing else is inherited. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** The data to write to the command's stdin. */
  readonly input?: string | Buffer | Readable | Command | CommandResult;
  /** If true, failed commands resolve instead of rejecting. */
  readonly nothrow?: boolean;
  readonly quiet?: boolean;
  /** Kills commands after this timeout, given in ms or as text such as "30s". */
  readonly timeout?: number | `${number}ms` | `${number}s` | `${number}m`;
  /** The line separator; a newline by default. */
  readonly delimiter?: string | RegExp;
}

/** Runs commands as zx's `$` does. */
export interface Shell {
  /** Runs a command. Values in `${...}` are quoted; a list becomes several words. */
  (pieces: TemplateStringsArray, ...values: unknown[]): Command;
  /** Returns a shell with other options. */
  (options: CommandOptions): Shell;
}
