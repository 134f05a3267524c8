/** Starts extra tests while the running ones are only waiting. A slow or busy machine gets no extra tests. */
import { availableParallelism, cpus } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";

/** The time over which the load is measured. It is long enough to include the start of the previous test. */
const LOOK_MS = 3_000;
/** Above this share of CPU time, another test only slows down those that must keep up with real time. */
const MOST_BUSY = 0.8;

/** The CPU time of all processors so far, in ms. Work of low priority doesn't count, because it gives way. */
const busyMs = () => cpus().reduce((sum, { times }) => sum + times.user + times.sys + times.irq, 0);

/** Watches the machine for a moment, and returns true if it has room for another test. */
export async function hasRoom(over: AbortSignal): Promise<boolean> {
  const before = busyMs();
  await sleep(LOOK_MS, undefined, { signal: over }).catch(() => undefined); // The caller checks the signal.
  return busyMs() - before < MOST_BUSY * LOOK_MS * availableParallelism();
}

interface Spare {
  /** The most items that are worked on at once. */
  readonly most: number;
  /** Aborts when the usual workers have finished. */
  readonly over: AbortSignal;
  readonly isIdle: (over: AbortSignal) => Promise<boolean>;
}

/**
 * Starts one more item from the queue each time the machine is found idle. Resolves when all those items have ended.
 */
export async function workWhileIdle<T>(
  queue: Iterator<T>,
  { most, over, isIdle }: Spare,
  work: (item: T) => Promise<void>,
): Promise<void> {
  const running = new Set<Promise<void>>();
  while (most > 0 && !over.aborted) {
    if (running.size === most) await Promise.race(running);
    if (!(await isIdle(over))) continue;
    const next = queue.next();
    if (next.done) break;
    const working: Promise<void> = work(next.value).finally(() => running.delete(working));
    running.add(working);
  }
  await Promise.all(running);
}
