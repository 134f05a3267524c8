import type { ProcessUsage } from "../../../model/backend/cluster.ts";

/** The fields of Docker's stats response that we use. They are missing or 0 once the container has exited. */
export interface ContainerStatistics {
  readonly cpu_stats?: { readonly cpu_usage?: { readonly total_usage?: number } };
  readonly memory_stats?: { readonly stats?: Partial<Readonly<Record<string, number>>> };
}

/** Returns the resource usage of a running container; null if it has ended. */
export function usageOf({ cpu_stats: cpu, memory_stats: memory }: ContainerStatistics): ProcessUsage | null {
  const held = memory?.stats;
  // Control groups v1 and v2 use different names.
  const own = held?.["total_rss"] ?? held?.["anon"];
  const used = cpu?.cpu_usage?.total_usage;
  // Zero usage means that the container has exited, because a running one has always used some memory and CPU time.
  if (!own || !used) return null;
  const mapped = held?.["total_mapped_file"] ?? held?.["file_mapped"] ?? 0;
  return { cpuSeconds: used / 1e9, residentBytes: own + mapped, privateBytes: own };
}
