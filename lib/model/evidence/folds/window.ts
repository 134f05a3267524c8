import type { RunEvent } from "../../events/events.ts";

/** The part of a run that expectations judge. */
export interface Window {
  /** First and last judged slot, both included. */
  readonly fromSlot: number;
  readonly toSlot: number;
  /** Height of the canonical chain when the window opened. */
  readonly fromHeight: number;
  /** Times when the window opened and closed, in ms on the run's clock. */
  readonly openedAt: number;
  readonly closedAt: number;
  /** Sequence numbers of the events that opened and closed the window. Most checks ignore later events. */
  readonly openedSeq: number;
  readonly closedSeq: number;
  /** Time of slot 0 on the run's clock, and the length of a slot, both in ms. */
  readonly chainStart: number;
  readonly slotMs: number;
}

/** The window, or the reason why the stream has none. */
export type WindowSearch = { readonly window: Window } | { readonly missing: string };

/** Finds the judged window. A run that ended before the end of its settle stage has none. */
export function findWindow(events: readonly RunEvent[]): WindowSearch {
  if (events.length === 0) return { missing: "the event stream is empty" };
  const scheduled = events.find((event) => event.type === "chain.scheduled");
  if (!scheduled) return { missing: "the run ended before its chain was scheduled" };
  const opened = events.find((event) => event.type === "window.opened");
  if (!opened) return { missing: "the run ended before its judged window was opened" };
  const closed = events.find((event) => event.type === "window.closed");
  if (!closed) return { missing: "the run ended before its judged window was closed" };
  return {
    window: {
      fromSlot: opened.slot,
      toSlot: closed.slot,
      fromHeight: opened.height,
      openedAt: opened.t,
      closedAt: closed.t,
      openedSeq: opened.seq,
      closedSeq: closed.seq,
      chainStart: scheduled.chainStart,
      slotMs: scheduled.slotMs,
    },
  };
}

/** Lists the judged slots. */
export function slotsOf({ fromSlot, toSlot }: Pick<Window, "fromSlot" | "toSlot">): readonly number[] {
  return Array.from({ length: Math.max(0, toSlot - fromSlot + 1) }, (_, i) => fromSlot + i);
}

export type SlotClock = Pick<Window, "chainStart" | "slotMs">;

export function slotAt({ chainStart, slotMs }: SlotClock, t: number): number {
  return Math.floor((t - chainStart) / slotMs);
}

export function slotStart({ chainStart, slotMs }: SlotClock, slot: number): number {
  return chainStart + slot * slotMs;
}
