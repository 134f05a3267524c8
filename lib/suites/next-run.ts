import { type Capacity, demandOf } from "./capacity.ts";
import type { PreparedRun } from "./prepared-run.ts";
import type { Schedule } from "./schedule.ts";

/** A run that has begun. Disposing of it gives its room on the machine back. */
interface Turn extends Disposable {
  readonly run: PreparedRun;
}

/**
 * Begins the next run as soon as the machine has room for it. Resolves with null if no run is left, or if the command
 * has stopped meanwhile.
 * @param capacity absent if the user has chosen the number of jobs
 */
export async function nextRun(
  schedule: Schedule,
  capacity: Capacity | undefined,
  isStopped: () => boolean,
  signal: AbortSignal,
): Promise<Turn | null> {
  for (;;) {
    const next = isStopped() || signal.aborted ? undefined : schedule.peek();
    if (!next) return null;
    const room = capacity?.reserve(demandOf(next.resolved.plan, next.proofMs));
    if (room !== null) return { run: schedule.take() ?? next, [Symbol.dispose]: () => room?.[Symbol.dispose]() };
    await capacity?.changed(signal);
  }
}
