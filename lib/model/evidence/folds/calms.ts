import type { EventOf, RunEvent } from "../../events/events.ts";
import type { PlannedNode } from "../../plan.ts";
import { awayTimes, type Span } from "./away.ts";
import { connectedPeers } from "./peering.ts";
import type { Window } from "./window.ts";

/** A period in which each node is either up or down, each link is either sound or cut, and none of that changes. */
export interface Calm extends Span {
  /** The nodes that are up, each with its neighbours that are up and not cut off. */
  readonly peers: ReadonlyMap<string, readonly string[]>;
  /** Since this time, messages were lost only with their connection. So the nodes know when they have to catch up. */
  readonly soundSince: number;
}

/** Requests that a fault has swallowed are repeated within a slot, but at least within this time, in ms. */
const LEAST_RETRY_MS = 1_000;

/** Returns the calm periods of the window. Pauses, wrong clocks, and slow or lossy links disturb the whole network. */
export function foldCalms(events: readonly RunEvent[], nodes: readonly PlannedNode[], window: Window): Calm[] {
  const { openedAt, closedAt, closedSeq, slotMs } = window;
  const away = awayTimes(events, nodes, closedSeq);
  const absences = [...away.values()].flat();
  const changes = events.filter((event) => event.type === "links.set");
  const links = changes.map((set, i) => ({ ...linksOf(set), from: set.t, to: changes[i + 1]?.t ?? Infinity }));
  const unsound = [
    ...absences.filter(({ cause }) => cause !== "ended"),
    ...links.flatMap(({ from, to, isSound, delayMs }) => (isSound ? [] : { from, to: to + delayMs })),
  ].map(({ from, to }) => ({ from, to: to + Math.max(slotMs, LEAST_RETRY_MS) }));
  const inner = [...absences, ...links, ...unsound].flatMap(({ from, to }) => [from, to]);
  const times = [...new Set([openedAt, closedAt, ...inner.filter((t) => openedAt < t && t < closedAt)])];
  return times
    .sort((a, b) => a - b)
    .flatMap((from, i) => {
      const to = times[i + 1];
      const isNow = (span: Span) => span.from <= from && from < span.to;
      if (to === undefined || unsound.some(isNow)) return [];
      const cut = links.find(isNow)?.cut ?? new Set<string>();
      const up = nodes.filter(({ name }) => !away.get(name)?.some(isNow));
      const names = new Set(up.map(({ name }) => name));
      const peers = new Map(up.map((node) => [node.name, connectedPeers(node, cut).filter((one) => names.has(one))]));
      const soundSince = Math.max(openedAt, ...unsound.map((span) => span.to).filter((t) => t <= from));
      return { from, to, peers, soundSince };
    });
}

/** A cut in one direction leaves the connection open, so it loses messages that nobody sends again. */
function linksOf({ conditions }: EventOf<"links.set">) {
  const cut = new Set(conditions.filter(({ loss }) => loss === 1).map(({ from, to }) => `${from}>${to}`));
  return {
    cut,
    isSound: conditions.every(({ from, to }) => cut.has(`${from}>${to}`) && cut.has(`${to}>${from}`)),
    delayMs: Math.max(0, ...conditions.map(({ delayMs, jitterMs }) => delayMs + jitterMs)),
  };
}
