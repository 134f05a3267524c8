import type { EventData, EventSink } from "../model/events/events.ts";
import { failedStep } from "../model/evidence/folds/steps.ts";
import { StepRunner } from "../workloads/steps/steps.ts";
import type { Network, Run } from "./run.ts";
import { stepHost } from "./steps.ts";

/** Pauses the run so that the user can inspect the network, if a step has failed and a pause was requested. */
export async function pauseAfterFailure(run: Run, network: Network): Promise<void> {
  const { onPause, recorder, signal } = run;
  const failed = onPause && failedStep(recorder.events);
  if (!failed?.ended?.failure) return;
  let onWait: (seen: string) => void = () => undefined;
  // Commands that the user types during a pause aren't part of the test, so their step events aren't recorded. Their
  // effects on the nodes still are.
  const events: EventSink = {
    emit(type, data) {
      if (type === "step.waiting") onWait((data as EventData<"step.waiting">).seen);
      if (!type.startsWith("step.")) recorder.emit(type, data);
    },
  };
  const over = new AbortController();
  const host = stepHost(run, network, Number.POSITIVE_INFINITY, AbortSignal.any([signal, over.signal]));
  const runner = new StepRunner({
    ...host,
    ctx: Object.create(host.ctx, { events: { value: events } }),
    isPaused: true,
  });
  try {
    await onPause?.({
      failure: failed.ended.failure,
      source: failed.source,
      folder: run.folder.path,
      isSimulated: run.deployer.simulate !== undefined,
      nodes: network.cluster.nodes().map(({ planned, state }) => ({ name: planned.name, state })),
      signal,
      outside: host.outside,
      command(work, listener) {
        onWait = listener;
        return runner.command(work);
      },
    });
  } finally {
    over.abort();
  }
}
