import { spawn } from "node:child_process";
import { once } from "node:events";
import { finished, type Readable, type Writable } from "node:stream";
import { parseArgs } from "node:util";
import { CodedError, errorText, systemCode } from "../../core/errors.ts";
import { pause } from "../../core/wait.ts";
import { SUCCESSOR } from "../../host/guardian/launch.ts";
import {
  type GuardianMessage,
  type GuardianReport,
  type GuardianRequest,
  lineSplitter,
  named,
} from "../../host/guardian/protocol.ts";
import { systemClock, wallNow } from "../../host/machine/system-clock.ts";
import { identify, lookAt, sweepProcesses } from "../../host/processes/processes.ts";
import { markVariables, type ProcessIdentity, readMarks } from "../../host/processes/run-marks.ts";
import { Children } from "./children.ts";
import { startDeputy } from "./deputy.ts";
import { type GuardianLog, LogWatch, openGuardianLog } from "./log-watch.ts";

/** Grace period between SIGTERM and SIGKILL. It matches the time that a node allows itself to shut down. */
const GRACE_MS = 5_000;

/** How long to wait for the exit events of processes that are already gone. */
const REAP_MS = 1_000;

/** How often a replacement guardian checks whether the runner is still alive. */
const POLL_MS = 100;

/** The length of one sleep while the guardian keeps a network running without its runner. The value doesn't matter. */
const STAY_MS = 3_600_000;

/** The guardian process's arguments, environment, streams and termination signal. */
export interface GuardianProcess {
  /** `--log FILE`, and `--successor` when the run had a guardian that was killed. */
  readonly args: readonly string[];
  /** The guardian's environment, whose variables identify the run. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The pipe from the runner. It closes when the runner exits. */
  readonly input: Readable;
  readonly output: Writable;
  /** Aborts when the guardian receives SIGTERM. */
  readonly terminate: AbortSignal;
}

type AtEnd = Extract<GuardianRequest, { type: "at-end" }>;

type End = "runner gone" | "told to stop" | "terminated";

/**
 * Runs the guardian, which starts and signals the nodes of one run. It removes all of the run's resources when the
 * runner exits or asks it to, or when the guardian is terminated. Anything that it can't remove is listed in its log.
 */
export async function runGuardian(self: GuardianProcess): Promise<void> {
  const { values } = parseArgs({
    args: [...self.args],
    options: { log: { type: "string" }, successor: { type: "boolean" } },
  });
  const marks = readMarks(Object.entries(self.env).map(([name, value]) => `${name}=${value}`));
  if (!marks || !values.log) throw new CodedError("NR-CORE-INTERNAL", "the guardian is started by a run, not by hand");
  const { runId, runner } = marks;
  const log = openGuardianLog(values.log);
  const send = (message: GuardianMessage) => {
    if (self.output.writable) self.output.write(`${JSON.stringify(message)}\n`);
  };
  // The runner may die during a write. The guardian notices that when its input closes.
  self.output.on("error", () => undefined);

  const children = new Children(marks, (child, code, signal) => {
    log(`${child.name} (pid ${child.pid}) ended: ${signal ?? `code ${code}`}`);
    send({ type: "exited", pid: child.pid, code, signal, wallMs: wallNow() });
  });
  const deputy = startDeputy(marks, self.env[SUCCESSOR], log);
  const logs = new LogWatch(log, (name) => send({ type: "log-cut", name }));
  const atEnd: AtEnd[] = [];
  let kept = false;
  let ending = false;
  let stopRequest: number | undefined;
  const over = new AbortController();
  const watching = logs.run(over.signal);

  const end = await new Promise<End>((resolve) => {
    const handle = async (request: GuardianRequest): Promise<void> => {
      const { id } = request;
      if (ending) return send({ type: "refused", id, errno: "ECANCELED", message: "the run is being removed" });
      switch (request.type) {
        case "spawn":
          try {
            logs.add(request.logFile, request.name);
            return await children.spawn(request, (identity) => {
              log(`${request.name} started (pid ${identity.pid})`);
              send({ type: "spawned", id, ...identity });
            });
          } catch (error) {
            return send({ type: "refused", id, errno: systemCode(error) ?? "", message: errorText(error) });
          }
        case "signal":
          return send({ type: "done", id, delivered: children.signal(request.pid, request.signal) });
        case "write":
          return send({ type: "done", id, delivered: children.write(request.pid, request.text) });
        case "at-end":
          atEnd.push(request);
          deputy.forward(request);
          return send({ type: "done", id });
        case "keep":
          kept = true;
          // Stop the standby process, so that a network that is left running survives even if this guardian is killed.
          await deputy.dismiss();
          return send({ type: "done", id });
        case "stop":
          stopRequest = id;
          return resolve("told to stop");
      }
    };
    const split = lineSplitter((line) => {
      if (line !== "") void handle(JSON.parse(line) as GuardianRequest);
    });
    const runnerGone = async () => {
      // A replacement guardian's input doesn't come from the runner, so its end means nothing. Wait for the runner's
      // exit.
      if (values.successor && runner) await waitForExit(runner, over.signal);
      if (!kept) return resolve("runner gone");
      log("the runner has ended and the run is kept: holding its nodes until SIGTERM");
      void stayAlive(over.signal);
    };
    self.input.setEncoding("utf8").on("data", split);
    // Use `finished`, because some runtimes don't emit "close" for a pipe that has ended.
    finished(self.input, (error) => {
      if (ending) return;
      if (error) log(errorText(error));
      void runnerGone();
    });
    if (self.terminate.aborted) resolve("terminated");
    self.terminate.addEventListener("abort", () => resolve("terminated"), { once: true });
    const own = identify(process.pid);
    send({ type: "ready", pid: process.pid, startTicks: own?.startTicks ?? 0 });
  });

  ending = true;
  over.abort();
  log(`${end}: removing ${children.living().length} nodes of run ${runId}`);
  const report = await removeRun(runId, children, end === "terminated" ? GRACE_MS : 0, log);
  await watching;
  await logs.check();
  // If the runner asked for the removal, it has already removed everything except processes.
  if (end !== "told to stop") {
    const env = markVariables({ runId, role: "runner" });
    await Promise.all(atEnd.map((command) => runAtEnd({ ...command, env: { ...command.env, ...env } }, log)));
  }
  await deputy.dismiss();
  if (stopRequest !== undefined) send({ type: "done", id: stopRequest, report });
  const outcome = report.left.length === 0 ? "nothing is left" : `${report.left.length} processes are left`;
  log(`run ${runId} removed: ${outcome}`);
  self.input.destroy();
}

/**
 * Keeps the event loop alive. The input has closed, and there may be no children if the nodes are containers or have
 * died.
 */
async function stayAlive(over: AbortSignal): Promise<void> {
  while (!over.aborted) await pause(systemClock, STAY_MS, over);
}

async function waitForExit(identity: ProcessIdentity, over: AbortSignal): Promise<void> {
  while (!over.aborted && lookAt(identity)) await pause(systemClock, POLL_MS, over);
}

/** Removes the nodes that the guardian started, then every other process that is marked as part of the run. */
async function removeRun(
  runId: string,
  children: Children,
  graceMs: number,
  log: GuardianLog,
): Promise<GuardianReport> {
  const nodes = children.living().map(({ pid, name }) => ({ pid, name }));
  if (graceMs === 0) children.signalGroups("SIGKILL");
  const sweep = await sweepProcesses({ runId, clock: systemClock, graceMs, except: ({ role }) => role === "deputy" });
  for (const { pid, node, command } of sweep.left) log(`could not remove ${node ?? command}: kill -9 ${pid}`);
  const enough = new AbortController();
  await Promise.race([children.reaped(), systemClock.sleep(REAP_MS, enough.signal)]);
  enough.abort();

  const left = sweep.left.map(named);
  // A process that was exiting during the scan has no name, and is left out.
  const swept = sweep.removed.map(named).filter(({ name }) => name !== "");
  const removed = [...nodes, ...swept].filter(({ pid }) => !left.some((other) => other.pid === pid));
  return { removed: [...new Map(removed.map((process) => [process.pid, process])).values()], left };
}

/** Timeout for removing a run's containers, in ms. It is long enough for the Docker Engine to restart. */
const TIMEOUT_MS = 90_000;

/** Runs a cleanup command, such as one that removes containers. Its output goes into the guardian's log. */
async function runAtEnd({ command, args, env }: AtEnd, log: GuardianLog): Promise<void> {
  const child = spawn(command, args, { env, stdio: ["ignore", "pipe", "pipe"] });
  for (const output of [child.stdout, child.stderr]) {
    output.setEncoding("utf8").on("data", (text: string) => log(text.trimEnd()));
  }
  const over = new AbortController();
  const ended = once(child, "close").then(
    ([code, signal]) => `${signal ?? `code ${code}`}`,
    (error: unknown) => errorText(error),
  );
  const late = systemClock.sleep(TIMEOUT_MS, over.signal).then(
    () => child.kill("SIGKILL"),
    () => undefined, // The timer was cancelled, because the command ended in time.
  );
  const how = await ended;
  over.abort();
  await late;
  if (how !== "code 0") log(`${args.join(" ")} ended with ${how}`);
}
