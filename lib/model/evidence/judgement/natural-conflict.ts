import { binomialMass } from "../../../core/statistics/binomial.ts";
import { sum } from "../../../core/statistics/sum.ts";
import { partitionConflict } from "./partition.ts";

/** The properties of a healthy network that influence natural forks. */
export interface HealthyNetwork {
  /**
   * Number of nodes that share the stake equally. Where conflicts are rare, two nodes are the worst case, even for
   * unequal stakes.
   */
  readonly nodes: number;
  /** Probability that a slot has a block. */
  readonly occupancy: number;
  readonly tieBreak: "smaller-id" | "first-seen";
  /** Length of the run, in slots. */
  readonly slots: number;
  /** Fraction of slots whose blocks arrive late; {@link LATE_SLOTS} by default. */
  readonly lateSlots?: number;
  /** Probability that a slot is won by a stake that two nodes share. */
  readonly twinSlots?: number;
}

/**
 * Fraction of the slots in which some node gets a block only after the next slot has begun. On a machine with a busy
 * core, 0.4 % of timers were more than 5 ms late, so this is generous for a delay of a whole slot.
 */
export const LATE_SLOTS = 0.01;

/** Agreement is only expected if a run has a natural conflict with at most this probability. */
export const NATURAL_CONFLICT_LIMIT = 1e-6;

/** Largest security parameter to try. */
const MAX_K = 500;

/**
 * Returns an upper bound for P(two nodes of a healthy network ever disagree at or below their LIB during the run). The
 * bound is tight while it is small. It assumes that blocks cross the network within their slot, except for late slots.
 */
export function naturalConflict(network: HealthyNetwork, k: number): number {
  return inRun(network, k, unmergedByDepth(network, k + 2));
}

/**
 * Returns an upper bound for the probability of a conflict within `network.slots` slots, if every block reaches some
 * node `late` slots late. Nodes are sure to share a tip only after a block that is followed by `late` empty slots. If
 * ties go to the block seen first, that block must also be the only one in its slot.
 */
export function lateConflict(network: HealthyNetwork, k: number, late: number): number {
  const { nodes, occupancy, tieBreak, slots } = network;
  if (late === 0 || nodes === 1 || occupancy === 0) return 0;
  const alone = tieBreak === "smaller-id" ? 1 : binomialMass(nodes, 1 - (1 - occupancy) ** (1 / nodes), 1) / occupancy;
  const staysApart = 1 - alone * (1 - occupancy) ** late;
  // At worst, the network behaves as if it were cut into halves.
  const half = 1 - Math.sqrt(1 - occupancy);
  const longEnough = partitionConflict({ sides: [half, half], k }, slots);
  return Math.min(longEnough, staysApart ** (k + 1) * Math.max(1, slots * occupancy));
}

/** Returns the smallest security parameter that makes natural conflicts rare enough; `Infinity` if none does. */
export function sufficientSecurityParam(network: HealthyNetwork): number {
  const unmerged = unmergedByDepth(network, MAX_K + 2);
  for (let k = 1; k <= MAX_K; k++) if (inRun(network, k, unmerged) <= NATURAL_CONFLICT_LIMIT) return k;
  return Number.POSITIVE_INFINITY;
}

/**
 * The nodes conflict at the LIB while their tips had two different ancestors k + 1 occupied slots ago. That is possible
 * only after k occupied slots. In any later occupied slot, a conflict begins when the tips had two different ancestors
 * k + 1 occupied slots ago but a common one k + 2 ago. The result is the sum of these probabilities.
 */
function inRun(network: HealthyNetwork, k: number, unmerged: readonly number[]): number {
  if (network.slots <= k) return 0;
  const conflict = unmerged[k + 1] ?? 0;
  const onset = Math.max(0, conflict - (unmerged[k + 2] ?? 0));
  return Math.min(1, conflict + (network.slots - k - 1) * network.occupancy * onset);
}

/**
 * Returns result[j]: P(the nodes' tips had two or more different ancestors j occupied slots ago). When ties are broken
 * by the smaller id, all nodes have the same tip as soon as a slot's blocks have all arrived, so branches last only
 * through consecutive late slots. With first-seen they merge only by chance.
 */
function unmergedByDepth(network: HealthyNetwork, most: number): number[] {
  const { nodes, occupancy, tieBreak, lateSlots = LATE_SLOTS } = network;
  if (nodes === 1 || occupancy === 0) return [0];
  if (tieBreak === "smaller-id") return Array.from({ length: most + 1 }, (_, j) => lateSlots ** j);
  const each = 1 - (1 - occupancy) ** (1 / nodes);
  if (!network.twinSlots) return unmergedBranches(nodes, each, most);
  // Nodes that share a stake each extend their own branch. So the branches are only certain to merge in a slot whose
  // sole winner is a node with a stake of its own.
  const others = 1 - (1 - occupancy) / (1 - network.twinSlots);
  const alone = (1 - occupancy) * -Math.log1p(-Math.max(0, others));
  return Array.from({ length: most + 1 }, (_, j) => (1 - alone / occupancy) ** j);
}

/**
 * Maximum number of winners of a slot to consider. With f = 0.9 the mean is 2.3, and more winners than this have a
 * probability below 1e-15.
 */
const MAX_WINNERS = 24;
/** Cases rarer than this don't matter, since the result is compared with 1e-6. */
const NEGLIGIBLE = 1e-18;

/**
 * Returns result[j]: P(the nodes' tips had two or more different ancestors j occupied slots ago), in a network of equal
 * nodes. The nodes keep the first of equally long chains that they hear of, and every block arrives within its slot.
 *
 * After an occupied slot, each winner is on its own block, and every other node is on the block of the winner that it
 * heard first, which is equally likely to be any of them. A block's parent is the tip that its maker had. So, going
 * back in time, each occupied slot applies a random map to the nodes that hold the ancestors: winners map to
 * themselves, others to a random winner. Branches that meet stay together. By symmetry only their number matters, so it
 * is a Markov chain, related to Kingman's coalescent (1982).
 *
 * @param nodes at least two
 * @param wins probability that one node wins a slot
 */
function unmergedBranches(nodes: number, wins: number, steps: number): number[] {
  const occupancy = 1 - (1 - wins) ** nodes;
  const most = Math.min(nodes, MAX_WINNERS);
  const rows = Array.from({ length: most + 1 }, (_, from) => mergeRow(nodes, wins, occupancy, from));
  let mass = Array.from({ length: most + 1 }, (_, m) => (m === 0 ? 0 : binomialMass(nodes, wins, m) / occupancy));
  const unmerged = [1];
  for (let step = 1; step <= steps; step++) {
    unmerged.push(sum(mass.slice(2)));
    const next = new Array<number>(most + 1).fill(0);
    for (const [from, row] of rows.entries()) {
      for (const [to, chance] of row.entries()) next[to] = (next[to] ?? 0) + (mass[from] ?? 0) * chance;
    }
    mass = next;
  }
  return unmerged;
}

/** Returns row[to]: P(one occupied slot reduces `from` branches at different nodes to `to`). */
function mergeRow(nodes: number, wins: number, occupancy: number, from: number): number[] {
  const row = new Array<number>(from + 1).fill(0);
  for (let inside = 0; inside <= from; inside++) {
    for (let outside = 0; outside <= Math.min(nodes - from, MAX_WINNERS); outside++) {
      if (inside + outside === 0) continue;
      const chance = (binomialMass(from, wins, inside) * binomialMass(nodes - from, wins, outside)) / occupancy;
      if (chance < NEGLIGIBLE) continue;
      const hits = distinctHits(from - inside, outside, inside + outside);
      for (const [hit, share] of hits.entries()) {
        if (share > 0) row[inside + hit] = (row[inside + hit] ?? 0) + chance * share;
      }
    }
  }
  return row;
}

/** Returns hits[d]: P(`balls` balls thrown into `boxes` boxes hit exactly `d` different ones of the first `marked`). */
function distinctHits(balls: number, marked: number, boxes: number): number[] {
  let hits = new Array<number>(Math.min(balls, marked) + 1).fill(0);
  hits[0] = 1;
  for (let ball = 0; ball < balls; ball++) {
    hits = hits.map((stay, d) => (stay * (boxes - marked + d) + (hits[d - 1] ?? 0) * (marked - d + 1)) / boxes);
  }
  return hits;
}
