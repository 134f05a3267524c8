import { waitedMs } from "../../lib/host/machine/machine-load.ts";
import { systemClock } from "../../lib/host/machine/system-clock.ts";

/** Pause between two readings, in ms. */
const READ_MS = 20;
/**
 * The longest interval between two readings that still counts. A longer one means that the machine or this process
 * stalled.
 */
const MOST_MS = 100;

/**
 * Measures time without the machine's delays, for limits that must hold on a busy machine too. It leaves out the time in
 * which the machine stood still, or in which the observed processes waited for a processor.
 */
export class Stopwatch {
  readonly #waits = new Map<number, number>();
  #last = systemClock.now();
  #ms = 0;

  /** Returns the time since the start, in ms. Call it every few hundredths of a second. */
  read(observed: readonly number[]): number {
    const now = systemClock.now();
    const late = Math.max(0, now - this.#last - MOST_MS);
    const held = Math.max(0, ...observed.map((pid) => this.#waitedSince(pid)));
    this.#ms += now - this.#last - Math.max(late, held);
    this.#last = now;
    return this.#ms;
  }

  #waitedSince(pid: number): number {
    const before = this.#waits.get(pid);
    const waited = waitedMs(pid) ?? before ?? 0;
    this.#waits.set(pid, waited);
    return waited - (before ?? waited);
  }
}

/** Returns how long a process needs for some work, in ms, without the machine's delays. */
export async function timeOf(pid: number, work: Promise<unknown>): Promise<number> {
  const watch = new Stopwatch();
  const over = new AbortController();
  const end = () => over.abort();
  work.then(end, end);
  while (!over.signal.aborted) {
    watch.read([pid]);
    await systemClock.sleep(READ_MS, over.signal).catch(() => undefined); // The work is done.
  }
  return watch.read([pid]);
}
