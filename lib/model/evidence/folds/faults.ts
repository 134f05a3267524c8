import type { RunEvent } from "../../events/events.ts";
import type { Draft } from "./start.ts";

/** The last state that a fault reached. */
export type FaultState =
  | "planned"
  | "skipped"
  | "started"
  | "effective"
  | "ineffective"
  | "healed"
  | "unhealed"
  | "unjudged";

/** The history of one planned fault. */
export interface FaultLife {
  readonly fault: string;
  readonly kind: string;
  readonly target: string;
  /** Scheduled time, in ms on the run's clock. */
  readonly intended: number;
  readonly startedAt: number | null;
  readonly effectiveAt: number | null;
  readonly healedAt: number | null;
  readonly state: FaultState;
  /** The last observation, or the reason why the fault was skipped. */
  readonly seen: string;
}

/** Returns every planned fault with its result, in the planned order. */
export function foldFaults(events: readonly RunEvent[]): readonly FaultLife[] {
  const faults = new Map<string, Draft<FaultLife>>();
  for (const event of events) {
    if (event.type === "fault.planned") {
      const { fault, kind, target, at } = event;
      const times = { intended: at, startedAt: null, effectiveAt: null, healedAt: null };
      faults.set(fault, { fault, kind, target, ...times, state: "planned", seen: "" });
    }
    if (!isFaultEvent(event) || event.type === "fault.ended") continue;
    const life = faults.get(event.fault);
    if (!life) continue;
    life.state = event.type.slice("fault.".length) as FaultState;
    if (event.type === "fault.started") life.startedAt = event.t;
    if (event.type === "fault.effective") life.effectiveAt = event.t;
    if (event.type === "fault.healed") life.healedAt = event.t;
    if (event.type === "fault.skipped") life.seen = event.why;
    if ("seen" in event) life.seen = event.seen;
  }
  return [...faults.values()];
}

/** Returns a function that lists the faults that had begun at a time, and from which the nodes had not yet recovered. */
export function faultsAt(events: readonly RunEvent[]): (t: number) => readonly FaultLife[] {
  const faults = foldFaults(events);
  const ends = new Map<string, number>();
  for (const event of events) {
    if (event.type === "fault.ended" || event.type === "fault.healed" || event.type === "fault.unhealed")
      ends.set(event.fault, event.t);
  }
  return (t) =>
    faults.filter(({ fault, startedAt }) => startedAt !== null && startedAt <= t && t <= (ends.get(fault) ?? t));
}

export function isFaultEvent(event: RunEvent): event is Extract<RunEvent, { type: `fault.${string}` }> {
  return event.type.startsWith("fault.");
}
