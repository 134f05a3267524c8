import { availableParallelism, freemem, loadavg, totalmem } from "node:os";
import { measureProcessors } from "./machine-load.ts";
import { systemClock } from "./system-clock.ts";

/** The CPUs and memory that this program may use. */
export interface Machine {
  readonly cpus: number;
  freeBytes(): number;
  /**
   * Starts a measurement. The returned function gives how many of `cpus` have been busy since then, counting all
   * programs.
   */
  measure(): () => number;
}

/** A container that was throttled for this share of the time has used up its CPU quota. */
const HELD_BACK = 0.1;

export function thisMachine(): Machine {
  const cpus = Math.min(availableParallelism(), measureProcessors()()?.quotaCpus ?? Number.POSITIVE_INFINITY);
  return {
    cpus,
    // Outside Linux, assume that half of the memory is free, because those systems count their file cache as used.
    freeBytes: () => (process.platform === "linux" ? process.availableMemory?.() || freemem() : totalmem() / 2),
    measure() {
      const since = systemClock.now();
      const measured = measureProcessors();
      return () => {
        const load = measured();
        if (!load) return loadavg()[0] ?? 0;
        if ((load.heldBackMs ?? 0) > HELD_BACK * (systemClock.now() - since)) return cpus;
        const idle = (load.cores * (100 - load.busyPercent - load.stolenPercent)) / 100;
        return Math.max(0, cpus - idle);
      };
    },
  };
}
