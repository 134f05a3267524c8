import { getOrMake } from "../../../core/get-or-make.ts";
import type { RunEvent } from "../../events/events.ts";
import type { Evidence } from "../../expectation.ts";
import type { PlannedNode } from "../../plan.ts";
import { type Absence, awayTimes, overlap, plannedAbsences, type Span } from "./away.ts";
import { connectedGroups, foldUnconnected } from "./peering.ts";
import { foldStakeless } from "./restores.ts";
import { slotStart, slotsOf, type Window } from "./window.ts";

/** The nodes that could extend the main chain in each slot. */
export interface StakeAlive {
  /**
   * Returns the stakes from which blocks are expected in this slot. They include those of nodes that were silent
   * without a fault, or a sick network would lower its own bar.
   */
  stakes(slot: number): readonly number[];
  /** Returns whether the node could extend the chain in this slot. A silent node never could. */
  counts(slot: number, node: string): boolean;
  /** Returns the number of slots in the window in which the node couldn't extend the chain. */
  slotsWithout(node: string): number;
}

/**
 * Finds the nodes that could extend the main chain in each slot: the connected group of running nodes with the most
 * stake. While the hub of a star restarts, every other node is a group by itself.
 *
 * A node counts only if it was responsive throughout the slot and the previous one, which it needs to catch up. So
 * liveness expects no blocks from stake that a fault may have kept offline. After a clock fault, a node counts again
 * once real time has reached the latest time that its clock showed.
 */
export function foldStakeAlive(events: readonly RunEvent[], nodes: readonly PlannedNode[], window: Window): StakeAlive {
  const down = awayTimes(events, nodes, window.closedSeq);
  const excused = plannedAbsences(down, events, window.closedSeq);
  const links = [...linkFaults(events, window.closedSeq), ...foldUnconnected(events, nodes)];
  const isStakeless = foldStakeless(events);
  const isBootstrapping = foldBootstrapping(events);
  const groups = new Map<string, readonly PlannedNode[]>();
  const members = new Map<number, ReadonlySet<string>>();
  const counts = (slot: number, node: string) =>
    getOrMake(members, slot, () => new Set(groupIn(slot, down).map(({ name }) => name))).has(node);
  const groupIn = (slot: number, away: ReadonlyMap<string, readonly Absence[]>) => {
    const span = { from: slotStart(window, slot - 1), to: slotStart(window, slot + 1) };
    const up = nodes.filter(({ name }) => !away.get(name)?.some((absence) => overlap(absence, span)));
    const cuts = links.filter((link) => overlap(link, span)).flatMap(({ cut }) => cut);
    const key = `${up.map(({ index }) => index).join()} ${cuts.join()}`;
    return getOrMake(groups, key, () => largestGroup(up, new Set(cuts)));
  };
  return {
    counts,
    stakes: (slot) =>
      groupIn(slot, excused)
        .filter(({ name }) => ![isStakeless, isBootstrapping].some((is) => is(name, slotStart(window, slot))))
        .map(({ stake }) => stake),
    slotsWithout: (node) => slotsOf(window).filter((slot) => !counts(slot, node)).length,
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

/** Returns the connected group with the most stake, or the first of several equal ones. */
function largestGroup(up: readonly PlannedNode[], cut: ReadonlySet<string>): readonly PlannedNode[] {
  return connectedGroups(up, cut).reduce((largest, group) => (stakeOf(group) > stakeOf(largest) ? group : largest), []);
}

export function stakeOf(nodes: readonly PlannedNode[]): number {
  return nodes.reduce((sum, { stake }) => sum + stake, 0);
}

/** Returns the probability that a slot has a block while all nodes are up. */
export function fullOccupancy({ plan, occupancy }: Evidence): number {
  const stakes = plan.topology.nodes.map(({ stake }) => stake);
  return occupancy(stakes, stakeOf(plan.topology.nodes));
}

/** A period in which links were impaired. `cut` lists those that lost all messages, as `from>to`. */
type LinkFault = Span & { readonly cut: readonly string[] };

export function linkFaults(events: readonly RunEvent[], untilSeq: number): readonly LinkFault[] {
  const changes = events.filter((event) => event.type === "links.set").filter(({ seq }) => seq <= untilSeq);
  return changes.flatMap(({ t, conditions }, i) => {
    const cut = conditions.filter(({ loss }) => loss === 1).map(({ from, to }) => `${from}>${to}`);
    return conditions.length === 0 ? [] : [{ from: t, to: changes[i + 1]?.t ?? Number.POSITIVE_INFINITY, cut }];
  });
}
