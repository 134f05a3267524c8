/** Reads from the nodes' streams when each node applied each block. */

import { getOrMake } from "../../../core/get-or-make.ts";
import type { HeaderId } from "../../chain/types.ts";
import type { EventOf, RunEvent } from "../../events/events.ts";
import type { Evidence } from "../../expectation.ts";
import { between, exactly, type Measured, streamGapMs } from "../measured.ts";
import type { SeenEvent } from "./chain.ts";
import { foldLeaders } from "./leaders.ts";
import { shared } from "./shared.ts";
import { slotStart, type Window } from "./window.ts";

export type AppliedEvent = EventOf<"block.applied" | "blocks.streamed">;

export function isApplied(event: RunEvent): event is AppliedEvent {
  return event.type === "block.applied" || event.type === "blocks.streamed";
}

/** Returns each node's first line about each block, by block and then by node, in chronological order. */
export const foldApplied = shared((events): ReadonlyMap<HeaderId, ReadonlyMap<string, AppliedEvent>> => {
  const applied = new Map<HeaderId, Map<string, AppliedEvent>>();
  for (const event of events) {
    if (!isApplied(event)) continue;
    const lines = getOrMake(applied, event.block, () => new Map<string, AppliedEvent>());
    if (!lines.has(event.node)) lines.set(event.node, event);
  }
  return applied;
});

/** Returns when a stream or a poll first showed a block. */
export function firstSeenAt(events: readonly RunEvent[], { block, t }: Pick<SeenEvent, "block" | "t">): number {
  const [line] = foldApplied(events).get(block)?.values() ?? [];
  return Math.min(t, line?.t ?? t);
}

/** Returns when a block was made. The time comes from its leader's log, else from its leader's stream, else its slot. */
export function timeMade(
  { events, plan }: Pick<Evidence, "events" | "plan">,
  window: Window,
  block: SeenEvent,
): Measured {
  const [start, seenAt] = [slotStart(window, block.slot), firstSeenAt(events, block)];
  const { leaders = [], at = null } = foldLeaders(events).get(block.block) ?? {};
  // A logged time outside these limits comes from a machine whose clock differs from ours.
  if (at !== null && at >= start && at <= seenAt) return exactly(at);
  const lines = foldApplied(events).get(block.block);
  if (leaders.some((leader) => lines?.get(leader)?.t === seenAt))
    return between(seenAt - streamGapMs(plan), seenAt, seenAt, "streamed");
  return between(start, Math.min(start, seenAt), seenAt, "polled");
}
