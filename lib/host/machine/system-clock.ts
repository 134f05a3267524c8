import type { Clock } from "../../core/clock.ts";

/** The maximum delay of `setTimeout` (2^31 - 1 ms). Longer sleeps use several timers. */
const LONGEST_TIMER_MS = 2_147_483_647;

/** Returns the time since this process started. Avoids `performance`, which is slow to load. */
const now = () => process.uptime() * 1_000;

/** The machine's monotonic clock. Its origin is the start of this process. */
export const systemClock = machineClock(true);

/** Like `systemClock`, but its sleeps don't keep the process alive. */
export const backgroundClock = machineClock(false);

function machineClock(keepsAlive: boolean): Clock {
  return {
    now,

    sleep(ms, signal) {
      return new Promise((resolve, reject) => {
        if (signal?.aborted) return reject(signal.reason);
        const due = now() + ms;
        let timer: ReturnType<typeof setTimeout>;
        const onAbort = () => {
          clearTimeout(timer);
          reject(signal?.reason);
        };
        const arm = () => {
          const left = due - now();
          if (left > 0) {
            // Node truncates times to whole milliseconds, so a timer may fire early.
            timer = setTimeout(arm, Math.min(Math.ceil(left), LONGEST_TIMER_MS));
            if (!keepsAlive) timer.unref();
            return;
          }
          signal?.removeEventListener("abort", onAbort);
          resolve();
        };
        signal?.addEventListener("abort", onAbort, { once: true });
        if (ms > 0) arm();
        else timer = setTimeout(arm, 0);
      });
    },
  };
}

/** Returns wall-clock time in ms since 1970. It may jump, so never measure durations with it. */
export function wallNow(): number {
  return Date.now();
}
