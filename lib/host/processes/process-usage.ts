import { readdirSync } from "node:fs";
import { uptime } from "node:os";
import type { ProcessUsage } from "../../model/backend/cluster.ts";
import { attempt } from "../files/attempt.ts";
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
 * Returns the processor time, memory, files and threads that a process uses, from its folder in `/proc`; null
 * if it has ended or this system has no such files.
 */
export function processUsage(pid: number): ProcessUsage | null {
  const stat = readProc(pid, "stat");
  const memory = readProc(pid, "smaps_rollup");
  if (stat === null || memory === null) return null;
  // utime, stime and num_threads are fields 14, 15 and 20 in proc(5); the slice starts at field 3.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const files = attempt(() => readdirSync(`/proc/${pid}/fd`));
  const peakBytes = bytesOf(readProc(pid, "status") ?? "", "VmHWM");
  return {
    cpuSeconds: (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND,
    residentBytes: bytesOf(memory, "Rss"),
    privateBytes: bytesOf(memory, "Private_Clean") + bytesOf(memory, "Private_Dirty"),
    ...(peakBytes > 0 && { peakBytes }),
    threads: Number(fields[17]),
    ...(files && { openFiles: files.length }),
  };
}

function bytesOf(memory: string, field: string): number {
  return 1024 * Number(new RegExp(`^${field}:\\s+(\\d+) kB$`, "m").exec(memory)?.[1] ?? 0);
}
