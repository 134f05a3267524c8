import { readdirSync } from "node:fs";
import { join } from "node:path";
import { sum, sumBy } from "../../core/statistics/sum.ts";
import type { EventData } from "../../model/events/events.ts";
import { foldersAbove } from "../files/paths.ts";
import { readSystemFile } from "./system-file.ts";

/** CPU times summed over all cores since boot, in ticks. */
interface ProcessorTimes {
  readonly cores: number;
  readonly all: number;
  readonly idle: number;
  readonly stolen: number;
}

/**
 * Starts measuring CPU load. The returned function gives the load since this call, or null if `/proc/stat` can't be
 * read. That load covers the whole host, so the result also includes this program's CPU quota, if it has one.
 */
export function measureProcessors(): () => EventData<"machine.load"> | null {
  const before = processorTimes();
  const heldBefore = processorQuota()?.heldBackMs ?? 0;
  return () => {
    const after = processorTimes();
    const quota = processorQuota();
    if (!before || !after) return null;
    const all = after.all - before.all;
    const percent = (ticks: number) => (all <= 0 ? 0 : Math.round((1_000 * ticks) / all) / 10);
    const stolen = after.stolen - before.stolen;
    const busy = all - stolen - (after.idle - before.idle);
    return {
      cores: after.cores,
      busyPercent: percent(busy),
      stolenPercent: percent(stolen),
      ...(quota && { quotaCpus: quota.cpus, heldBackMs: Math.round(quota.heldBackMs - heldBefore) }),
    };
  };
}

/** The first line of `/proc/stat`: user, nice, system, idle, iowait, irq, softirq, steal (proc(5)). */
function processorTimes(): ProcessorTimes | null {
  const lines = readSystemFile("/proc/stat")?.split("\n");
  if (!lines) return null;
  // Skip the guest fields, because user and nice already include them.
  const ticks = (lines[0] ?? "").trim().split(/\s+/).slice(1, 9).map(Number);
  const [idle = 0, waiting = 0, , , stolen = 0] = ticks.slice(3);
  const all = sum(ticks);
  return { cores: lines.filter((line) => /^cpu\d/.test(line)).length, all, idle: idle + waiting, stolen };
}

/** The CPU quota of this process and its children, and how long it has throttled them so far. */
interface ProcessorQuota {
  /** The quota as a number of CPUs. */
  readonly cpus: number;
  readonly heldBackMs: number;
}

/**
 * The tightest processor quota that applies to this process, in cgroups v1 or v2; null when there is none or none can
 * be read.
 */
function processorQuota(): ProcessorQuota | null {
  const quotas = ownGroups().flatMap(({ root, path }) =>
    [path, ...foldersAbove(path)].flatMap((group) => quotaOf(join(root, group)) ?? []),
  );
  return quotas.toSorted((a, b) => a.cpus - b.cpus)[0] ?? null;
}

/** Finds the cgroups that can limit processors in `/proc/self/cgroup`, as `0::/path` or `1:cpu,cpuacct:/path`. */
function ownGroups(): { root: string; path: string }[] {
  return (readSystemFile("/proc/self/cgroup") ?? "").split("\n").flatMap((line) => {
    const [, id, controllers = "", path = "/"] = /^(\d+):([^:]*):(.*)$/.exec(line) ?? [];
    if (id === "0") return [{ root: "/sys/fs/cgroup", path }];
    return controllers.split(",").includes("cpu") ? [{ root: "/sys/fs/cgroup/cpu", path }] : [];
  });
}

function quotaOf(folder: string): ProcessorQuota | null {
  const [allowed, period] = (
    readSystemFile(join(folder, "cpu.max")) ??
    `${readSystemFile(join(folder, "cpu.cfs_quota_us"))} ${readSystemFile(join(folder, "cpu.cfs_period_us"))}`
  )
    .split(/\s+/)
    .map(Number);
  // `max` and -1 mean that there is no quota.
  if (!allowed || !period || !(allowed > 0)) return null;
  const [, unit, count] = /^throttled_(usec|time) (\d+)$/m.exec(readSystemFile(join(folder, "cpu.stat")) ?? "") ?? [];
  return { cpus: allowed / period, heldBackMs: Number(count ?? 0) / (unit === "usec" ? 1e3 : 1e6) };
}

/**
 * Returns how long a thread has waited for a processor since its start, in ms, from `/proc/ID/schedstat`; null if it has
 * ended or the system doesn't measure it.
 * @param id a thread, or a process, which means its main thread
 */
export function waitedMs(id: number | "self"): number | null {
  const waited = Number(readSystemFile(`/proc/${id}/schedstat`)?.split(" ")[1]);
  return Number.isFinite(waited) ? waited / 1e6 : null;
}

/** Measures how long programs wait for a processor. */
export class ProcessorWaits {
  /** The CPU wait time of each thread at the last call. */
  #known = new Map<number, number>();

  /**
   * Returns the average wait since the last call; null if the system measures it for none of the programs.
   * @param programs the processes of each program
   */
  meanMs(programs: readonly (readonly number[])[]): number | null {
    const before = this.#known;
    // Threads come and go, so remember only those that still exist.
    this.#known = new Map();
    const sinceLast = (thread: number) => {
      const waited = waitedMs(thread);
      if (waited === null) return [];
      this.#known.set(thread, waited);
      return [waited - (before.get(thread) ?? waited)];
    };
    const measured = programs.map((pids) => pids.flatMap(threadsOf).flatMap(sinceLast)).filter((all) => all.length > 0);
    if (measured.length === 0) return null;
    // Use the thread that waited longest for a CPU, because some threads are always idle, such as a node's main thread.
    return sumBy(measured, (threads) => Math.max(0, ...threads)) / measured.length;
  }
}

/** Returns the thread ids of a process; empty if it has exited or the system doesn't list them. */
function threadsOf(pid: number): readonly number[] {
  try {
    return readdirSync(`/proc/${pid}/task`).map(Number);
  } catch {
    return [];
  }
}

/**
 * Finds the processes of local containers by searching their cgroup paths for the container ids. This scans every
 * process, so call it once for all containers.
 */
export function processesOfContainers(ids: readonly string[]): ReadonlyMap<string | undefined, readonly number[]> {
  const pids = ids.length === 0 ? [] : readdirSync("/proc").map(Number).filter(Number.isInteger);
  return Map.groupBy(pids, (pid) => {
    const group = readSystemFile(`/proc/${pid}/cgroup`) ?? "";
    return ids.find((id) => group.includes(id));
  });
}
