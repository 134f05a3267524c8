import type { ChildProcess } from "node:child_process";
import { CodedError, errorText } from "../../core/errors.ts";
import { withDeadline } from "../../core/wait.ts";
import type { Exit, SpawnedProcess, Spawner, SpawnListener, SpawnSpec } from "../../model/spawner.ts";
import { processesOf, signalProcess, sweepProcesses } from "../processes/processes.ts";
import { isKeeper, type ProcessIdentity } from "../processes/run-marks.ts";
import { permissionError } from "../runtime/permission.ts";
import { selfCommand } from "../runtime/self.ts";
import { type GuardianOptions, launchGuardian } from "./launch.ts";
import { type GuardianMessage, type GuardianReport, type GuardianRequest, lineSplitter, named } from "./protocol.ts";

/** Time limit for the guardian's start and for each answer. */
const ANSWER_TIMEOUT_MS = 15_000;
/** Time limit from its last answer to its end. */
const EXIT_TIMEOUT_MS = 5_000;

/** A process that the guardian started. */
export interface GuardedProcess extends SpawnedProcess, ProcessIdentity {
  readonly exited: Promise<GuardedExit>;
}

export interface GuardedExit extends Exit {
  /** Wall time in ms since 1970 when the guardian reaped it. */
  readonly wallMs: number;
}

/** The runner's connection to its guardian. When the runner ends, for whatever reason, the guardian removes the run. */
export interface Guardian extends Spawner, ProcessIdentity {
  spawn(spec: SpawnSpec, listener?: SpawnListener): Promise<GuardedProcess>;
  /** Calls `listener` when a process that the guardian started ends. Returns a function that unsubscribes it. */
  onExit(listener: (exit: GuardedExit) => void): () => void;
  /** Deletes this socket, file or folder, which is outside the run folder, when the run is removed. */
  removeAtEnd(path: string): Promise<void>;
  /**
   * Resolves with NR-HOST-GUARDIAN-DIED if the guardian ends unexpectedly. The runner must then remove its run itself
   * with `sweepProcesses`.
   */
  readonly died: Promise<CodedError>;
  /**
   * Ends the guardian, which removes every process of the run. Then removes any processes that are left.
   * @throws CodedError if the guardian had died, or didn't answer and was killed, even if no process is left
   */
  stop(): Promise<GuardianReport>;
  /** Makes the guardian keep the nodes running after this process has ended, until it receives SIGTERM. */
  keep(): Promise<void>;
}

type RequestBody = GuardianRequest extends infer R ? (R extends GuardianRequest ? Omit<R, "id"> : never) : never;

/**
 * Starts the guardian of a run in its own session. The guardian notices the runner's end by a closed pipe.
 * @throws CodedError NR-HOST-GUARDIAN-START
 */
export async function startGuardian(options: GuardianOptions): Promise<Guardian> {
  const { clock, runId, logFile } = options;
  const startFailed = (cause: unknown) =>
    permissionError(cause) ??
    new CodedError("NR-HOST-GUARDIAN-START", `the guardian did not start: ${errorText(cause)}`, {
      hint: `See its log: ${logFile}.`,
      cause,
    });
  let child: ChildProcess;
  try {
    child = launchGuardian(options);
  } catch (error) {
    throw startFailed(error);
  }

  const answers = new Map<number, PromiseWithResolvers<Answer>>();
  const starts = new StartBook(runId);
  const ends = new Map<number, (exit: GuardedExit) => void>();
  const listeners = new Set<(exit: GuardedExit) => void>();
  const ready = Promise.withResolvers<ProcessIdentity>();
  const died = Promise.withResolvers<CodedError>();
  const gone = Promise.withResolvers<void>();
  let lastId = 0;
  let expectedToEnd = false;
  let over: CodedError | undefined;

  const receive = (message: GuardianMessage) => {
    switch (message.type) {
      case "ready":
        return ready.resolve(message);
      case "exited": {
        const { type: _, ...exit } = message;
        ends.get(exit.pid)?.(exit);
        ends.delete(exit.pid);
        for (const listener of listeners) listener(exit);
        return;
      }
      case "log-cut":
        return starts.logCut(message.name);
      default: {
        starts.answered(message);
        const exited = Promise.withResolvers<GuardedExit>();
        if (message.type === "spawned") ends.set(message.pid, exited.resolve);
        answers.get(message.id)?.resolve({ message, exited: exited.promise });
        answers.delete(message.id);
      }
    }
  };
  const onGone = (how: string) => {
    if (over) return;
    over = new CodedError("NR-HOST-GUARDIAN-DIED", `the guardian of run ${runId} ended: ${how}`, {
      hint: `See its log: ${logFile}. \`nomos-run clean ${runId}\` removes what is left of the run.`,
    });
    starts.closed();
    gone.resolve();
    ready.reject(over);
    for (const answer of answers.values()) answer.reject(over);
    answers.clear();
    if (!expectedToEnd) died.resolve(over);
  };
  const onLine = (line: string) => receive(JSON.parse(line) as GuardianMessage);
  child.stdout?.setEncoding("utf8").on("data", lineSplitter(onLine));
  // Writing fails when the guardian has ended; `close` reports the reason.
  child.stdin?.on("error", () => undefined);
  child.once("error", (error) => onGone(errorText(error)));
  // `close` is emitted after all output has been read.
  child.once("close", (code, signal) => onGone(signal ?? `code ${code}`));

  const ask = (body: RequestBody, id = ++lastId): Promise<Answer> => {
    if (over) return Promise.reject(over);
    const answer = Promise.withResolvers<Answer>();
    answers.set(id, answer);
    child.stdin?.write(`${JSON.stringify({ ...body, id })}\n`);
    const what = `the guardian's answer to ${body.type}`;
    return withDeadline({ clock, what, timeoutMs: ANSWER_TIMEOUT_MS }, () => answer.promise);
  };

  const identity = await withDeadline(
    { clock, what: "the start of the guardian", timeoutMs: ANSWER_TIMEOUT_MS },
    () => ready.promise,
  ).catch((error: unknown) => {
    child.kill("SIGKILL");
    throw startFailed(error);
  });

  return {
    pid: identity.pid,
    startTicks: identity.startTicks,
    died: died.promise,

    async spawn(spec, listener) {
      const id = ++lastId;
      if (listener && !over) starts.asked(id, spec.name, listener);
      const { message, exited } = await ask({ type: "spawn", ...spec }, id);
      if (message.type !== "spawned") throw spawnError(spec, message);
      return { pid: message.pid, startTicks: message.startTicks, exited };
    },
    async signal(pid, signal) {
      const { message } = await ask({ type: "signal", pid, signal });
      return message.type === "done" && message.delivered === true;
    },
    async atEnd(args, env) {
      await ask({ type: "at-end", ...(options.self ?? selfCommand)(args), env });
    },
    async removeAtEnd(path) {
      await ask({ type: "remove-at-end", path });
    },
    onExit(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    async keep() {
      await ask({ type: "keep" });
      expectedToEnd = true;
      child.unref();
      child.stdin?.destroy();
      child.stdout?.destroy();
    },
    async stop() {
      expectedToEnd = true;
      let report: GuardianReport | undefined;
      let failure: unknown;
      try {
        const { message } = await ask({ type: "stop" });
        if (message.type === "done") report = message.report;
      } catch (error) {
        // A paused or hanging guardian would outlive this process.
        for (const keeper of processesOf(runId).filter(isKeeper)) signalProcess(keeper, "SIGKILL");
        child.kill("SIGKILL");
        failure = error;
      }
      // It has done its work, so nothing is lost if it has to be killed.
      await withDeadline({ clock, what: "the guardian's exit", timeoutMs: EXIT_TIMEOUT_MS }, () => gone.promise).catch(
        () => child.kill("SIGKILL"),
      );
      await gone.promise;
      // From here on, nothing can start another process of the run.
      const sweep = await sweepProcesses({ runId, clock });
      const left = sweep.left.map(named);
      if (failure !== undefined && left.length === 0) throw failure;
      return { removed: [...(report?.removed ?? []), ...sweep.removed.map(named)], left };
    },
  };
}

/** An answer and, for a started process, the promise of its end: the guardian can report both in one chunk. */
interface Answer {
  readonly message: GuardianMessage;
  readonly exited: Promise<GuardedExit>;
}

/** Hints for programs that can't be started, by the system's error. */
const SPAWN_HINTS: Readonly<Record<string, (spec: SpawnSpec) => string>> = {
  ENOENT: () => "Check that this path exists.",
  EACCES: ({ command }) => `Check that ${command} is executable.`,
  ENOSPC: ({ logFile }) => `Free some space on the disk of ${logFile}, or choose another folder with --out.`,
  EAGAIN: () => "The process limit is reached: raise it (`ulimit -u`) or run fewer nodes.",
};

function spawnError(spec: SpawnSpec, answer: GuardianMessage): CodedError {
  if (answer.type !== "refused") return new CodedError("NR-CORE-INTERNAL", `unexpected answer ${answer.type} to spawn`);
  const hint = SPAWN_HINTS[answer.errno]?.(spec);
  return new CodedError("NR-HOST-SPAWN", `could not start ${spec.name}: ${answer.message}`, hint ? { hint } : {});
}

/** Keeps track of the processes that the guardian was asked to start, and notifies their listeners. */
class StartBook {
  readonly #runId: string;
  readonly #unanswered = new Map<number, { readonly name: string; readonly listener: SpawnListener }>();
  readonly #byName = new Map<string, SpawnListener>();
  readonly #known = new Set<number>();

  constructor(runId: string) {
    this.#runId = runId;
  }

  asked(id: number, name: string, listener: SpawnListener): void {
    this.#unanswered.set(id, { name, listener });
    this.#byName.set(name, listener);
  }

  answered(message: Extract<GuardianMessage, { readonly id: number }>): void {
    const start = this.#unanswered.get(message.id);
    this.#unanswered.delete(message.id);
    if (message.type !== "spawned") return;
    this.#known.add(message.pid);
    start?.listener.started({ pid: message.pid, startTicks: message.startTicks });
  }

  logCut(name: string): void {
    this.#byName.get(name)?.logCut?.();
  }

  /** Call when the guardian has ended: finds processes that it started without reporting them. */
  closed(): void {
    if (this.#unanswered.size === 0) return;
    const unknown = processesOf(this.#runId)
      .filter(({ role, pid }) => role === "node" && !this.#known.has(pid))
      .sort((a, b) => a.startTicks - b.startTicks || a.pid - b.pid);
    for (const { name, listener } of this.#unanswered.values()) {
      const process = unknown.find(({ node }) => node === name);
      if (process) listener.started({ pid: process.pid, startTicks: process.startTicks });
    }
    this.#unanswered.clear();
  }
}
