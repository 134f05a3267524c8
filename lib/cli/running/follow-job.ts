import { existsSync } from "node:fs";
import { join } from "node:path";
import { CodedError, errorText, systemCode } from "../../core/errors.ts";
import { orAbort } from "../../core/wait.ts";
import { sweepCluster } from "../../deployers/kubernetes/client/sweep.ts";
import { MEMORY_HINT, type RunningJob } from "../../deployers/kubernetes/jobs/running-job.ts";
import type { ProgramExit } from "../../deployers/kubernetes/supervisor/protocol.ts";
import { jsonOrNull } from "../../host/files/attempt.ts";
import { eventLines } from "../../host/run-folder/log-lines.ts";
import type { RunEvent } from "../../model/events/events.ts";
import { printable, printableOutput } from "../../report/printable.ts";
import type { RunReport } from "../../runner/record/run-report.ts";
import { readRunDocuments } from "../../suites/recorded/recorded-run.ts";
import type { CliContext } from "../context.ts";
import type { Interrupts } from "../interrupts.ts";
import { notesTo } from "../notes.ts";

/** The client of a Job. */
export interface JobClient {
  readonly context: CliContext;
  readonly interrupts: Interrupts;
  /** The signals that interrupt the run. Any other signal ends only this client. */
  readonly interruptsOn: readonly Interrupts["signal"][];
}

interface Follower extends JobClient {
  readonly folder: string;
  onEvent(event: RunEvent): Promise<void> | void;
}

/** Receives a runner's output lines, and then fetches its files. */
interface Receiver {
  line(text: string, signal: AbortSignal): Promise<void> | void;
  fetch(signal: AbortSignal): Promise<void>;
}

/**
 * Reports the events of a Job, fetches its run folder, and then removes the run from the cluster.
 * @throws as `receiveJob`, and CodedError NR-RUN-JOB
 */
export async function followJob(job: RunningJob, follower: Follower): Promise<RunReport> {
  const { folder } = follower;
  const receiver: Receiver = { line: lineReader(job, follower), fetch: (signal) => job.fetchFolder(folder, signal) };
  const exit = await receiveJob(job, follower, receiver);
  if (existsSync(join(folder, "run.json"))) return readRunDocuments(folder).report;
  throw noVerdictError(exit);
}

export function noVerdictError(exit: ProgramExit): CodedError {
  const how = exit.outOfMemory ? "out of memory" : (exit.signal ?? `exit code ${exit.code}`);
  return new CodedError("NR-RUN-JOB", `the runner in the cluster ended without a verdict: ${how}`, {
    hint: exit.outOfMemory
      ? MEMORY_HINT
      : "The Job receives only the scenario file and its imports. Pack other files with nomos-run bundle --asset.",
  });
}

/**
 * Passes a Job's output and files to the receiver, and then removes the Job from the cluster.
 * @throws CodedError NR-RUN-DETACHED if the Job stays in the cluster; NR-RUN-LEFTOVER, NR-K8S-*
 */
export async function receiveJob(job: RunningJob, client: JobClient, receiver: Receiver): Promise<ProgramExit> {
  const remove = () => orAbort(removeJob(job), client.interrupts.second);
  const exit = await receive(job, client, receiver).catch(async (cause: unknown) => {
    if (systemCode(cause) === "NR-K8S-REMOVED") {
      await remove();
      throw cause;
    }
    const hint = `Get its verdict and its folder with: nomos-run follow ${job.place.runId}`;
    throw new CodedError("NR-RUN-DETACHED", `the run stays in the cluster: ${errorText(cause)}`, { hint, cause });
  });
  await remove();
  return exit;
}

async function receive(job: RunningJob, client: JobClient, receiver: Receiver): Promise<ProgramExit> {
  const { interrupts, interruptsOn, context } = client;
  const leave = new AbortController();
  const signal = AbortSignal.any([leave.signal, interrupts.second]);
  const onSignal = () => {
    if (!interruptsOn.includes(interrupts.signal)) return leave.abort(interrupts.first.reason);
    job.interrupt(signal).catch((thrown: unknown) => leave.abort(thrown));
  };
  if (interrupts.first.aborted) onSignal();
  interrupts.first.addEventListener("abort", onSignal);
  const notes = notesTo(context.errors);
  const away = (problem: string | null) =>
    problem === null
      ? notes.info("the connection to the Job is back")
      : notes.warn(`waiting for the Job, which goes on by itself: ${printable(problem)}`);
  try {
    const exit = await job.follow({ line: (text) => receiver.line(text, signal), away }, signal);
    await receiver.fetch(signal);
    return exit;
  } finally {
    interrupts.first.removeEventListener("abort", onSignal);
  }
}

/** Passes on each event once and in order. The pod keeps only its latest output, so older events come from their file. */
function lineReader(job: RunningJob, { folder, context, onEvent }: Follower) {
  let next = 0;
  const pass = async (event: RunEvent | null) => {
    if (!event || event.seq < next) return;
    next = event.seq + 1;
    await onEvent(event);
  };
  return async (line: string, signal: AbortSignal) => {
    const event = eventOf(line);
    if (event && event.seq > next) {
      await job.fetchFile("events.ndjson", folder, signal);
      for (const older of eventLines(join(folder, "events.ndjson"))) await pass(eventOf(older));
    }
    if (event) await pass(event);
    else if (!line.startsWith('{"type":"result"')) context.errors.write(`${printableOutput(line)}\n`);
  };
}

function eventOf(line: string): RunEvent | null {
  return line.startsWith('{"v":1,"seq":') ? (jsonOrNull(line) as RunEvent | null) : null;
}

async function removeJob({ api, place }: RunningJob): Promise<void> {
  checkRemoved((await sweepCluster(api, place)).left.map(({ what }) => what));
}

/** @throws CodedError NR-RUN-LEFTOVER */
export function checkRemoved(left: readonly string[]): void {
  if (left.length === 0) return;
  throw new CodedError("NR-RUN-LEFTOVER", `the teardown failed to remove ${left.join(", ")}`, {
    hint: "Remove the leftovers with: nomos-run clean",
  });
}
