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
        // A worker in a session of its own could keep the pipes open for ever.
        if (spec.pipesLog) void closePipes(started);
      });
      started.once(endOf(started), (code: number | null, signal: string | null) => {
        this.#living.delete(pid);
        this.#onExit(child, code, signal);
      });
      // If it has already ended, its start time is unknown.
      onStart(identify(pid) ?? { pid, startTicks: 0 });
    } finally {
      closeSync(log);
    }
  }

  /** Returns whether the process still existed. */
  signal(pid: number, signal: ProcessSignal): boolean {
    if (this.#living.has(pid) && FOR_ALL.includes(signal))
      for (const group of otherGroups(pid)) signalGroup(group, signal);
    // Freeze the workers too, as in a container: those of a database would go on answering.
    if ((signal === "SIGSTOP" || signal === "SIGCONT") && this.#living.has(pid)) signalGroup(pid, signal);
    if (signal !== "SIGINT") return this.#living.get(pid)?.process.kill(signal) ?? false;
    // A shell that wraps the program ignores SIGINT while it waits, so the whole group gets it, as from a terminal.
    if (this.#living.has(pid)) signalGroup(pid, signal);
    return this.#living.has(pid);
  }

  /** Returns whether the process still existed. */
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

/** These signals also go to a node that a wrapper has put into another process group. */
const FOR_ALL: readonly ProcessSignal[] = ["SIGINT", "SIGKILL", "SIGSTOP", "SIGCONT"];

/** Returns the other process groups below a child. A wrapper such as `timeout` puts the node into one. */
function otherGroups(pid: number): ReadonlySet<number> {
  // Most nodes have no child processes, and this test is far cheaper than listing all processes.
  if (!readSystemFile(`/proc/${pid}/task/${pid}/children`)) return new Set();
  return new Set(descendantsOf(pid).flatMap(({ group }) => (group > 1 && group !== pid ? group : [])));
}

/** The time in which the pipes of a child that has ended are read to their end, in ms. */
const DRAIN_MS = 1_000;

async function closePipes({ stdout, stderr }: ChildProcess): Promise<void> {
  await systemClock.sleep(DRAIN_MS);
  for (const pipe of [stdout, stderr]) pipe?.destroy();
}

/** A child whose log is piped has ended once its last lines are in the log, because they may say why. */
function endOf({ stdout }: ChildProcess): "close" | "exit" {
  return stdout ? "close" : "exit";
}

/** A log that can't be written loses the lines, as it would if the child wrote it. */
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
  // If the folder is missing, the kernel also says ENOENT, and Node blames the program.
  if (existsSync(spec.cwd)) return error;
  return Object.assign(new Error(`the working directory ${spec.cwd} doesn't exist`), { code: "ENOENT" });
}
