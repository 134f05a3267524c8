/** Tracks whether the blocks that one named program makes reach the chains of nodes that run another program. */

import type { HeaderId } from "../../chain/types.ts";
import type { ProgramBuild, RunEvent } from "../../events/events.ts";
import type { Evidence } from "../../expectation.ts";
import { NOTICE_MS } from "../graces.ts";
import { overlap } from "../span.ts";
import { firstShown } from "./arrivals.ts";
import type { ChainEvidence, SeenEvent } from "./chain.ts";
import { foldLeaders } from "./leaders.ts";
import { foldUnconnected } from "./peering.ts";
import type { ProgramStart } from "./programs.ts";
import { groupFinder, impairedLinks } from "./reach.ts";
import { Timeline } from "./timeline.ts";
import { slotStart, type Window } from "./window.ts";

type Blocks = ChainEvidence["blocks"];

/** A block that none of the nodes running a certain program adopted, although they should have. */
export interface Missed {
  readonly block: SeenEvent;
  readonly leader: string;
  readonly nodes: readonly string[];
}

/** The fate of one program's blocks on the nodes of another program that ran at the same time. */
export interface Exchange {
  readonly maker: ProgramBuild;
  readonly taker: ProgramBuild;
  /** The number of the maker's blocks that a node running `taker` had in its chain. */
  readonly accepted: number;
  /**
   * The blocks that the receiving nodes failed to adopt, grouped into consecutive runs. Each adopted block ends a run.
   */
  readonly streaks: readonly (readonly Missed[])[];
  /**
   * Covers the maker's blocks that have transactions and that reached another node running `maker`. A block is timely
   * if a node running `taker` had it about as soon, and late otherwise. Comparing chains wouldn't show this, because a
   * node that can't read a proposal still downloads the block later.
   */
  readonly gossip: { readonly timely: number; readonly late: readonly Missed[] };
}

/** Gossip brings a block to all nodes within this time of each other. */
const TIMELY_MS = 2_000;

/** @param rejoinMs the time that a node needs to hear its peers again, and to be heard, after a start or a fault */
export function foldExchanges(
  evidence: Evidence,
  window: Window,
  { blocks, starts }: { readonly blocks: Blocks; readonly starts: readonly ProgramStart[] },
  rejoinMs: number,
): readonly Exchange[] {
  const made = madeBlocks(evidence.events, window, blocks, starts);
  const reachedFrom = reachOf(evidence, window, rejoinMs);
  const chains = new Map(starts.map((start) => [start, everInChain(start, blocks)]));
  // A node may learn of a block only when the next block arrives, so it isn't expected to adopt the blocks made just
  // before it stops.
  const listensUntil = ({ to }: ProgramStart) => Math.min(to, window.closedAt) - NOTICE_MS - 2 * window.slotMs;
  const shown = firstShown(evidence.events, blocks, window.closedSeq);
  // Judge gossip only before the first fault, and only on nodes that ran from the start. Faults and late starts can
  // disturb gossip for a long time, and other checks judge that.
  const calmUntil = evidence.events.find(({ type }) => type === "fault.started")?.t ?? Infinity;
  const firstStarts = starts.filter(({ from }) => from <= window.openedAt);
  const linkedWith = reachOf(evidence, window, 0);
  const childrenOf = Map.groupBy(blocks.values(), ({ parent }) => parent);

  const gossipOf = (maker: ProgramBuild, taker: ProgramBuild): Exchange["gossip"] => {
    const fates = made.flatMap(({ block, t, by, isAhead }) => {
      if (by.program.name !== maker.name || !isAhead || block.txs.length === 0) return [];
      const reached = linkedWith(by.node, t);
      const listeners = ({ name }: ProgramBuild) =>
        firstStarts
          .filter((one) => one.program.name === name && one !== by && reached.has(one.node) && t < listensUntil(one))
          // A node doesn't listen to gossip during its initial download.
          .filter(({ views }) => views.some((view) => view.t <= t && view.height > 0))
          .map(({ node }) => node);
      const arrival = (nodes: readonly string[]) =>
        Math.min(...nodes.map((node) => shown.get(node)?.get(block.block) ?? Infinity));
      const [dueAt, nodes] = [arrival(listeners(maker)) + TIMELY_MS, listeners(taker)];
      if (nodes.length === 0 || dueAt >= Math.min(calmUntil, window.closedAt)) return [];
      const isLate = arrival(nodes) > dueAt;
      // Skip the block if one of its children was already known. A node downloads a missing parent, so the block's
      // arrival doesn't show that gossip works.
      if (!isLate && childrenOf.get(block.block)?.some((child) => child.t <= arrival(nodes))) return [];
      return { block, leader: by.node, nodes, isLate };
    });
    const late = fates.filter(({ isLate }) => isLate);
    return { timely: fates.length - late.length, late };
  };

  return sideBySide(starts).map(([maker, taker]) => {
    const streaks: Missed[][] = [[]];
    for (const { block, t, by, isAhead } of made.filter((one) => one.by.program.name === maker.name)) {
      // Count only nodes that ran the receiving program when the block was made. A node that switched to that program
      // later may have received the block while it ran its previous program.
      const running = starts.filter(({ program, from, to }) => program.name === taker.name && from <= t && t < to);
      if (running.some((start) => chains.get(start)?.has(block.block))) streaks.push([]);
      else if (running.length > 0 && isAhead) {
        const reached = reachedFrom(by.node, t);
        const due = running.filter((one) => reached.has(one.node) && t < listensUntil(one));
        if (due.length > 0) streaks.at(-1)?.push({ block, leader: by.node, nodes: due.map(({ node }) => node) });
      }
    }
    const missed = streaks.filter(({ length }) => length > 0);
    return { maker, taker, accepted: streaks.length - 1, streaks: missed, gossip: gossipOf(maker, taker) };
  });
}

/** Returns the pairs of programs that ran at the same time, in both orders. */
function sideBySide(starts: readonly ProgramStart[]): readonly (readonly [ProgramBuild, ProgramBuild])[] {
  const answered = starts.filter(({ views }) => views.length > 0);
  const groups = [...Map.groupBy(answered, ({ program }) => program.name).values()];
  return groups.flatMap((some) =>
    groups.flatMap((others) => {
      const one = some === others ? undefined : some.find((a) => others.some((b) => overlap(a, b)));
      return one && others[0] ? [[one.program, others[0].program] as const] : [];
    }),
  );
}

/**
 * Returns the blocks whose leader is known, in the order of their slots. `isAhead` is true if a block was higher than
 * all others when it was made. Every node must adopt such a block, whereas a block that only ties may rightly lose.
 */
function madeBlocks(events: readonly RunEvent[], window: Window, blocks: Blocks, starts: readonly ProgramStart[]) {
  const leaders = foldLeaders(events);
  const byNode = Map.groupBy(starts, ({ node }) => node);
  const bySlot = [...Map.groupBy(blocks.values(), ({ slot }) => slot)].sort(([a], [b]) => a - b);
  let highest = 0;
  return bySlot.flatMap(([slot, rivals]) => {
    const t = slotStart(window, slot);
    const before = highest;
    highest = Math.max(highest, ...rivals.map(({ height }) => height));
    return rivals.flatMap((block) => {
      const [leader = "", second] = leaders.get(block.block)?.leaders ?? [];
      // If a node restarted within the slot, either of its programs may have made the block.
      const by = byNode.get(leader)?.find(({ from, to }) => from <= t && Math.min(block.t, t + window.slotMs) <= to);
      const isAhead = block.height > before && rivals.every((rival) => rival === block || rival.height < block.height);
      return by && second === undefined ? [{ block, t, by, isAhead }] : [];
    });
  });
}

function everInChain({ views }: ProgramStart, blocks: Blocks): ReadonlySet<HeaderId> {
  const ids = new Set<HeaderId>();
  for (const { tip } of views) {
    for (let one = blocks.get(tip); one && !ids.has(one.block); one = blocks.get(one.parent)) ids.add(one.block);
  }
  return ids;
}

/**
 * Returns a function that lists the nodes that a given node's block could reach at a given time, despite the faults
 * that were active then.
 */
function reachOf({ events, plan }: Evidence, { closedSeq, slotMs }: Window, rejoinMs: number) {
  const { nodes } = plan.topology;
  const timeline = new Timeline({ events, plan }, closedSeq);
  const groupsIn = groupFinder(nodes, [
    ...nodes.flatMap(({ name }) => timeline.absencesOf(name)),
    ...timeline.of("links").map(impairedLinks),
    ...foldUnconnected(events, nodes),
  ]);
  return (node: string, t: number): ReadonlySet<string> => {
    const groups = groupsIn({ from: t - rejoinMs, to: t + slotMs });
    return new Set(groups.find((group) => group.some(({ name }) => name === node))?.map(({ name }) => name));
  };
}
