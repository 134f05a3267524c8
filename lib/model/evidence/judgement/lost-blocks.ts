import { binomialAtLeast } from "../../../core/statistics/binomial.ts";
import type { Evidence } from "../../expectation.ts";
import { blendDelaySlots } from "../../node/chain-definition.ts";
import type { Arrival } from "../folds/arrivals.ts";
import type { BlockFate } from "../folds/block-fates.ts";
import type { SeenEvent } from "../folds/chain.ts";
import { foldLeaders, type Made } from "../folds/leaders.ts";
import { foldStakeAlive } from "../folds/reach.ts";
import { aggregate } from "../folds/samples.ts";
import { slotStart, type Window } from "../folds/window.ts";
import { unexplainedMs, wasClockSet } from "./excuses.ts";

/**
 * Two competing blocks count as a tie if their slots are at most this far apart, or at most this many times the median
 * time in which other blocks reach the nodes.
 */
export const LEAST_TIE_MS = 1_000;
export const TIE_MEDIANS = 2;
/**
 * A node is suspect if this many of its blocks were orphaned since its last block in the canonical chain. Blocks that
 * lost a tie or were lost in a fault don't count.
 */
const SUSPECT_LOSSES = 2;
/** Like `SUSPECT_LOSSES`, but including blocks lost in ties. A healthy node wins about every second tie. */
const SUSPECT_TIES = 15;

/**
 * A restarted node fails the check if this many of its latest blocks in a row were orphaned, however well its earlier
 * blocks did.
 */
const RESTARTED_STREAK = 20;

export type Lost = BlockFate & { readonly loss: NonNullable<BlockFate["loss"]> };

/** A node that had too many of its blocks orphaned, which suggests that its peers don't receive them. */
export interface Unheard {
  readonly node: string;
  readonly made: number;
  readonly inChain: number;
  readonly unexplained: readonly Lost[];
  /**
   * The slot since which none of the node's blocks has reached the canonical chain. Null unless that losing streak is
   * the only evidence against the node.
   */
  readonly sinceSlot: number | null;
  /** Gossip brings a block to other nodes within this time after the start of its slot. */
  readonly gossipMs: number;
  /** True if the node lost too many blocks even while the runner's machine was neither stalled nor overloaded. */
  readonly isCertain: boolean;
}

/** A node that lost more than the allowed share of its blocks without an explanation, which may be chance. */
export interface Excess {
  readonly node: string;
  readonly lost: number;
  readonly of: number;
}

interface Blocks {
  readonly canonical: readonly SeenEvent[];
  readonly fates: readonly BlockFate[];
  /** Returns when each block reached each node. It is computed on demand, because most runs don't need it here. */
  readonly arrivals: () => readonly Arrival[];
}

export interface Limits {
  readonly maxLostPercent: number;
  readonly falseAlarm: number;
  readonly afterFaultMs: number;
  /** Set to also find the nodes whose losses are above the limit, but prove nothing yet. */
  readonly findsExcess?: boolean;
}

/**
 * Finds the nodes that lost too many blocks without an explanation, the worst first. It tests the whole window, and the
 * time since each node's last block in the chain. `suspects` are running nodes that lost their latest blocks, but not
 * enough of them to prove a bug.
 */
export function judgeLostBlocks(
  { events, plan }: Evidence,
  window: Window,
  { canonical, fates, arrivals }: Blocks,
  { maxLostPercent, falseAlarm, afterFaultMs, findsExcess }: Limits,
): {
  readonly unheard: readonly Unheard[];
  readonly suspects: readonly string[];
  readonly excesses: readonly Excess[];
} {
  const { nodes } = plan.topology;
  const made = foldLeaders(events);
  const { isUndisturbed, wasLinked } = foldStakeAlive({ events, plan }, window);
  // A fault on the leader of the winning block explains the loss too, because a node that comes back with a longer
  // branch displaces the blocks of healthy nodes.
  const isFault = (node: string, { slot, loss: { rival, forkSlot } }: Lost, afterMs = afterFaultMs) => {
    const span = { from: slotStart(window, forkSlot), to: slotStart(window, Math.max(slot, rival.slot)) };
    return [node, ...(made.get(rival.block)?.leaders ?? [])].some((name) => !wasLinked(name, span, afterMs));
  };
  const isMachine = ({ slot, loss: { rival } }: Lost) => {
    const from = slotStart(window, Math.min(slot, rival.slot));
    const to = slotStart(window, Math.max(slot, rival.slot) + 1);
    return wasClockSet(events) || unexplainedMs(events, { from, to }) < to - from;
  };
  const tooMany = (lost: number, kept: number) =>
    binomialAtLeast(lost + kept, maxLostPercent / 100, lost) <= falseAlarm / nodes.length;
  // No leader can know of a block while Blend holds it back, so that time doesn't count.
  const apartMs = ({ slot, loss }: Lost) =>
    Math.max(0, Math.abs(loss.rival.slot - slot) - blendDelaySlots(plan)) * window.slotMs;
  // If ties go to the smaller block id, a lost block with the smaller id could still have won until a node built on the
  // competing block. So the other nodes must have missed it for that long.
  const unheardMs = (one: Lost) => {
    const { rival, successor } = one.loss;
    const shouldWin = plan.consensus.tieBreak === "smaller-id" && successor && one.id < rival.block;
    return Math.max(apartMs(one), shouldWin ? (successor.slot - one.slot) * window.slotMs : 0);
  };

  // Real nodes break ties in favour of the block that they see first. After any restart, even healthy nodes can then
  // lose many blocks in a row, so losing streaks prove nothing.
  const restarted = new Set(
    events.flatMap((event) => (event.type === "node.started" && event.start > 1 ? event.node : [])),
  );
  const judgesStreaks = plan.consensus.tieBreak === "smaller-id" || restarted.size === 0;
  // Limit the time within which blocks count as tied to one slot. With short slots, almost every loss would otherwise
  // count as a tie. This is safe for a node that is only slow, because one block in the chain ends its losing streak.
  const leastInStreakMs = Math.min(LEAST_TIE_MS, window.slotMs);

  const byNode = Map.groupBy(
    fates.flatMap((fate) => fate.leaders.map((node) => ({ node, fate }))),
    ({ node }) => node,
  );
  const suspects: string[] = [];
  const excesses: Excess[] = [];
  const found = [...byNode].flatMap(([node, own]): Unheard[] => {
    const lost = own.map(({ fate }) => fate).filter((fate): fate is Lost => fate.loss !== null);
    const inChain = own.length - lost.length;
    const lastIn = lastSlotIn(node, canonical, made);
    const inRow = lost.filter(({ slot }) => slot > lastIn);
    const since = judgesStreaks || (restarted.has(node) && inRow.length >= RESTARTED_STREAK) ? inRow : [];
    const last = since.filter((one) => unheardMs(one) > leastInStreakMs);
    const isQuiet = last.length === 0 && since.length < SUSPECT_TIES;
    // Return early for most nodes, because the code below is slow in a large network.
    if (isQuiet && !findsExcess && !tooMany(lost.filter((one) => apartMs(one) > LEAST_TIE_MS).length, inChain))
      return [];
    const tie = tieMs(node, arrivals(), window);
    const unexplained = lost.filter((one) => apartMs(one) > Math.max(LEAST_TIE_MS, tie) && !isFault(node, one));
    // Blocks that lost a tie or were lost soon after a fault don't prove that the node is broken. But they can make it
    // a suspect, for which the run is extended.
    const odd = last.filter((one) => unheardMs(one) > tie && !isFault(node, one, 0));
    const isSuspect =
      odd.length >= SUSPECT_LOSSES || since.filter((one) => !isFault(node, one, 0)).length >= SUSPECT_TIES;
    if (isSuspect && isUndisturbed(node, window.closedAt, window.closedAt)) suspects.push(node);
    const streak = odd.filter((one) => !isFault(node, one));
    const tests = [
      { unexplained, kept: inChain, sinceSlot: null },
      { unexplained: streak, kept: 0, sinceSlot: Math.max(window.fromSlot, lastIn + 1) },
    ].filter((test) => tooMany(test.unexplained.length, test.kept));
    const isCertain = tests.some((test) =>
      tooMany(test.unexplained.filter((one) => !isMachine(one)).length, test.kept),
    );
    const [first] = tests;
    const of = unexplained.length + inChain;
    if (!first && findsExcess && 100 * unexplained.length > maxLostPercent * of)
      excesses.push({ node, lost: unexplained.length, of });
    if (!first) return [];
    const gossipMs = Math.max(LEAST_TIE_MS, tie) + blendDelaySlots(plan) * window.slotMs;
    return [
      {
        node,
        gossipMs,
        made: own.length,
        inChain,
        unexplained: first.unexplained,
        sinceSlot: first.sinceSlot,
        isCertain,
      },
    ];
  });
  return { unheard: found.sort((a, b) => b.unexplained.length - a.unexplained.length), suspects, excesses };
}

/**
 * Returns the slot of a node's last block that another node built on; -1 if there is none. The node's blocks at the tip
 * prove nothing, because a branch that no other node receives can be the longest for a moment.
 */
function lastSlotIn(node: string, canonical: readonly SeenEvent[], made: ReadonlyMap<string, Made>): number {
  const leaders = ({ block }: SeenEvent) => made.get(block)?.leaders ?? [];
  const top = canonical.findLastIndex((block) => leaders(block).length !== 1 || !leaders(block).includes(node));
  return canonical.findLast((block, i) => i <= top && leaders(block).includes(node))?.slot ?? -1;
}

/**
 * Returns the longest time between two blocks that still counts as a tie, in ms. It is based on how fast blocks spread
 * among the nodes other than `suspect`.
 */
function tieMs(suspect: string, arrivals: readonly Arrival[], window: Window): number {
  const others = arrivals.filter(({ from, node }) => node !== suspect && !from.includes(suspect));
  const ways = others.map(({ t, block }) => t - slotStart(window, block.slot));
  return TIE_MEDIANS * (aggregate("p50", ways) ?? 0);
}
