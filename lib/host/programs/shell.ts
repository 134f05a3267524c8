import { type ChildProcess, spawn } from "node:child_process";
import { basename } from "node:path";
import { $, type LogEntry } from "zx/core";
import type { Clock } from "../../core/clock.ts";
import { CodedError } from "../../core/errors.ts";
import type { Shell } from "../../model/shell.ts";
import { attempt } from "../files/attempt.ts";
import { commandWords, quoteWord } from "./command-words.ts";
import { findShell } from "./find-tool.ts";

/** Time between SIGTERM and SIGKILL for commands. */
const GRACE_MS = 3_000;
const POLL_MS = 20;

/** A shell whose commands can all be terminated together. */
export interface OpenShell {
  /** zx's `$`. */
  readonly $: Shell;
  /** Terminates all running commands: sends SIGTERM to their process groups, and SIGKILL 3 s later. */
  close(): Promise<void>;
}

export interface ShellOptions {
  /** Working directory of the commands. */
  readonly folder: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly clock: Clock;
  /** Terminates all commands when it aborts, and prevents new ones. */
  readonly signal: AbortSignal;
  /** Called with each command as it starts, and with every line of its output. */
  readonly onLine?: (line: string, from: "command" | "output") => void;
}

/**
 * Sets up zx to run a task's or workload's commands in bash, or in sh if there is no bash. Without any shell, a
 * single program with its arguments runs directly, and any other command is refused.
 */
export function openShell({ folder, env, clock, signal, onLine }: ShellOptions): OpenShell {
  const running = new Set<ChildProcess>();
  const start = ((command: string, _: readonly string[], options: Parameters<typeof spawn>[2]) => {
    if (signal.aborted) throw signal.reason;
    // zx itself would kill only the shell; close() kills the whole process group.
    const { signal: _own, shell, ...rest } = options as typeof options & { signal?: AbortSignal };
    const own = { ...rest, detached: true };
    const child =
      shell === DIRECTLY ? spawnDirectly(command, own) : spawn(command, [], { ...own, ...(shell && { shell }) });
    if (child.pid !== undefined) running.add(child);
    child.once("close", () => running.delete(child));
    return child;
  }) as unknown as typeof spawn;

  const closing = () => void close();
  const close = async () => {
    signal.removeEventListener("abort", closing);
    signalGroups(running, "SIGTERM");
    const deadline = clock.now() + GRACE_MS;
    while (running.size > 0 && clock.now() < deadline) await clock.sleep(POLL_MS);
    signalGroups(running, "SIGKILL");
  };
  signal.addEventListener("abort", closing, { once: true });

  return {
    close,
    $: $({
      ...dialect(env),
      postfix: "",
      quote: quoteWord,
      cwd: folder,
      env: env as NodeJS.ProcessEnv,
      spawn: start,
      verbose: false,
      quiet: true,
      nothrow: false,
      sync: false,
      log: logTo(onLine),
    }) as unknown as Shell,
  };
}

/** Returns a log function for zx that passes on commands and their output as complete lines. */
function logTo(onLine: ShellOptions["onLine"] = () => undefined): (entry: LogEntry) => void {
  const partialLines = new Map<string, string>();
  const emit = (line: string) => {
    if (line.trim() !== "") onLine(line.trimEnd(), "output");
  };
  return (entry) => {
    if (entry.kind === "cmd") onLine(entry.cmd.trim(), "command");
    if (entry.kind === "stdout" || entry.kind === "stderr") {
      const stream = `${entry.id} ${entry.kind}`;
      const lines = `${partialLines.get(stream) ?? ""}${entry.data.toString()}`.split(/[\r\n]/);
      partialLines.set(stream, lines.pop() ?? "");
      for (const line of lines) emit(line);
    }
    if (entry.kind === "end") {
      for (const [stream, rest] of partialLines) {
        if (!stream.startsWith(`${entry.id} `)) continue;
        emit(rest);
        partialLines.delete(stream);
      }
    }
  };
}

/** A placeholder for the shell's path that means: run the program without a shell. */
const DIRECTLY = "directly";

/** Returns zx's settings for the installed shell. */
function dialect(env: ShellOptions["env"]) {
  const shell = findShell(env);
  if (shell === null) return { shell: DIRECTLY, prefix: "" };
  return { shell, prefix: basename(shell) === "bash" ? "set -euo pipefail;" : "set -eu;" };
}

function spawnDirectly(command: string, options: object): ChildProcess {
  const [program = "", ...args] = commandWords(command);
  return spawn(program, args, options);
}

function signalGroups(running: ReadonlySet<ChildProcess>, name: NodeJS.Signals): void {
  for (const { pid } of running) {
    // The group may have just exited, or may belong to another user (sudo).
    if (pid !== undefined) attempt(() => process.kill(-pid, name), ["ESRCH", "EPERM"]);
  }
}

/**
 * Returns the error for a failed command, with the end of its output; null if `thrown` is another error.
 * @param command the command as it was run
 */
export function commandError(thrown: unknown, command: string): CodedError | null {
  const output = thrown as { exitCode?: unknown; signal?: unknown; stdall?: unknown; cause?: unknown } | null;
  if (!(thrown instanceof Error) || typeof output?.stdall !== "string") return null;
  if (output.cause instanceof CodedError) return output.cause;
  const how =
    typeof output.signal === "string"
      ? `was killed by ${output.signal}`
      : `exited with code ${String(output.exitCode)}`;
  const lines = output.stdall.trim().split("\n").slice(-SHOWN_LINES).join("\n    ");
  const shown = lines === "" ? " and printed nothing" : `:\n    ${lines}`;
  return new CodedError("NR-HOST-COMMAND", `${command} ${how}${shown}`, {
    hint: "Use --verbose to see the command's full output.",
    cause: thrown,
  });
}

/** Number of lines shown from the output of a failed command. */
const SHOWN_LINES = 20;
