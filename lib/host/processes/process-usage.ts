import { uptime } from "node:os";
import type { ProcessUsage } from "../../model/backend/cluster.ts";
import { wallNow } from "../machine/system-clock.ts";
import { readProc } from "./process-table.ts";
import type { ProcessIdentity } from "./run-marks.ts";

/** USER_HZ, the unit of times in /proc: 100 on every architecture that Node runs on, whatever the kernel's own clock. */
const TICKS_PER_SECOND = 100;

/** Returns the age of a process in ms, accurate to the second. */
export function ageMs({ startTicks }: ProcessIdentity): number {
  if (process.platform === "linux") return (uptime() - startTicks / TICKS_PER_SECOND) * 1_000;
  return wallNow() - startTicks * 1_000;
}

/**
 * Returns the processor time and memory that a process uses, from `/proc/PID/stat` and `/proc/PID/smaps_rollup`; null
 * if it has ended or this system has no such files.
 */
export function processUsage(pid: number): ProcessUsage | null {
  const stat = readProc(pid, "stat");
  const memory = readProc(pid, "smaps_rollup");
  if (stat === null || memory === null) return null;
  // utime and stime are fields 14 and 15 in proc(5); the slice starts at field 3.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return {
    cpuSeconds: (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND,
    residentBytes: bytesOf(memory, "Rss"),
    privateBytes: bytesOf(memory, "Private_Clean") + bytesOf(memory, "Private_Dirty"),
  };
}

function bytesOf(memory: string, field: string): number {
  return 1024 * Number(new RegExp(`^${field}:\\s+(\\d+) kB$`, "m").exec(memory)?.[1] ?? 0);
}
