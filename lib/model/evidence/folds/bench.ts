import type { EventData, RunEvent } from "../../events/events.ts";

export type BenchCase = EventData<"bench.measured"> & { readonly failedRounds: number };

/** Merges the benchmark rounds of each node, endpoint and phase, and keeps the last failure. */
export function foldBench(events: readonly RunEvent[]): readonly BenchCase[] {
  const joined = new Map<string, BenchCase>();
  for (const event of events) {
    if (event.type !== "bench.measured") continue;
    const { node, endpoint, phase } = event;
    const key = `${node} ${endpoint} ${phase}`;
    const before = joined.get(key);
    const samplesMs = [...(before?.samplesMs ?? []), ...event.samplesMs];
    const failedRounds = (before?.failedRounds ?? 0) + Number(event.failure !== null);
    joined.set(key, {
      node,
      endpoint,
      phase,
      samplesMs,
      failedRounds,
      failure: event.failure ?? before?.failure ?? null,
    });
  }
  return [...joined.values()];
}
