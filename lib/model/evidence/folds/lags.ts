import { largest } from "../../../core/statistics/extremes.ts";
import type { RunEvent } from "../../events/events.ts";
import type { Evidence } from "../../expectation.ts";
import { between, type Measured, pollGapMs } from "../measured.ts";
import type { Span } from "../span.ts";
import { foldChain } from "./chain.ts";
import { foldUnconnected } from "./peering.ts";
import { type Group, groupFinder, impairedLinks, type Obstacle } from "./reach.ts";
import { Timeline, withCatchUp } from "./timeline.ts";
import type { Window } from "./window.ts";

/**
 * A period in which a node stayed behind: it lacked blocks that reachable nodes had built on long before.
 */
export interface Lag extends Span {
  readonly node: string;
  /** The node's height when the lag began, and when it ended. */
  readonly fromHeight: number;
  readonly height: number;
  /** The greatest height among the reachable nodes when the lag ended. */
  readonly othersHeight: number;
  /** True if it lasted until the window closed. */
  readonly isOpen: boolean;
}

export interface LagRules {
  /** The number of blocks that a node may be behind the others for any length of time without counting as lagging. */
  readonly blocks: number;
  /** A lag isn't counted for the nodes and links that a fault affected until this long after the fault's end. */
  readonly afterFaultMs: number;
}

export interface Lags {
  /** All lags, in the order in which they ended. */
  readonly lags: readonly Lag[];
  /** The longest lag, whose bounds also cover the lags that began or ended between two comparisons. */
  readonly longest: Measured;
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
  /** The end of the grace period after the most recent fault. A lag before this time isn't held against a node. */
  readonly excusedUntil: number;
}

/**
 * Measures how long nodes lagged within the window. Once a slot, each node is compared with the highest node that it
 * can reach over nodes and links that no fault affects. A lag is ignored only during the run's own faults and after a
 * node's exit. It still counts if the node is merely unresponsive.
 */
export function foldLags({ events, plan }: Evidence, window: Window, rules: LagRules): Lags {
  const forked = forkedNodes(events, window);
  const nodes = plan.topology.nodes.filter(({ name }) => !forked.has(name));
  const timeline = new Timeline({ events, plan }, window.closedSeq);
  const extended = (one: Obstacle) => ({ ...one, to: one.to + rules.afterFaultMs });
  // All nodes share a tip when the window opens, so faults that ended before then don't matter.
  const faults = timeline
    .of("stopped", "paused", "clock", "links")
    .filter(({ toSeq }) => toSeq > window.openedSeq)
    .map((one) => extended(one.cause === "links" ? impairedLinks(one) : withCatchUp(one)));
  // Nodes that steps have just connected get the same time to catch up as after a partition.
  const groupsIn = groupFinder(nodes, [...faults, ...foldUnconnected(events, plan.topology.nodes).map(extended)]);
  const groupsAt = (t: number) => groupsIn({ from: t, to: t });
  const race = new Race(rules.blocks, window.openedAt);
  let grewAt = window.openedAt;
  let next = window.openedAt + window.slotMs;
  for (const event of events) {
    if (event.seq > window.closedSeq) break;
    if (event.t >= next) {
      race.compare(groupsAt(event.t), event.t);
      next = event.t + window.slotMs;
    }
    if (event.type !== "chain.view") continue;
    if (event.height > race.heightOf(event.node)) grewAt = Math.max(grewAt, event.t);
    race.heights.set(event.node, event.height);
  }
  race.compare(groupsAt(window.closedAt), window.closedAt);
  const recovered = groupsAt(Number.MAX_VALUE);
  const lags = race.finish();
  const [longestMs, gapMs] = [largest(lags.map(lagMs), 0), pollGapMs(plan)];
  return {
    lags,
    longest: between(Math.max(0, longestMs - gapMs), longestMs, race.mostMs + window.slotMs + gapMs, "polled"),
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
    excusedUntil: largest(faults.map(({ to }) => to).filter(Number.isFinite)),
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

/** A lag that hasn't ended, with the number of blocks that the node lacked when it began, and the comparison before that. */
type OpenLag = Lag & { readonly gap: number; readonly since: number };

/** Compares the heights of nodes over time. */
class Race {
  readonly heights = new Map<string, number>();
  readonly compared = new Set<string>();
  readonly #blocks: number;
  readonly #ended: Lag[] = [];
  #open = new Map<string, OpenLag>();
  #comparedAt: number;
  /** The longest time from the last comparison before a lag to the last one within it. */
  mostMs = 0;

  constructor(blocks: number, openedAt: number) {
    this.#comparedAt = openedAt;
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
        // Restart the lag's timer if the node is closing the gap to the others, or has got the blocks that it lacked
        // when the lag began.
        const lasts = lag && gap >= lag.gap && height < lag.fromHeight + lag.gap - this.#blocks;
        const begin = lasts ? lag : { node, from: t, fromHeight: height, gap, since: this.#comparedAt, isOpen: true };
        this.mostMs = Math.max(this.mostMs, t - begin.since);
        this.#open.set(node, { ...begin, to: t, height, othersHeight });
        if (lasts) before.delete(node);
      }
    }
    for (const lag of before.values()) this.#ended.push({ ...lag, isOpen: false });
    this.#comparedAt = t;
  }

  finish(): readonly Lag[] {
    return [...this.#ended, ...this.#open.values()];
  }

  #highestIn(group: Group): number {
    return group.reduce((most, { name }) => Math.max(most, this.heightOf(name)), 0);
  }
}

/** Returns each node's longest lag, the longest first. */
export function longestOfEachNode(lags: readonly Lag[]): readonly Lag[] {
  return [...Map.groupBy(lags, ({ node }) => node).values()]
    .map((own) => own.reduce((longest, lag) => (lagMs(lag) >= lagMs(longest) ? lag : longest)))
    .sort((a, b) => lagMs(b) - lagMs(a) || a.height - b.height);
}

export function lagMs({ from, to }: Span): number {
  return to - from;
}
