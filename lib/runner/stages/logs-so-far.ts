import type { EventSink, RunEvent } from "../../model/events/events.ts";
import type { Window } from "../window.ts";

/** Adds the events that these expectations derive from the logs so far. The run itself records those only at its end. */
export function withLogs<Recorded extends { readonly events: readonly RunEvent[] }>(
  recorded: Recorded,
  window: Window,
  names: readonly string[],
  signal: AbortSignal,
): Recorded {
  const all = [...recorded.events];
  const events: EventSink = {
    emit(type, data) {
      const { seq = 0, t = 0 } = all.at(-1) ?? {};
      all.push({ v: 1, seq: seq + 1, t, type, ...data } as RunEvent);
    },
  };
  for (const planned of window.expectations) {
    const { name } = planned.expectation;
    if (names.includes(name)) planned.readLogs?.(Object.assign(window.context(name, signal), { events }));
  }
  return { ...recorded, events: all };
}
