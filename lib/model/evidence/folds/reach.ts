/** Derives from the timeline which nodes could reach each other. */

import { getOrMake } from "../../../core/get-or-make.ts";
import type { RunEvent } from "../../events/events.ts";
import type { Evidence } from "../../expectation.ts";
import type { PlannedNode } from "../../plan.ts";
import { stakeOf } from "../../stake.ts";
import { GRACES } from "../graces.ts";
import { overlap, type Span } from "../span.ts";
import type { IntervalOf } from "./intervals.ts";
import { connectedGroups, foldUnconnected } from "./peering.ts";
import { foldStakeless } from "./restores.ts";
import { Timeline } from "./timeline.ts";
import { slotAt, slotStart, slotsOf, type Window } from "./window.ts";

type Recorded = Pick<Evidence, "events" | "plan">;
export type Group = readonly PlannedNode[];

/** A period in which a node or some links carried no messages. Links are written `from>to`. */
export interface Obstacle extends Span {
  readonly node?: string;
  readonly cut?: readonly string[];
}

/** Returns an obstacle that blocks all links that were slow or lossy. */
export function impairedLinks({ from, to, conditions }: IntervalOf<"links">): Required<Omit<Obstacle, "node">> {
  return { from, to, cut: conditions.map((link) => `${link.from}>${link.to}`) };
}

/** Returns an obstacle that blocks only the links that lost all messages. */
export function cutLinks(links: IntervalOf<"links">): Required<Omit<Obstacle, "node">> {
  return impairedLinks({ ...links, conditions: links.conditions.filter(({ loss }) => loss === 1) });
}

/** Returns a function that finds the groups of nodes that could reach each other throughout a period. */
export function groupFinder(nodes: Group, obstacles: readonly Obstacle[]): (span: Span) => readonly Group[] {
  const known = new Map<string, readonly Group[]>();
  const numbered = obstacles.map((one, index) => ({ ...one, index }));
  return (span) => {
    const active = numbered.filter((one) => overlap(one, span));
    return getOrMake(known, active.map(({ index }) => index).join(), () => {
      const away = new Set(active.map(({ node }) => node));
      const up = nodes.filter(({ name }) => !away.has(name));
      return connectedGroups(up, new Set(active.flatMap(({ cut = [] }) => cut)));
    });
  };
}

/** The nodes that could extend the main chain in each slot. */
export interface StakeAlive {
  /**
   * Returns the stakes from which blocks are expected in this slot. They include those of nodes that were unresponsive
   * without a fault. Otherwise fewer blocks would be expected of a broken network.
   */
  stakes(slot: number): readonly number[];
  /** Returns whether the node could extend the chain in this slot. Always false while the node is unresponsive. */
  counts(slot: number, node: string): boolean;
  /** Returns the number of slots in the window in which the node couldn't extend the chain. */
  slotsWithout(node: string): number;
  /**
   * Returns true if no link was impaired between `from` and `to`, and the node could extend the chain in every slot of
   * that period.
   */
  isUndisturbed(node: string, from: number, to: number): boolean;
  /**
   * Like `isUndisturbed`, but also requires the node to have been undisturbed for a grace period before the span. A
   * shorter grace period applies if the node was only unresponsive, and too briefly to lose its connections.
   * @param earliest the time before which nothing counts; by default, the start of the window's first slot
   */
  wasLinked(node: string, span: Span, graceMs: number, earliest?: number): boolean;
}

/**
 * The network's state is assumed not to change more than this long before the first event, or more than this long after
 * the last.
 */
const STEADY_MS = 60_000;

/**
 * Finds the nodes that could extend the main chain in each slot: the connected group of running nodes with the most
 * stake. While the hub of a star restarts, every other node is a group by itself.
 *
 * A node counts only if it was responsive throughout the slot and the previous one, which it needs to catch up. So
 * liveness expects no blocks from stake that a fault may have kept offline.
 */
export function foldStakeAlive({ events, plan }: Recorded, window: Window): StakeAlive {
  const { nodes } = plan.topology;
  const timeline = new Timeline({ events, plan }, window.closedSeq);
  const links = timeline.of("links");
  const cuts = [...links.map(cutLinks), ...foldUnconnected(events, nodes)];
  const mainGroupFinder = (absencesOf: (node: string) => readonly Obstacle[]) => {
    const groupsIn = groupFinder(nodes, [...nodes.flatMap(({ name }) => absencesOf(name)), ...cuts]);
    return (slot: number) => richest(groupsIn({ from: slotStart(window, slot - 1), to: slotStart(window, slot + 1) }));
  };
  const expected = mainGroupFinder((node) => timeline.plannedAbsencesOf(node));
  const isStakeless = foldStakeless(events);
  const isBootstrapping = foldBootstrapping(events);
  const membership = (mainGroupIn: (slot: number) => Group): StakeAlive["counts"] => {
    const members = new Map<number, ReadonlySet<string>>();
    return (slot, node) => getOrMake(members, slot, () => new Set(mainGroupIn(slot).map(({ name }) => name))).has(node);
  };
  const counts = membership(mainGroupFinder((node) => timeline.absencesOf(node)));
  // Clamp the time, because it can come from a block's claimed slot, which may be far outside the run.
  const slotNearRun = (t: number) =>
    slotAt(window, Math.max(-STEADY_MS, Math.min(t, (events.at(-1)?.t ?? 0) + STEADY_MS)));
  const throughout = (isMember: StakeAlive["counts"]) => (node: string, from: number, to: number) => {
    if (links.some((span) => overlap(span, { from, to }))) return false;
    for (let slot = slotNearRun(from); slot <= slotNearRun(to); slot++) if (!isMember(slot, node)) return false;
    return true;
  };
  const isUndisturbed = throughout(counts);
  const stayedConnected = throughout(membership(mainGroupFinder((node) => timeline.lossyAbsencesOf(node))));
  return {
    counts,
    stakes: (slot) =>
      expected(slot)
        .filter(({ name }) => ![isStakeless, isBootstrapping].some((is) => is(name, slotStart(window, slot))))
        .map(({ stake }) => stake),
    slotsWithout: (node) => slotsOf(window).filter((slot) => !counts(slot, node)).length,
    isUndisturbed,
    wasLinked(node, { from, to }, graceMs, earliest = slotStart(window, window.fromSlot)) {
      const since = (ms: number) => Math.max(earliest, from - ms);
      // A node that was only briefly unresponsive is still connected to its peers, so it needs only a short grace
      // period to work off its backlog.
      const backlogMs = Math.min(graceMs, GRACES.overload.ms);
      return stayedConnected(node, since(graceMs), to) && isUndisturbed(node, since(backlogMs), to);
    },
  };
}

/** Returns whether a node was in the bootstrap period that its plan gives it. It makes no blocks then. */
function foldBootstrapping(events: readonly RunEvent[]): (node: string, t: number) => boolean {
  const spans = events
    .filter((event) => event.type === "node.bootstrapping")
    .map(({ node, seq, t: from }) => {
      const ends = (one: RunEvent) => (one.type === "node.online" || one.type === "node.ended") && one.node === node;
      return { node, from, to: events.find((one) => one.seq > seq && ends(one))?.t ?? Number.POSITIVE_INFINITY };
    });
  return (name, t) => spans.some(({ node, from, to }) => node === name && from <= t && t <= to);
}

/** Returns the group with the most stake, or the first of several equal ones. */
export function richest(groups: readonly Group[]): Group {
  return groups.reduce((most, group) => (stakeOf(group) > stakeOf(most) ? group : most), []);
}
