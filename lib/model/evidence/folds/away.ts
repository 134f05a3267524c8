import type { RunEvent } from "../../events/events.ts";
import type { PlannedNode } from "../../plan.ts";

/** A time interval, in ms on the run's clock. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

export function overlap(a: Span, b: Span): boolean {
  return a.from < b.to && a.to > b.from;
}

/** Maximum delay until an unresponsive node is noticed: the 2 s request timeout plus the 0.4 s polling interval. */
export const NOTICE_MS = 2_400;

/** Time that a restarted API server needs before it forwards requests again. */
const RETURN_MS = 5_000;

/** Reasons why a node is unavailable. Several can apply at the same time. */
export type Cause = "ended" | "paused" | "silent" | "clock";

/** A period in which a node was unavailable, and why. */
export interface Absence extends Span {
  readonly cause: Cause;
}

/** Returns when each node was down, paused, unresponsive or had a wrong clock. It is down until it first responds. */
export function awayTimes(
  events: readonly RunEvent[],
  nodes: readonly PlannedNode[],
  untilSeq: number,
): ReadonlyMap<string, readonly Absence[]> {
  const since = new Map<string, { readonly cause: Cause; readonly node: string; readonly from: number }>();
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
  for (const { name } of nodes) begins("ended", name, Number.NEGATIVE_INFINITY);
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

/** A node that is told to stop can be silent for this long before its end is recorded, in ms. */
const STOPPING_MS = 15_000;

/**
 * Returns true for a silence that nothing explains: it began while the node was neither paused, starting nor ending.
 * @param all all absences of the same node
 */
export function isUnplannedSilence({ cause, from, to }: Absence, all: readonly Absence[]): boolean {
  if (cause !== "silent") return false;
  const onset = { from, to: from + NOTICE_MS };
  const explains = (other: Absence) =>
    (other.cause === "paused" || other.cause === "ended") && other.from <= onset.to && other.to >= onset.from;
  const isStopping = to - from <= STOPPING_MS && all.some((other) => other.cause === "ended" && other.from === to);
  return !isStopping && !all.some(explains);
}

/** A node that the run has started or resumed gets this long to answer, in ms. */
const RETURNING_MS = 30_000;

/**
 * Returns the absences that a fault or an exit explains. If a node never answers again after the run has started or
 * resumed it, the fault explains only the beginning of that silence.
 * @param away the result of {@link awayTimes}
 */
export function plannedAbsences(
  away: ReadonlyMap<string, readonly Absence[]>,
  events: readonly RunEvent[],
  untilSeq: number,
): ReadonlyMap<string, readonly Absence[]> {
  const returned = new Map<string, number>();
  for (const event of events) {
    if (event.seq > untilSeq) break;
    if (event.type === "node.started" || (event.type === "node.paused" && !event.paused))
      returned.set(event.node, event.t);
    else if (event.type === "node.ended" || event.type === "node.paused") returned.delete(event.node);
  }
  return new Map(
    [...away].map(([node, all]) => {
      const due = (returned.get(node) ?? Number.POSITIVE_INFINITY) + RETURNING_MS;
      const limited = (one: Absence) =>
        one.cause !== "clock" && one.to === Number.POSITIVE_INFINITY ? { ...one, to: due } : one;
      return [node, all.filter((one) => !isUnplannedSilence(one, all)).map(limited)];
    }),
  );
}

/** Returns the periods in which the runner couldn't reach the pods. Nodes only appear unresponsive during these. */
export function blindTimes(events: readonly RunEvent[]): readonly Span[] {
  const spans: { from: number; to: number }[] = [];
  for (const event of events) {
    if (event.type !== "backend.away") continue;
    // Start early: a node's downtime is backdated, and its requests may fail before the outage is noticed.
    const span = { from: event.t - event.ms - 2 * NOTICE_MS, to: event.t + RETURN_MS };
    const last = spans.at(-1);
    if (last && span.from <= last.to) Object.assign(last, { from: Math.min(last.from, span.from), to: span.to });
    else spans.push(span);
  }
  return spans;
}
