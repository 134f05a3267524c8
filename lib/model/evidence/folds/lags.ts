import type { RunEvent } from "../../events/events.ts";
import type { Evidence } from "../../expectation.ts";
import type { PlannedNode } from "../../plan.ts";
import type { Span } from "./away.ts";
import { foldChain } from "./chain.ts";
import { connectedGroups, foldUnconnected, type Unconnected } from "./peering.ts";
import type { Window } from "./window.ts";

/** A period in which a node lacked blocks that nodes in its reach had long built on, and didn't gain on them. */
export interface Lag extends Span {
  readonly node: string;
  /** The node's height when the lag began, and when it ended. */
  readonly fromHeight: number;
  readonly height: number;
  /** The greatest height in its reach when the lag ended. */
  readonly othersHeight: number;
  /** True if it lasted until the window closed. */
  readonly isOpen: boolean;
}

export interface LagRules {
  /** A node may be this many blocks behind for any time. */
  readonly blocks: number;
  /** A fault excuses its nodes and links for this long after its end. */
  readonly afterFaultMs: number;
}

export interface Lags {
  /** Each node's longest lag, the longest first. */
  readonly lags: readonly Lag[];
  /** The nodes that were too far behind when the window closed, unless a lasting fault explains it. */
  readonly behind: readonly string[];
  /** The nodes that were compared with another node at some time. */
  readonly compared: ReadonlySet<string>;
  /** The nodes that finalised another branch. They can't follow the others any more, so they aren't compared. */
  readonly forked: readonly string[];
  /** The height of each node that should have been running when the window closed. */
  readonly running: ReadonlyMap<string, number>;
  /** The last time at which a node's chain grew. */
  readonly grewAt: number;
  /** The time until which the last fault that has ended still excuses. */
  readonly excusedUntil: number;
}

/**
 * Measures how long nodes lagged within the window. Once a slot, each node is compared with the highest node that it
 * can reach over nodes and links that no fault affects. Silence excuses nothing: only what the run did counts, and
 * exits.
 */
export function foldLags({ events, plan }: Evidence, window: Window, rules: LagRules): Lags {
  const forked = forkedNodes(events, window);
  const nodes = plan.topology.nodes.filter(({ name }) => !forked.has(name));
  const excuses = new Excuses(nodes, rules.afterFaultMs, foldUnconnected(events, plan.topology.nodes));
  const race = new Race(rules.blocks);
  let grewAt = window.openedAt;
  let next = window.openedAt + window.slotMs;
  for (const event of events) {
    if (event.seq > window.closedSeq) break;
    if (event.t >= next) {
      race.compare(excuses.groupsAt(event.t), event.t);
      next = event.t + window.slotMs;
    }
    excuses.note(event);
    if (event.type !== "chain.view") continue;
    if (event.height > race.heightOf(event.node)) grewAt = Math.max(grewAt, event.t);
    race.heights.set(event.node, event.height);
  }
  race.compare(excuses.groupsAt(window.closedAt), window.closedAt);
  const recovered = excuses.groupsAt(Number.MAX_VALUE);
  return {
    lags: race.finish(),
    behind: recovered.flatMap((group) => race.behindIn(group)),
    compared: race.compared,
    forked: [...forked],
    running: new Map(
      recovered
        .flat()
        .sort((a, b) => a.index - b.index)
        .map(({ name }) => [name, race.heightOf(name)]),
    ),
    grewAt,
    excusedUntil: excuses.lastUntil,
  };
}

function forkedNodes(events: readonly RunEvent[], { closedSeq }: Window): ReadonlySet<string> {
  const { blocks, isCanonical } = foldChain(events, closedSeq);
  const forked = new Set<string>();
  for (const event of events) {
    if (event.seq > closedSeq) break;
    if (event.type === "chain.view" && blocks.has(event.lib) && !isCanonical(event.lib)) forked.add(event.node);
  }
  return forked;
}

type Group = readonly PlannedNode[];

/** Follows which nodes and links are excused. */
class Excuses {
  /** The latest time until which a fault that has ended excuses anything. */
  lastUntil = Number.NEGATIVE_INFINITY;
  readonly #nodes: readonly PlannedNode[];
  readonly #afterMs: number;
  readonly #unconnected: readonly Unconnected[];
  readonly #down: Set<string>;
  readonly #paused = new Set<string>();
  readonly #offsets = new Map<string, number>();
  /** Links are written `from>to`. */
  #impaired: ReadonlySet<string> = new Set();
  /** The time until which each node or link is excused, once its faults have ended. */
  readonly #until = new Map<string, number>();
  #known: { readonly groups: readonly Group[]; readonly until: number } | null = null;

  constructor(nodes: readonly PlannedNode[], afterMs: number, unconnected: readonly Unconnected[]) {
    this.#unconnected = unconnected;
    this.#nodes = nodes;
    this.#afterMs = afterMs;
    this.#down = new Set(nodes.map(({ name }) => name));
  }

  note(event: RunEvent): void {
    if (event.type === "window.opened") {
      // All nodes share a tip now, so their first start needs no excuse.
      this.#until.clear();
      this.lastUntil = Number.NEGATIVE_INFINITY;
    } else if (event.type === "node.ended") {
      this.#down.add(event.node);
      this.#paused.delete(event.node);
    } else if (event.type === "node.started") {
      this.#down.delete(event.node);
      this.#ended(event.node, event.t);
    } else if (event.type === "node.paused") {
      if (event.paused) this.#paused.add(event.node);
      else if (this.#paused.delete(event.node)) this.#ended(event.node, event.t);
    } else if (event.type === "node.clock") {
      // A node whose clock was ahead stands still until the real time has caught up.
      this.#ended(event.node, event.t + Math.max(0, this.#offsets.get(event.node) ?? 0));
      this.#offsets.set(event.node, event.offsetMs);
    } else if (event.type === "links.set") {
      for (const link of this.#impaired) this.#ended(link, event.t);
      this.#impaired = new Set(event.conditions.map(({ from, to }) => `${from}>${to}`));
    } else if (event.type !== "node.dialled") {
      return;
    }
    this.#known = null;
  }

  /** Returns the groups of nodes that can reach each other without anything that is excused. Time must not go back. */
  groupsAt(t: number): readonly Group[] {
    if (this.#known && t < this.#known.until) return this.#known.groups;
    const excused = new Set([...this.#down, ...this.#paused, ...this.#impaired]);
    let until = Number.POSITIVE_INFINITY;
    for (const [name, end] of this.#until) {
      if (end <= t) continue;
      excused.add(name);
      until = Math.min(until, end);
    }
    // Nodes that steps have just connected get as long to catch up as after a partition.
    for (const { from, to, cut } of this.#unconnected) {
      if (from > t || to + this.#afterMs <= t) continue;
      for (const link of cut) excused.add(link);
      until = Math.min(until, to + this.#afterMs);
    }
    const up = this.#nodes.filter(({ name }) => !excused.has(name) && !this.#offsets.get(name));
    this.#known = { groups: connectedGroups(up, excused), until };
    return this.#known.groups;
  }

  #ended(name: string, t: number): void {
    const until = Math.max(t + this.#afterMs, this.#until.get(name) ?? 0);
    this.#until.set(name, until);
    this.lastUntil = Math.max(this.lastUntil, until);
  }
}

/** A lag that hasn't ended, with the number of blocks that the node lacked when it began. */
type OpenLag = Lag & { readonly gap: number };

/** Compares the heights of nodes over time. */
class Race {
  readonly heights = new Map<string, number>();
  readonly compared = new Set<string>();
  readonly #blocks: number;
  readonly #longest = new Map<string, Lag>();
  #open = new Map<string, OpenLag>();

  constructor(blocks: number) {
    this.#blocks = blocks;
  }

  heightOf(node: string): number {
    return this.heights.get(node) ?? 0;
  }

  behindIn(group: Group): readonly string[] {
    const least = this.#highestIn(group) - this.#blocks;
    return group.map(({ name }) => name).filter((name) => this.heightOf(name) < least);
  }

  compare(groups: readonly Group[], t: number): void {
    const before = this.#open;
    this.#open = new Map();
    for (const group of groups.filter(({ length }) => length > 1)) {
      for (const { name } of group) this.compared.add(name);
      const othersHeight = this.#highestIn(group);
      for (const node of this.behindIn(group)) {
        const height = this.heightOf(node);
        const gap = othersHeight - height;
        const lag = before.get(node);
        // The time starts again if the node gains on the others, or has got the blocks that it lacked.
        const lasts = lag && gap >= lag.gap && height < lag.fromHeight + lag.gap - this.#blocks;
        const begin = lasts ? lag : { node, from: t, fromHeight: height, gap, isOpen: true };
        this.#open.set(node, { ...begin, to: t, height, othersHeight });
        if (lasts) before.delete(node);
      }
    }
    for (const lag of before.values()) this.#keep({ ...lag, isOpen: false });
  }

  finish(): readonly Lag[] {
    for (const lag of this.#open.values()) this.#keep(lag);
    return [...this.#longest.values()].sort((a, b) => lagMs(b) - lagMs(a) || a.height - b.height);
  }

  #highestIn(group: Group): number {
    return group.reduce((most, { name }) => Math.max(most, this.heightOf(name)), 0);
  }

  #keep(lag: Lag): void {
    const longest = this.#longest.get(lag.node);
    if (!longest || lagMs(lag) >= lagMs(longest)) this.#longest.set(lag.node, lag);
  }
}

export function lagMs({ from, to }: Span): number {
  return to - from;
}
