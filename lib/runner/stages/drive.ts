import type { Clock } from "../../core/clock.ts";
import { formatDuration } from "../../core/duration.ts";
import { CodedError } from "../../core/errors.ts";
import type { EventData } from "../../model/events/events.ts";
import { hasSteps } from "../../model/steps.ts";
import type { Workload } from "../../model/workload.ts";
import { type EarlyEnd, untilEarlyEnd } from "../early-end.ts";
import { ownError } from "../own-error-text.ts";
import type { Network, Run } from "../run.ts";
import { stepsWorkload } from "../steps.ts";
import type { Window } from "../window.ts";

/** The time that workloads get to stop after the scenario's duration has ended. */
const WORKLOAD_STOP_MS = 30_000;

/** Creates the abort reason for the end of the scenario's duration. A workload that rejects with it has not failed. */
function driveEnded(): CodedError {
  return new CodedError("NR-CORE-INTERRUPTED", "the drive has ended");
}

/**
 * Runs all workloads for the planned time, even if they finish early, or until the plan's steps end or its failure is
 * certain. A workload that rejects ends this stage, because the run can no longer show what it was meant to show.
 * @throws CodedError a workload's coded error, which means that the environment failed, not the network under test
 */
export async function drive(run: Run, network: Network, window: Window, early: EarlyEnd): Promise<void> {
  const readLoad = run.machine?.measureLoad();
  await run.stages.run("drive", (signal) => driveWorkloads(run, network, window, early, signal));
  const load = readLoad?.();
  if (load) run.recorder.emit("machine.load", load);
}

async function driveWorkloads(
  run: Run,
  network: Network,
  window: Window,
  early: EarlyEnd,
  signal: AbortSignal,
): Promise<void> {
  const { clock, plan, recorder } = run;
  const { context, driveEnds } = window;
  const steps = hasSteps(plan) ? stepsWorkload(run, network) : undefined;
  const workloads = steps ? [steps, ...window.workloads] : window.workloads;
  const over = new AbortController();
  const driving = AbortSignal.any([signal, over.signal]);
  let broken: CodedError | undefined;

  const running = new Set(workloads.map(({ name }) => name));
  const end = (workload: string, outcome: EventData<"workload.ended">["outcome"], why: string, place = {}) => {
    // Record only a workload's first outcome. One that didn't stop in time counts as ended, whatever it does later.
    if (running.delete(workload)) recorder.emit("workload.ended", { workload, outcome, why, figures: {}, ...place });
  };

  const driveOne = async (workload: Workload) => {
    const { name } = workload;
    try {
      // If the scenario's steps start the nodes, other workloads must wait until the network has made a block.
      if (workload !== steps && plan.topology.startedBySteps) await firstBlock(run, network, driving);
      await workload.start(context(name, driving));
      end(name, "done", "");
    } catch (thrown) {
      if (driving.aborted && thrown === driving.reason) return end(name, "done", "the drive ended");
      if (!running.has(name)) return;
      if (thrown instanceof CodedError) broken ??= thrown;
      const { text, ...place } = ownError(thrown);
      end(name, "failed", text, place);
      over.abort(driveEnded());
    }
  };
  const work = workloads.map(async (workload) => {
    await driveOne(workload);
    if (workload === steps) over.abort(driveEnded());
    else window.resend(workload);
  });

  try {
    await untilEarlyEnd(early, driving, (inner) => clock.sleep(Math.max(0, driveEnds - clock.now()), inner));
  } catch (thrown) {
    if (signal.aborted) throw thrown;
  }
  over.abort(driveEnded());
  await settleWithin(clock, WORKLOAD_STOP_MS, Promise.all(work), signal);
  for (const name of running) end(name, "cancelled", ABANDONED);
  if (broken) throw broken;
}

/**
 * Waits for the chain's first block. It needs no timeout, because the signal aborts when the scenario's duration ends.
 */
async function firstBlock({ clock, plan }: Run, { feed }: Network, signal: AbortSignal): Promise<void> {
  while (!plan.customNodeKind && feed.head().height === 0) await clock.sleep(plan.consensus.slotMs / 4, signal);
}

const ABANDONED = `it did not stop within ${formatDuration(WORKLOAD_STOP_MS)} of the end of the drive, although its signal had aborted`;

/** Waits at most `ms` for work whose signal has aborted. Work that is still running then is abandoned. */
async function settleWithin(clock: Clock, ms: number, work: Promise<unknown>, signal: AbortSignal): Promise<void> {
  const done = new AbortController();
  try {
    await Promise.race([work, clock.sleep(ms, AbortSignal.any([done.signal, signal]))]);
  } finally {
    done.abort();
  }
}
