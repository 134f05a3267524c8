import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, closeSync, existsSync, openSync } from "node:fs";
import { systemCode } from "../../core/errors.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { readSystemFile } from "../../host/machine/system-file.ts";
import { descendantsOf } from "../../host/processes/process-table.ts";
import { identify } from "../../host/processes/processes.ts";
import { markVariables, type ProcessIdentity, type RunMarks } from "../../host/processes/run-marks.ts";
import type { ProcessSignal, SpawnSpec } from "../../model/backend/spawner.ts";

/** A process that this guardian started and has not reaped. */
export interface Child {
  readonly name: string;
  readonly pid: number;
  readonly process: ChildProcess;
}

type OnExit = (child: Child, code: number | null, signal: string | null) => void;

/** The processes that a guardian started. The list is exact, because only the guardian starts and reaps them. */
export class Children {
  readonly #marks: RunMarks;
  readonly #onExit: OnExit;
  readonly #living = new Map<number, Child>();

  constructor(marks: RunMarks, onExit: OnExit) {
    this.#marks = marks;
    this.#onExit = onExit;
  }

  /**
   * Starts a process and calls `onStart` synchronously, so that the process is recorded before any other event.
   * @throws a system error when the program, its folder or its log can't be opened.
   */
  async spawn(spec: SpawnSpec, onStart: (identity: ProcessIdentity) => void): Promise<void> {
    const { runId, runner } = this.#marks;
    const log = openSync(spec.logFile, "a");
    const output = spec.pipesLog ? "pipe" : log;
    try {
      const started = spawn(spec.command, spec.args, {
        cwd: spec.cwd,
        env: {
          ...spec.env,
          ...markVariables({ runId, role: spec.role ?? "node", node: spec.name, ...(runner ? { runner } : {}) }),
        },
        // Use a separate session, so that Ctrl-C in the terminal doesn't reach the child.
        detached: true,
        stdio: [spec.takesInput ? "pipe" : "ignore", output, output],
      });
      // A program may close its input or exit at any time, which must not end the guardian.
      started.stdin?.on("error", () => undefined);
      const { pid } = started;
      if (pid === undefined) throw await spawnFailure(started, spec);
      const child = { name: spec.name, pid, process: started };
      this.#living.set(pid, child);
      for (const pipe of [started.stdout, started.stderr])
        pipe?.on("data", (text: Buffer) => append(spec.logFile, text));
      // End the whole group, as for a container: remaining workers would hold the ports that the next start needs.
      started.once("exit", () => {
        signalGroup(pid, "SIGKILL");
        // Close the pipes after a timeout, because a descendant in its own session could keep them open forever.
        if (spec.pipesLog) void closePipes(started);
      });
      started.once(endOf(started), (code: number | null, signal: string | null) => {
        this.#living.delete(pid);
        this.#onExit(child, code, signal);
      });
      // If the process has already exited, its start time is unknown, so use 0.
      onStart(identify(pid) ?? { pid, startTicks: 0 });
    } finally {
      closeSync(log);
    }
  }

  /** Sends a signal to a child process. Returns false if the process no longer exists. */
  signal(pid: number, signal: ProcessSignal): boolean {
    if (this.#living.has(pid) && FOR_ALL.includes(signal))
      for (const group of otherGroups(pid)) signalGroup(group, signal);
    // Pause the node's child processes too, as a container would. A database's workers would otherwise keep answering.
    if ((signal === "SIGSTOP" || signal === "SIGCONT") && this.#living.has(pid)) signalGroup(pid, signal);
    if (signal !== "SIGINT") return this.#living.get(pid)?.process.kill(signal) ?? false;
    // Signal the whole group, as a terminal does, because a shell that wraps the program ignores SIGINT while it waits.
    if (this.#living.has(pid)) signalGroup(pid, signal);
    return this.#living.has(pid);
  }

  /** Writes text to a child's standard input. Returns false if the process no longer exists. */
  write(pid: number, text: string): boolean {
    this.#living.get(pid)?.process.stdin?.write(text);
    return this.#living.has(pid);
  }

  /** Signals the process group of each child, which includes the processes that the child started in its session. */
  signalGroups(signal: ProcessSignal): void {
    for (const { pid } of this.living()) signalGroup(pid, signal);
  }

  living(): readonly Child[] {
    return [...this.#living.values()];
  }

  /** Resolves when every child has ended and `onExit` was called for it. */
  async reaped(): Promise<void> {
    await Promise.all(this.living().map((child) => once(child.process, endOf(child.process))));
  }
}

/** The signals that also go to descendants in other process groups, where a wrapper script may have put the node. */
const FOR_ALL: readonly ProcessSignal[] = ["SIGINT", "SIGKILL", "SIGSTOP", "SIGCONT"];

/** Returns the other process groups below a child. A wrapper such as `timeout` puts the node into one. */
function otherGroups(pid: number): ReadonlySet<number> {
  // Most nodes have no child processes, and this test is far cheaper than listing all processes.
  if (!readSystemFile(`/proc/${pid}/task/${pid}/children`)) return new Set();
  return new Set(descendantsOf(pid).flatMap(({ group }) => (group > 1 && group !== pid ? group : [])));
}

/** How long to keep reading the pipes of a child process that has exited, in ms. */
const DRAIN_MS = 1_000;

async function closePipes({ stdout, stderr }: ChildProcess): Promise<void> {
  await systemClock.sleep(DRAIN_MS);
  for (const pipe of [stdout, stderr]) pipe?.destroy();
}

/**
 * If a child's output is piped, report its exit only after its last lines are in the log, because they may explain it.
 */
function endOf({ stdout }: ChildProcess): "close" | "exit" {
  return stdout ? "close" : "exit";
}

/** Appends to a log. If that fails, the lines are lost, just as if the child process had written them itself. */
function append(file: string, text: Buffer): void {
  try {
    appendFileSync(file, text);
  } catch (error) {
    if (systemCode(error) === undefined) throw error;
  }
}

/** Signals the process group of a current or former child. The id isn't reused while the group has members. */
function signalGroup(pid: number, signal: ProcessSignal): void {
  try {
    process.kill(-pid, signal);
  } catch (error) {
    // The group is empty, or belongs to another user now. In the latter case the final sweep reports it as a leftover.
    if (systemCode(error) !== "ESRCH" && systemCode(error) !== "EPERM") throw error;
  }
}

async function spawnFailure(started: ChildProcess, spec: SpawnSpec): Promise<Error> {
  const error = await new Promise<Error>((resolve) => started.once("error", resolve));
  // Check the working directory: if it is missing, the kernel also returns ENOENT, and Node blames the program.
  if (existsSync(spec.cwd)) return error;
  return Object.assign(new Error(`the working directory ${spec.cwd} doesn't exist`), { code: "ENOENT" });
}
