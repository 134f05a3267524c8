import { getOrMake } from "../../../core/get-or-make.ts";
import { binomialAtMost } from "../../../core/statistics/binomial.ts";
import { sum } from "../../../core/statistics/sum.ts";
import type { EventOf, RunEvent } from "../../events/events.ts";
import type { Evidence } from "../../expectation.ts";
import { blendDelaySlots } from "../../node/chain-definition.ts";
import { stakeOf } from "../../stake.ts";
import { foldLeaders, logsNoBlock } from "./leaders.ts";
import { foldProving } from "./proving.ts";
import { foldStakeAlive } from "./reach.ts";
import { foldStakeless } from "./restores.ts";
import { slotAt, slotStart, type Window } from "./window.ts";

/*
 * A period in which a node follows the chain but makes no block. Its length is counted in slots that other nodes won,
 * not in time. In each such slot, a healthy node is among the winners with a probability that depends on its share of
 * the stake and hardly on the block rate. So a slow chain alone doesn't make the gap look suspicious.
 */

export interface LeadingGap {
  readonly node: string;
  /**
   * The first and last slot of the gap. A slot counts only if other nodes won it while this node should have taken part
   * in the lottery.
   */
  readonly fromSlot: number;
  readonly toSlot: number;
  /** The number of slots that other nodes won during the gap. */
  readonly slots: number;
  /** The chance that a healthy node is among the winners of a slot that has any winner. */
  readonly share: number;
  /** The chance that a healthy network has a gap this long anywhere in the run. */
  readonly chance: number;
  /** True if the node hasn't made a block since. */
  readonly isOpen: boolean;
}

/** A node that makes blocks, but far fewer than its stake should win in the lottery. */
export interface Shortfall {
  readonly node: string;
  /**
   * The first and last of the slots that had a winner while the node should have taken part in the lottery, and the
   * number of these slots.
   */
  readonly fromSlot: number;
  readonly toSlot: number;
  readonly slots: number;
  readonly led: number;
  readonly expected: number;
  readonly chance: number;
}

export interface Leading {
  /** The nodes that made so few blocks that the probability for a healthy node is below {@link UNUSUAL}. */
  readonly shortfalls: readonly Shortfall[];
  /** The number of slots that each node won. Nodes that won none are absent. */
  readonly led: ReadonlyMap<string, number>;
  /**
   * The periods without a block of a node whose probability for a healthy node is below {@link UNUSUAL}, the least
   * likely first.
   */
  readonly gaps: readonly LeadingGap[];
  /** The nodes that followed the chain but reported bootstrapping, each with the number of slots that others won. */
  readonly bootstrapping: ReadonlyMap<string, number>;
}

/** A node is suspect if a healthy node would go that long without making a block with less than this probability. */
const UNUSUAL = 0.01;
/**
 * A node counts as broken if a healthy node would go that long without making a block with less than this probability.
 */
export const PROVEN = 1e-6;
/** A node that is more blocks than this behind a new block is catching up or stalled. Other checks judge that. */
const FOLLOWS_WITHIN = 4;

/**
 * A healthy node makes a block in at least this share of the slots that it should win. The share is lower if the
 * lottery depends on an estimate of the stake.
 */
const TURNS_TAKEN = { steady: 0.9, withEpochs: 0.6 };

type View = EventOf<"chain.view">;

/** Returns the reason why a run's events can't show which nodes should have made blocks; null if they can. */
export function whyUnknown({ events, plan }: Pick<Evidence, "events" | "plan">): string | null {
  const isOwn = events.some((event) => event.type === "node.started" && event.by !== "foreign");
  if (!isOwn || plan.nodeFiles !== undefined) return "the stakes of these nodes are unknown";
  return events.some(({ type }) => type === "node.online") ? null : "the run recorded no node that was online";
}

/** Counts the blocks that each node made, and finds the nodes that made none or too few for their stake. */
export function foldLeading(evidence: Omit<Evidence, "judgementOf">, window: Window): Leading {
  const { events, plan } = evidence;
  const winners = winnersBySlot(events, window);
  const led = new Map<string, number>();
  for (const node of [...winners.values()].flatMap((nodes) => [...nodes])) {
    if (node !== null) led.set(node, (led.get(node) ?? 0) + 1);
  }
  // Count the opportunities for a node to have a long gap between its blocks: a gap can begin at the start of the run,
  // and after each of the node's blocks.
  const tries = plan.topology.nodes.length + sum(led.values());
  const chanceOf = (share: number, slots: number) => Math.min(1, tries * (1 - share) ** slots);
  // If only logs name the leaders, the newest blocks have no known leader yet.
  const all = [...winners].sort(([a], [b]) => a - b);
  const slots = all.slice(0, all.findLastIndex(([, nodes]) => !nodes.has(null)) + 1);
  const shares = sharesOf(evidence);
  const candidates = [...shares].filter(([, share]) => chanceOf(share, slots.length) < UNUSUAL);
  const gaps: LeadingGap[] = [];
  const bootstrapping = new Map<string, number>();
  const shortfalls: Shortfall[] = [];
  if (candidates.length === 0) return { led, gaps, shortfalls, bootstrapping };
  const hasEpochs = events.some((event) => event.type === "chain.protocol" && (event.epochs || !event.isPlanned));
  const taken = hasEpochs ? TURNS_TAKEN.withEpochs : TURNS_TAKEN.steady;

  const stateOf = foldDuty(evidence, window);
  for (const [node, share] of candidates) {
    let missed: number[] = [];
    const turns: number[] = [];
    let won = 0;
    const end = (isOpen: boolean) => {
      const chance = chanceOf(share, missed.length);
      const [fromSlot = 0, toSlot = 0] = [missed[0], missed.at(-1)];
      if (chance < UNUSUAL) gaps.push({ node, fromSlot, toSlot, slots: missed.length, share, chance, isOpen });
      missed = [];
    };
    for (const [slot, nodes] of slots) {
      // A block without a known leader may be this node's.
      if (nodes.has(node) || nodes.has(null)) {
        turns.push(slot);
        won++;
        end(false);
        continue;
      }
      const state = stateOf(node, slot);
      if (state === "should lead") for (const list of [missed, turns]) list.push(slot);
      if (state === "bootstrapping") bootstrapping.set(node, (bootstrapping.get(node) ?? 0) + 1);
    }
    end(true);
    const chance = plan.topology.nodes.length * binomialAtMost(turns.length, Math.min(1, taken * share), won);
    const [fromSlot = 0, toSlot = 0] = [turns[0], turns.at(-1)];
    if (chance < UNUSUAL)
      shortfalls.push({
        node,
        fromSlot,
        toSlot,
        slots: turns.length,
        led: won,
        expected: share * turns.length,
        chance,
      });
  }
  return { led, gaps: gaps.sort((a, b) => a.chance - b.chance), shortfalls, bootstrapping };
}

/** Returns the nodes that made a block in each slot that has one. Null stands for an unknown leader. */
function winnersBySlot(events: readonly RunEvent[], window: Window): ReadonlyMap<number, ReadonlySet<string | null>> {
  const made = foldLeaders(events);
  const winners = new Map<number, Set<string | null>>();
  const note = (slot: number, nodes: readonly (string | null)[]) => {
    if (slot < window.fromSlot || slot > window.toSlot) return;
    for (const node of nodes) getOrMake(winners, slot, () => new Set<string | null>()).add(node);
  };
  const seen = new Set<string>();
  for (const event of events) {
    if (event.type !== "block.seen") continue;
    seen.add(event.block);
    note(event.slot, made.get(event.block)?.leaders ?? [null]);
  }
  for (const [block, { leaders, at }] of made) if (!seen.has(block) && at !== null) note(slotAt(window, at), leaders);
  return winners;
}

function sharesOf({ events, plan, occupancy }: Omit<Evidence, "judgementOf">): ReadonlyMap<string, number> {
  const { nodes } = plan.topology;
  const total = stakeOf(nodes);
  // If the block rate is unknown, use each node's share of the stake. At any rate, that is a lower bound for the chance
  // that the node is among a slot's winners.
  const knowsPace = events.some((event) => event.type === "chain.protocol" && event.isPlanned);
  if (!knowsPace) return new Map(nodes.map(({ name, stake }) => [name, stake / total]));
  // `occupancy` leaves out blocks that only compete with an earlier block because Blend delayed that block. Add them
  // back, because their leaders did win the lottery.
  const won = (stakes: readonly number[]) => 1 / (1 / occupancy(stakes, total) - blendDelaySlots(plan));
  const byAny = won(nodes.map(({ stake }) => stake));
  const known = new Map<number, number>();
  const missesTies = (name: string) => events.some(({ type }) => type === "build.found") && logsNoBlock(events, name);
  const shareOf = ({ name, stake }: (typeof nodes)[number]) => {
    if (!missesTies(name)) return getOrMake(known, stake, () => won([stake]) / byAny || 0);
    // Count only the slots in which this node is the sole winner. If a real node's block loses a tie, the run may never
    // see that block.
    const others = nodes.flatMap((other) => (other.name === name ? [] : other.stake));
    return 1 - won(others) / byAny || 0;
  };
  return new Map(nodes.map((node) => [node.name, shareOf(node)]));
}

/** Returns a function that says whether a node should have entered a slot's lottery. */
function foldDuty({ events, plan }: Omit<Evidence, "judgementOf">, window: Window) {
  const alive = foldStakeAlive({ events, plan }, window);
  const isStakeless = foldStakeless(events);
  const proving = foldProving(events);
  const views = Map.groupBy(
    events.filter((event) => event.type === "chain.view"),
    ({ node }) => node,
  );
  const phases = Map.groupBy(
    events.filter((event) => event.type === "node.started" || event.type === "node.online"),
    ({ node }) => node,
  );
  const spent = events.filter((event) => event.type === "stake.used");
  const heights = new Map(events.flatMap((event) => (event.type === "block.seen" ? [[event.slot, event.height]] : [])));
  return (node: string, slot: number): "should lead" | "bootstrapping" | "excused" => {
    const t = slotStart(window, slot);
    const view = viewAt(views.get(node) ?? [], t);
    const follows = view !== undefined && view.height >= (heights.get(slot) ?? 0) - FOLLOWS_WITHIN;
    const hasStake = !isStakeless(node, t) && !spent.some((event) => event.node === node && event.t <= t);
    if (!follows || !hasStake || !alive.counts(slot, node)) return "excused";
    const last = phases.get(node)?.findLast((event) => event.t <= t);
    if (last?.type !== "node.online") return "bootstrapping";
    // A real node can't check whether it has won a slot while it computes a proof, so it isn't expected to make a block
    // then.
    return proving.get(node)?.some(({ from, to }) => from <= t && t < to) ? "excused" : "should lead";
  };
}

/** Returns the last view up to a time. */
export function viewAt(views: readonly View[], t: number): View | undefined {
  let [low, high] = [0, views.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((views[middle]?.t ?? t) <= t) low = middle + 1;
    else high = middle;
  }
  return views[low - 1];
}
