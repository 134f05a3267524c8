import type { RunEvent } from "../../model/events.ts";
import type { PlannedNode } from "../../model/plan.ts";

/** A stretch of time, ms on the run's clock. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/**
 * Maximum time in ms that a node is silent before an observer records it. The observer waits 2 s for an answer and asks
 * again after at most 0.4 s.
 */
export const NOTICE_MS = 2_400;

/** Time for an API server that is back to pass on requests again. */
const RETURN_MS = 5_000;

/** Reasons why a node takes no part; one may begin and end within another. */
export type Cause = "ended" | "paused" | "silent" | "clock";

/** A stretch in which a node took no part, and why. */
export interface Absence extends Span {
  readonly cause: Cause;
}

/** The times when each node was down, paused, silent or had a wrong clock. A node is down until its first answer. */
export function awayTimes(
  events: readonly RunEvent[],
  nodes: readonly PlannedNode[],
  untilSeq: number,
): ReadonlyMap<string, readonly Absence[]> {
  const since = new Map<string, { readonly cause: Cause; readonly node: string; readonly from: number }>(
    nodes.map(({ name }) => [`ended ${name}`, { cause: "ended", node: name, from: Number.NEGATIVE_INFINITY }]),
  );
  const spans = new Map<string, Absence[]>(nodes.map(({ name }) => [name, []]));
  const blind = blindTimes(events);
  const offsets = new Map<string, number>();
  const begins = (cause: Cause, node: string, t: number) => {
    const key = `${cause} ${node}`;
    if (!since.has(key)) since.set(key, { cause, node, from: t });
  };
  const ends = (cause: Cause, node: string, t: number) => {
    const key = `${cause} ${node}`;
    const open = since.get(key);
    const wasUnseen = open?.cause === "silent" && blind.some(({ from, to }) => from <= open.from && t <= to);
    if (open && !wasUnseen) spans.get(node)?.push({ cause, from: open.from, to: t });
    since.delete(key);
  };
  for (const event of events) {
    if (event.seq > untilSeq) break;
    if (event.type === "node.answered")
      for (const cause of ["ended", "silent"] as const) ends(cause, event.node, event.t);
    if (event.type === "node.ended") {
      begins("ended", event.node, event.t);
      // The process has ended, so it is no longer paused or silent.
      for (const cause of ["paused", "silent"] as const) ends(cause, event.node, event.t);
    }
    if (event.type === "node.paused") (event.paused ? begins : ends)("paused", event.node, event.t);
    if (event.type === "node.clock") {
      if (event.offsetMs === 0) ends("clock", event.node, event.t + Math.max(0, offsets.get(event.node) ?? 0));
      else begins("clock", event.node, event.t);
      offsets.set(event.node, event.offsetMs);
    }
    if (event.type === "node.reachable") {
      if (event.reachable) ends("silent", event.node, event.t);
      else begins("silent", event.node, event.t - NOTICE_MS);
    }
  }
  for (const { cause, node, from } of since.values()) {
    spans.get(node)?.push({ cause, from, to: Number.POSITIVE_INFINITY });
  }
  return spans;
}

/** Returns the times when nodes seem silent because the runner's way to them, a cluster's API server, is away. */
function blindTimes(events: readonly RunEvent[]): readonly Span[] {
  const spans: { from: number; to: number }[] = [];
  for (const event of events) {
    if (event.type !== "backend.away") continue;
    // A silence is dated back, and its first failed request may come just before the absence is noticed.
    const span = { from: event.t - event.ms - 2 * NOTICE_MS, to: event.t + RETURN_MS };
    const last = spans.at(-1);
    if (last && span.from <= last.to) last.to = span.to;
    else spans.push(span);
  }
  return spans;
}
