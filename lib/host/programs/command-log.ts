/** Follows zx's log, to pass on whole lines and to know which command a failure belongs to. */

import type { LogEntry } from "zx/core";
import { CodedError, quotedText, systemCode } from "../../core/errors.ts";
import { OutputStore } from "./output-store.ts";

export type OnLine = (line: string, from: "command" | "output") => void;

/** Longer lines of output are passed on in pieces. V8 frees larger strings so late that they would fill the memory. */
const LONGEST_LINE = 60_000;
/** Number of lines shown from the output of a failed command. */
const SHOWN_LINES = 20;

interface Ending {
  readonly exitCode?: unknown;
  readonly signal?: unknown;
  readonly duration?: unknown;
}

interface Command {
  readonly text: string;
  readonly lastLines: string[];
  /** The unfinished last line of each output stream. */
  readonly rests: Map<string, string>;
  /** The last other command that failed while this command was running, such as an earlier stage of its pipe. */
  failedBeside?: Failed;
}

type Failed = Command & Ending;

export class CommandLog {
  readonly #onLine: OnLine;
  readonly #running = new Map<string, Command>();
  readonly #failed: Failed[] = [];

  constructor(onLine: OnLine = () => undefined) {
    this.#onLine = onLine;
  }

  take(entry: LogEntry): void {
    if (entry.kind === "cmd") {
      this.#running.set(entry.id, { text: entry.cmd.trim(), lastLines: [], rests: new Map() });
      this.#onLine(entry.cmd.trim(), "command");
    }
    const command = "id" in entry ? this.#running.get(entry.id) : undefined;
    if (!command) return;
    if (entry.kind === "stdout" || entry.kind === "stderr") {
      const lines = entry.data.toString().split(/[\r\n]/);
      lines[0] = `${command.rests.get(entry.kind) ?? ""}${lines[0]}`;
      const rest = lines.pop() ?? "";
      // Emit an overlong unfinished line now, because output without line breaks would otherwise fill the memory.
      if (rest.length > LONGEST_LINE) lines.push(rest);
      command.rests.set(entry.kind, rest.length > LONGEST_LINE ? "" : rest);
      for (const line of lines) this.#emit(command, line);
    }
    if (entry.kind !== "end") return;
    for (const rest of command.rests.values()) this.#emit(command, rest);
    this.#running.delete(entry.id);
    if (entry.exitCode === 0) return;
    const failed = { ...command, exitCode: entry.exitCode, signal: entry.signal, duration: entry.duration };
    this.#failed.push(failed);
    // Keep only the latest failures, because a loop that probes a server may fail any number of times.
    this.#failed.splice(0, this.#failed.length - SHOWN_LINES);
    if (failed.signal === null) for (const other of this.#running.values()) other.failedBeside = failed;
  }

  /** Returns the error for a failed command of this log; null if `thrown` is another error. */
  explain(thrown: unknown): CodedError | null {
    const { exitCode, signal, duration } = (thrown ?? {}) as Ending;
    const own = this.#failed.findLast((one) => one.duration === duration && one.exitCode === exitCode);
    // If a pipe's source fails, zx ends the later commands with SIGTERM. Their errors get only the source's exit code.
    const source = signal === "SIGTERM" && own?.failedBeside?.exitCode === exitCode ? own?.failedBeside : undefined;
    if (!own || !source) return commandError(thrown, own?.text ?? "a command");
    return failureError(`${own.text} was killed by SIGTERM, after ${source.text}`, source, source.lastLines, thrown);
  }

  #emit({ lastLines }: Command, line: string): void {
    if (line.trim() === "") return;
    if (line.length > LONGEST_LINE) lastLines.length = 0;
    else if (lastLines.push(line.trimEnd()) > SHOWN_LINES) lastLines.shift();
    this.#onLine(line.trimEnd(), "output");
  }
}

/**
 * Returns the error for a failed command, with the end of its output; null if `thrown` is another error.
 * @param command the command as it was run
 */
export function commandError(thrown: unknown, command: string): CodedError | null {
  const output = thrown as (Ending & { stdall?: unknown; cause?: unknown }) | null;
  const text = OutputStore.endOfLarge(thrown) ?? output?.stdall;
  if (!(thrown instanceof Error) || !output || typeof text !== "string") return null;
  if (output.cause instanceof CodedError) return output.cause;
  if (systemCode(output.cause) === "ENOENT") {
    const message = `${command} couldn't start: its program or its working folder is missing`;
    return new CodedError("NR-HOST-COMMAND", message, { hint: "Check the command's cwd.", cause: thrown });
  }
  if (output.cause instanceof Error && output.exitCode === null && output.signal === null)
    return new CodedError("NR-HOST-COMMAND", `${command} couldn't start: ${output.cause.message}`, { cause: thrown });
  const printed = text.trim();
  return failureError(command, output, printed === "" ? [] : printed.split("\n").slice(-SHOWN_LINES), thrown);
}

function failureError(command: string, { exitCode, signal }: Ending, quoted: readonly string[], result: unknown) {
  // Don't attach zx's result as the cause if the output is large, because its message reads the whole output.
  const cause = OutputStore.endOfLarge(result) === null ? result : undefined;
  const how = typeof signal === "string" ? `was killed by ${signal}` : `exited with code ${String(exitCode)}`;
  const shown = quoted.length === 0 ? " and printed nothing" : `:${quotedText(quoted)}`;
  const hint = "Use --verbose to see the command's full output.";
  return new CodedError("NR-HOST-COMMAND", `${command} ${how}${shown}`, { hint, quoted, cause });
}
