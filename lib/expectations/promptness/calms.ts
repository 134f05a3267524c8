import type { IntervalOf } from "../../model/evidence/folds/intervals.ts";
import { connectedPeers } from "../../model/evidence/folds/peering.ts";
import { cutLinks } from "../../model/evidence/folds/reach.ts";
import { Timeline } from "../../model/evidence/folds/timeline.ts";
import type { Window } from "../../model/evidence/folds/window.ts";
import { GRACES } from "../../model/evidence/graces.ts";
import type { Span } from "../../model/evidence/span.ts";
import type { Evidence } from "../../model/expectation.ts";

/** A period in which each node is either up or down, each link is either sound or cut, and none of that changes. */
export interface Calm extends Span {
  /** The nodes that are up, each with its neighbours that are up and not cut off. */
  readonly peers: ReadonlyMap<string, readonly string[]>;
  /** Since this time, messages were lost only through closed connections, which nodes notice and recover from. */
  readonly soundSince: number;
}

/** Returns the calm periods of the window. Pauses, wrong clocks, and slow or lossy links disturb the whole network. */
export function calmsOf(evidence: Evidence, { openedAt, closedAt, closedSeq, slotMs }: Window): Calm[] {
  const { nodes } = evidence.plan.topology;
  const timeline = new Timeline(evidence, closedSeq);
  const absences = nodes.flatMap(({ name }) => timeline.absencesOf(name));
  const links = timeline.of("links");
  const unsound = [...absences.filter(({ cause }) => cause !== "ended"), ...links.flatMap(unsoundTimes)].map(
    ({ from, to }) => ({ from, to: to + Math.max(slotMs, GRACES.retry.ms) }),
  );
  const inner = [...absences, ...links, ...unsound].flatMap(({ from, to }) => [from, to]);
  const times = [...new Set([openedAt, closedAt, ...inner.filter((t) => openedAt < t && t < closedAt)])];
  return times
    .sort((a, b) => a - b)
    .flatMap((from, i) => {
      const to = times[i + 1];
      const isNow = (span: Span) => span.from <= from && from < span.to;
      if (to === undefined || unsound.some(isNow)) return [];
      const cut = new Set(links.filter(isNow).flatMap((one) => cutLinks(one).cut));
      const up = nodes.filter(({ name }) => !timeline.absencesOf(name).some(isNow));
      const names = new Set(up.map(({ name }) => name));
      const peers = new Map(up.map((node) => [node.name, connectedPeers(node, cut).filter((one) => names.has(one))]));
      const soundSince = Math.max(openedAt, ...unsound.map((span) => span.to).filter((t) => t <= from));
      return { from, to, peers, soundSince };
    });
}

/**
 * Returns the period in which link faults lose or delay messages that nobody resends. A cut in both directions doesn't
 * count, because it closes the connection.
 */
function unsoundTimes(links: IntervalOf<"links">): Span[] {
  const { conditions } = links;
  const cut = new Set(cutLinks(links).cut);
  if (conditions.every(({ from, to }) => cut.has(`${from}>${to}`) && cut.has(`${to}>${from}`))) return [];
  return [{ from: links.from, to: links.to + Math.max(...conditions.map((one) => one.delayMs + one.jitterMs)) }];
}
