import { formatDuration } from "../../core/duration.ts";
import { sum } from "../../core/statistics/sum.ts";
import { lateConflict, NATURAL_CONFLICT_LIMIT } from "../../model/evidence/judgement/natural-conflict.ts";
import type { NodeKind } from "../../model/node/node-kind.ts";
import type { Plan, PlannedNode } from "../../model/plan.ts";
import { isExpectationThat, runsIn } from "../../model/traits.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import type { Forecast } from "../../model/workload.ts";
import { healthyNetwork } from "../forecast.ts";
import { chance } from "../shown.ts";
import type { CheckContext } from "./context.ts";

/**
 * The time that a block takes from one node to the next without any fault, in ms. Simulated links take 15 ms on
 * average, and the average over a long path seldom exceeds this value.
 */
export const HOP_MS = 20;

/** The slowest path of a block through the network. */
export interface Crossing {
  readonly from: string;
  readonly to: string;
  readonly hops: number;
  readonly ms: number;
}

/**
 * Returns the slowest way between two nodes. A star and a chain have only one way between any two. In a full mesh, no
 * block takes longer than over the direct link.
 * @param linkMs returns the time from a node to its neighbour
 */
export function slowestCrossing(
  { layout, nodes }: Plan["topology"],
  linkMs: (from: string, to: string) => number,
): Crossing {
  const byName = new Map(nodes.map((node) => [node.name, node]));
  const mostHops = layout === "full" ? 1 : nodes.length;
  let slowest: Crossing = { from: "", to: "", hops: 0, ms: 0 };
  // In a star or chain, start only from leaf nodes, because the slowest path runs between two of them.
  for (const { name: from } of layout === "full" ? nodes : nodes.filter(isLeaf)) {
    const open = [{ to: from, via: from, hops: 0, ms: 0 }];
    for (let way = open.pop(); way; way = open.pop()) {
      const { to, via, hops, ms } = way;
      if (ms > slowest.ms) slowest = { from, to, hops, ms };
      if (hops === mostHops) continue;
      for (const next of byName.get(to)?.neighbours ?? []) {
        if (next !== via) open.push({ to: next, via: to, hops: hops + 1, ms: ms + linkMs(to, next) });
      }
    }
  }
  return slowest;
}

function isLeaf({ neighbours }: PlannedNode): boolean {
  return neighbours.length === 1;
}

/** Returns the number of links between the two nodes that are furthest apart; at least 1. */
export function mostHops({ layout, nodes }: Plan["topology"]): number {
  return Math.max(1, Math.min(nodes.length - 1, { full: 1, star: 2, chain: nodes.length }[layout]));
}

/** A period of `lastsMs` during which a block needs the time in `crossing` to reach the furthest node. */
export interface SlowTime {
  readonly crossing: Crossing;
  readonly lastsMs: number;
}

/**
 * Describes the risk that slow block propagation makes the `agreement` check fail. Returns null if the risk is small,
 * or if forks are allowed.
 */
export function lateBlocks(times: readonly SlowTime[], plan: Plan, nodeKind: NodeKind): string | null {
  if (!nodeKind.chain || !plan.expectations.some(isExpectationThat("forbidsForks"))) return null;
  const { slotMs, k } = plan.consensus;
  const network = healthyNetwork(plan, nodeKind);
  const risks = times.map(({ crossing, lastsMs }) =>
    lateConflict({ ...network, slots: Math.ceil(lastsMs / slotMs) }, k, Math.floor(crossing.ms / slotMs)),
  );
  const risk = sum(risks);
  const [worst] = times.toSorted((a, b) => b.crossing.ms - a.crossing.ms);
  if (!worst || risk <= NATURAL_CONFLICT_LIMIT) return null;
  const { from, to, hops, ms } = worst.crossing;
  return (
    `a block takes up to ${formatDuration(Math.round(ms))} over the ${hops} links from ${from} to ${to}, but a slot lasts ${formatDuration(slotMs)}: ` +
    `leaders build on old blocks, and healthy nodes fail agreement in up to ${chance(Math.min(1, risk))} of such runs (k ${k})`
  );
}

/** Warns if the simulated network is so long that blocks arrive late without any fault. */
export function tooManyHops({ plan, nodeKind, deployer }: CheckContext, { windowSlots }: Forecast): ValidationError[] {
  const { slotMs } = plan.consensus;
  const crossingMs = mostHops(plan.topology) * HOP_MS;
  if (!runsIn(deployer.name, "virtual time") || plan.topology.layout !== "chain" || crossingMs < slotMs) return [];
  const crossing = slowestCrossing(plan.topology, () => HOP_MS);
  const message = lateBlocks([{ crossing, lastsMs: windowSlots * slotMs }], plan, nodeKind);
  const hint = `Use slots of more than ${formatDuration(crossingMs)}, fewer nodes, or networkStar().`;
  return message === null ? [] : [{ code: "NR-PLAN-FORKS", path: "topology.layout", message, hint }];
}
