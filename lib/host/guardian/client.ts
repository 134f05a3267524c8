import type { ChildProcess } from "node:child_process";
import { CodedError, errorText, must } from "../../core/errors.ts";
import { withDeadline } from "../../core/wait.ts";
import type { SpawnedProcess, Spawner, SpawnListener, SpawnSpec } from "../../model/backend/spawner.ts";
import { processesOf, signalProcess, sweepProcesses } from "../processes/processes.ts";
import { isKeeper, type ProcessIdentity } from "../processes/run-marks.ts";
import { interpreterProblem } from "../programs/interpreter.ts";
import { permissionError } from "../runtime/permission.ts";
import { selfCommand } from "../runtime/self.ts";
import { type GuardianOptions, launchGuardian } from "./launch.ts";
import {
  type GuardedExit,
  type GuardianMessage,
  type GuardianReport,
  lineSplitter,
  named,
  type RequestBody,
} from "./protocol.ts";

/** Timeout for the guardian's start and for each of its replies. */
const ANSWER_TIMEOUT_MS = 15_000;
/** How long the guardian may take to exit after its last reply. */
const EXIT_TIMEOUT_MS = 5_000;

/** A process that the guardian started. */
export interface GuardedProcess extends SpawnedProcess, ProcessIdentity {
  readonly exited: Promise<GuardedExit>;
}

/**
 * The runner's connection to its guardian, the background process that cleans up the run when the runner exits for any
 * reason.
 */
export interface Guardian extends Spawner, ProcessIdentity {
  spawn(spec: SpawnSpec, listener?: SpawnListener): Promise<GuardedProcess>;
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

/** A request that the guardian hasn't answered yet. */
interface PendingRequest {
  readonly body: RequestBody;
  readonly answer: PromiseWithResolvers<GuardianMessage>;
  readonly listener: SpawnListener | undefined;
}

/**
 * Starts a run's guardian in its own session. The guardian knows that the runner has exited when their pipe closes.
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

  const pending = new Map<number, PendingRequest>();
  /** An exit promise for each process that the guardian has started, by pid. */
  const exits = new Map<number, PromiseWithResolvers<GuardedExit>>();
  const listeners = new Map<string, SpawnListener>();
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
        return exits.get(exit.pid)?.resolve(exit);
      }
      case "log-cut":
        return listeners.get(message.name)?.logCut?.();
      default: {
        const request = pending.get(message.id);
        pending.delete(message.id);
        if (message.type === "spawned") {
          exits.set(message.pid, Promise.withResolvers());
          request?.listener?.started({ pid: message.pid, startTicks: message.startTicks });
        }
        request?.answer.resolve(message);
      }
    }
  };
  const onGone = (how: string) => {
    if (over) return;
    over = new CodedError("NR-HOST-GUARDIAN-DIED", `the guardian of run ${runId} ended: ${how}`, {
      hint: `See its log: ${logFile}. \`nomos-run clean ${runId}\` removes the run's leftovers.`,
    });
    reportUnansweredStarts(runId, [...pending.values()], exits);
    gone.resolve();
    ready.reject(over);
    for (const { answer } of pending.values()) answer.reject(over);
    pending.clear();
    if (!expectedToEnd) died.resolve(over);
  };
  const onLine = (line: string) => receive(JSON.parse(line) as GuardianMessage);
  child.stdout?.setEncoding("utf8").on("data", lineSplitter(onLine));
  // Ignore write errors: they mean that the guardian has exited, and the `close` event reports why.
  child.stdin?.on("error", () => undefined);
  child.once("error", (error) => onGone(errorText(error)));
  // `close` is emitted after all output has been read.
  child.once("close", (code, signal) => onGone(signal ?? `code ${code}`));

  const ask = (body: RequestBody, listener?: SpawnListener): Promise<GuardianMessage> => {
    if (over) return Promise.reject(over);
    const id = ++lastId;
    const answer = Promise.withResolvers<GuardianMessage>();
    pending.set(id, { body, answer, listener });
    child.stdin?.write(`${JSON.stringify({ ...body, id })}\n`);
    const what = `the guardian's reply to the ${body.type} request`;
    return withDeadline({ clock, what, timeoutMs: ANSWER_TIMEOUT_MS }, () => answer.promise);
  };

  const identity = await withDeadline(
    { clock, what: "starting the guardian", timeoutMs: ANSWER_TIMEOUT_MS },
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
      if (listener) listeners.set(spec.name, listener);
      const message = await ask({ type: "spawn", ...spec }, listener);
      if (message.type !== "spawned") throw spawnError(spec, message);
      const exited = must(exits.get(message.pid), "the exit of a started process").promise;
      return { pid: message.pid, startTicks: message.startTicks, exited };
    },
    async signal(pid, signal) {
      const message = await ask({ type: "signal", pid, signal });
      return message.type === "done" && message.delivered === true;
    },
    async write(pid, text) {
      const message = await ask({ type: "write", pid, text });
      return message.type === "done" && message.delivered === true;
    },
    async atEnd(args, env) {
      await ask({ type: "at-end", ...(options.self ?? selfCommand)(args), env });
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
        const message = await ask({ type: "stop" });
        if (message.type === "done") report = message.report;
      } catch (error) {
        // Kill the guardian, because a paused or hanging one would outlive this process.
        for (const keeper of processesOf(runId).filter(isKeeper)) signalProcess(keeper, "SIGKILL");
        child.kill("SIGKILL");
        failure = error;
      }
      // The guardian has finished cleaning up, so it is safe to kill it if it doesn't exit.
      await withDeadline({ clock, what: "the guardian's exit", timeoutMs: EXIT_TIMEOUT_MS }, () => gone.promise).catch(
        () => child.kill("SIGKILL"),
      );
      await gone.promise;
      // Kill the remaining processes only now: once the guardian is gone, nothing can start new ones for this run.
      const sweep = await sweepProcesses({ runId, clock });
      const left = sweep.left.map(named);
      if (failure !== undefined && left.length === 0) throw failure;
      return { removed: [...(report?.removed ?? []), ...sweep.removed.map(named)], left };
    },
  };
}

/** Hints for a program that can't be started, by error code. */
const SPAWN_HINTS: Readonly<Record<string, (spec: SpawnSpec) => string>> = {
  ENOENT: () => "Check that this path exists.",
  EACCES: ({ command }) => `Check that ${command} is executable.`,
  ENOSPC: ({ logFile }) => `Free some space on the disk of ${logFile}, or choose another folder with --out.`,
  EAGAIN: () => "The process limit has been reached: raise it (`ulimit -u`) or run fewer nodes.",
};

function spawnError(spec: SpawnSpec, answer: GuardianMessage): CodedError {
  if (answer.type !== "refused") return new CodedError("NR-CORE-INTERNAL", `unexpected spawn reply: ${answer.type}`);
  const script = answer.errno === "ENOENT" ? interpreterProblem(spec.command) : null;
  const hint = script?.hint ?? SPAWN_HINTS[answer.errno]?.(spec);
  return new CodedError(
    "NR-HOST-SPAWN",
    `could not start ${spec.name}: ${script?.why ?? answer.message}`,
    hint ? { hint } : {},
  );
}

/** Finds the processes that a guardian started just before it died, and reports them to their listeners. */
function reportUnansweredStarts(
  runId: string,
  requests: readonly PendingRequest[],
  known: ReadonlyMap<number, unknown>,
): void {
  if (!requests.some(({ listener }) => listener)) return;
  const unknown = processesOf(runId)
    .filter(({ role, pid }) => role === "node" && !known.has(pid))
    .sort((a, b) => a.startTicks - b.startTicks || a.pid - b.pid);
  for (const { body, listener } of requests) {
    const process = body.type === "spawn" && unknown.find(({ node }) => node === body.name);
    if (process) listener?.started({ pid: process.pid, startTicks: process.startTicks });
  }
}
