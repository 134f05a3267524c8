import type { EventData, RunEvent } from "../../model/events.ts";

/** Joins the rounds of each node, endpoint and phase. Keeps the last failure. */
export function foldBench(events: readonly RunEvent[]): readonly EventData<"bench.measured">[] {
  const joined = new Map<string, EventData<"bench.measured">>();
  for (const { node, endpoint, phase, samplesMs, failure } of events.filter(
    (event) => event.type === "bench.measured",
  )) {
    const key = `${node} ${endpoint} ${phase}`;
    const before = joined.get(key);
    joined.set(key, {
      node,
      endpoint,
      phase,
      samplesMs: [...(before?.samplesMs ?? []), ...samplesMs],
      failure: failure ?? before?.failure ?? null,
    });
  }
  return [...joined.values()];
}
