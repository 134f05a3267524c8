import type { RunEvent } from "../../events/events.ts";
import type { PlannedNode } from "../../plan.ts";
import { awayTimes, isUnplannedSilence, NOTICE_MS, type Span } from "./away.ts";
import { STARVED_PERCENT } from "./machine-trouble.ts";
import type { Window } from "./window.ts";

/** A period of the judged window in which a node didn't answer, although the run had neither stopped nor paused it. */
export interface Silence extends Span {
  readonly node: string;
  /** The error of the first request that failed. */
  readonly why: string;
  /** True if the node was still silent when the window closed. */
  readonly isOpen: boolean;
}

/** Returns the unplanned silences, the longest first. Each counts from the time at which it was noticed. */
export function foldSilences(
  events: readonly RunEvent[],
  nodes: readonly PlannedNode[],
  { openedAt, closedAt, closedSeq }: Window,
): readonly Silence[] {
  const failures = events.filter((event) => event.type === "node.reachable").filter(({ reachable }) => !reachable);
  const silences = [...awayTimes(events, nodes, closedSeq)].flatMap(([node, absences]) =>
    absences
      .filter((absence) => isUnplannedSilence(absence, absences) && absence.to > openedAt)
      .map(({ from, to }) => ({
        node,
        from: Math.max(openedAt, from + NOTICE_MS),
        to: Math.min(closedAt, to),
        why: failures.find((one) => one.node === node && one.t - NOTICE_MS === from)?.why ?? "no answer",
        isOpen: to > closedAt,
      })),
  );
  return silences.sort((a, b) => b.to - b.from - (a.to - a.from));
}

/** Returns the part of a silence that the machine doesn't explain, in ms: it neither stood still nor starved the nodes. */
export function unexplainedMs(events: readonly RunEvent[], { from, to }: Span): number {
  const shared = (event: { t: number; ms: number }, end: number) =>
    Math.max(0, Math.min(end, event.t) - Math.max(from - NOTICE_MS, event.t - event.ms));
  // Nobody knows how long an API server needs to reach every node again, so only the time before its outage counts.
  let end = to;
  for (const event of events)
    if (event.type === "backend.away" && shared(event, to) > 0) end = Math.min(end, event.t - event.ms - NOTICE_MS);
  let left = end - from;
  for (const event of events) {
    const isStarved = event.type === "machine.waits" && event.percent >= STARVED_PERCENT;
    if (isStarved || event.type === "machine.stalled") left -= shared(event, end);
  }
  return Math.max(0, left);
}

/**
 * Returns true if a node fell silent while pods were starved, and answered again later. Requests pile up meanwhile, and
 * working them off can take much longer than the starvation did.
 */
export function isBacklog(events: readonly RunEvent[], { from, isOpen }: Pick<Silence, "from" | "isOpen">): boolean {
  const starves = (event: RunEvent) =>
    event.type === "machine.waits" && event.machine !== undefined && event.percent >= STARVED_PERCENT;
  return !isOpen && events.some((event) => starves(event) && Math.abs(event.t - from) <= NOTICE_MS);
}
