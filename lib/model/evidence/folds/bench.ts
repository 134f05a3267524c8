import type { EventData, RunEvent } from "../../events/events.ts";

/** Merges the benchmark rounds of each node, endpoint and phase, and keeps the last failure. */
export function foldBench(events: readonly RunEvent[]): readonly EventData<"bench.measured">[] {
  const joined = new Map<string, EventData<"bench.measured">>();
  for (const event of events) {
    if (event.type !== "bench.measured") continue;
    const { node, endpoint, phase } = event;
    const key = `${node} ${endpoint} ${phase}`;
    const before = joined.get(key);
    const samplesMs = [...(before?.samplesMs ?? []), ...event.samplesMs];
    joined.set(key, { node, endpoint, phase, samplesMs, failure: event.failure ?? before?.failure ?? null });
  }
  return [...joined.values()];
}
