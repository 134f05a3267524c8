import type { Clock } from "../../core/clock.ts";
import { formatDuration } from "../../core/duration.ts";
import { CodedError } from "../../core/errors.ts";
import type { EventData } from "../../model/events.ts";
import { ownErrorText } from "../own-error-text.ts";
import type { Run } from "../run.ts";
import type { Window } from "../window.ts";

/** Time limit for workloads to stop after the drive has ended. */
const WORKLOAD_STOP_MS = 30_000;

/** Workloads that failed or were abandoned, with one line for each. */
export interface Driven {
  readonly failures: readonly string[];
  /** Workloads that did not stop in time. What they did afterwards is unknown. */
  readonly abandoned: readonly string[];
}

/** Creates the abort reason for the end of the drive. A workload that rejects with it has not failed. */
function driveEnded(): CodedError {
  return new CodedError("NR-CORE-INTERRUPTED", "the drive has ended");
}

/**
 * Runs all workloads for the planned time, even if they finish early. A workload that rejects ends the drive, because
 * the run can no longer show what it was meant to show.
 * @throws CodedError what a workload rejected with, if it is coded: the machine failed, not the network under test
 */
export async function drive(run: Run, window: Window): Promise<Driven> {
  const readLoad = run.machine?.measureLoad();
  const driven = await run.stages.run("drive", (signal) => driveWorkloads(run, window, signal));
  const load = readLoad?.();
  if (load) run.recorder.emit("machine.load", load);
  return driven;
}

async function driveWorkloads(
  { clock, recorder }: Run,
  { context, driveEnds, workloads }: Window,
  signal: AbortSignal,
): Promise<Driven> {
  const over = new AbortController();
  const driving = AbortSignal.any([signal, over.signal]);
  const failures: string[] = [];
  let broken: CodedError | undefined;

  const running = new Set(workloads.map(({ name }) => name));
  const end = (workload: string, outcome: EventData<"workload.ended">["outcome"], why: string) => {
    // An abandoned workload has already ended for the run, whatever it does later.
    if (running.delete(workload)) recorder.emit("workload.ended", { workload, outcome, why, figures: {} });
  };

  const work = workloads.map(async (workload) => {
    const { name } = workload;
    try {
      await workload.start(context(name, driving));
      end(name, "done", "");
    } catch (thrown) {
      if (driving.aborted && thrown === driving.reason) return end(name, "done", "the drive ended");
      if (!running.has(name)) return;
      const why = ownErrorText(thrown);
      if (thrown instanceof CodedError) broken ??= thrown;
      failures.push(`workload ${name} failed: ${why}`);
      end(name, "failed", why);
      over.abort(driveEnded());
    }
  });

  try {
    await clock.sleep(Math.max(0, driveEnds - clock.now()), driving);
  } catch (thrown) {
    if (signal.aborted) throw thrown;
  }
  over.abort(driveEnded());
  await settleWithin(clock, WORKLOAD_STOP_MS, Promise.all(work), signal);
  const abandoned = [...running].map((name) => abandonedText(name, ABANDONED));
  for (const name of running) end(name, "cancelled", ABANDONED);
  if (broken) throw broken;
  return { failures, abandoned };
}

const ABANDONED = `it did not stop within ${formatDuration(WORKLOAD_STOP_MS)} of the end of the drive, although its signal had aborted`;

/** Describes an abandoned workload in one line. */
export function abandonedText(workload: string, why: string): string {
  return `workload ${workload} was abandoned: ${why}`;
}

/** Waits at most `ms` for work whose signal has aborted. Work that is still running then is abandoned. */
async function settleWithin(clock: Clock, ms: number, work: Promise<unknown>, signal: AbortSignal): Promise<void> {
  const done = new AbortController();
  try {
    await Promise.race([work, clock.sleep(ms, AbortSignal.any([done.signal, signal]))]);
  } finally {
    done.abort();
  }
}
