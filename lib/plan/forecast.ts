import { LIVENESS_PROMISE, livenessLimits, shortestWindow } from "../model/evidence/judgement/liveness-limits.ts";
import { type HealthyNetwork, naturalConflict } from "../model/evidence/judgement/natural-conflict.ts";
import { lotteryOf, type NodeKind } from "../model/node/node-kind.ts";
import type { Plan, PlannedNode } from "../model/plan.ts";
import type { Registry } from "../model/registry.ts";
import { stakeOf } from "../model/stake.ts";
import { hasLoad, hasSteps } from "../model/steps.ts";
import type { Forecast } from "../model/workload.ts";
import { knownExpectations } from "./components.ts";

/**
 * The number of blocks that the last transaction needs on top of the k blocks for finality: one to include it, and a
 * spare for a reorg.
 */
const INCLUSION_BLOCKS = 2;
/** Safety margin in standard deviations: about one run in 500 needs longer. */
const SETTLE_DEVIATIONS = 3;
/** The checked period starts in the middle of a slot, so that partial slot doesn't count. */
const SPLIT_SLOTS = 1;

type Expectations = Pick<Registry, "expectations">;

/** Predicts how a run behaves with all nodes up. The liveness limits use the plan's error probabilities. */
export function forecast(plan: Plan, nodeKind: NodeKind, registry: Expectations): Forecast {
  const { slotMs, k } = plan.consensus;
  const driveSlots = Math.floor(plan.durationMs / slotMs);
  if (nodeKind.service) return withoutChain(driveSlots);
  const network = healthyNetwork(plan, nodeKind);
  const p = network.occupancy;
  const settle = settleSlotsOf(plan, p, registry);
  const windowSlots = driveSlots + settle - SPLIT_SLOTS;
  const known = knownExpectations(plan, registry);
  const [promise = LIVENESS_PROMISE] = known.flatMap(
    ({ kind, options }) => kind.planning?.pacePromise?.(options) ?? [],
  );
  const limits = livenessLimits(new Array<number>(windowSlots).fill(p), promise);
  return {
    p,
    blockIntervalMs: slotMs / p,
    windowSlots,
    driveSlots,
    settleSlots: settle,
    expectedBlocks: limits.expectedBlocks,
    minimumBlocks: limits.minimumBlocks,
    powerAtHalfSpeed: limits.powerAtHalfSpeed,
    shortestWindowSlots: shortestWindow(p, promise),
    naturalConflict: naturalConflict({ ...network, slots: windowSlots }, k),
  };
}

/** Returns the forecast for nodes without a blockchain: there are no blocks to count or to wait for. */
function withoutChain(driveSlots: number): Forecast {
  return {
    p: 0,
    blockIntervalMs: 0,
    windowSlots: driveSlots,
    driveSlots,
    settleSlots: 0,
    expectedBlocks: 0,
    minimumBlocks: 0,
    powerAtHalfSpeed: 0,
    shortestWindowSlots: 0,
    naturalConflict: 0,
  };
}

/**
 * Returns the length of the settle stage in slots, which is the time until the workloads' last transactions and blocks
 * are final. It is 0 if the plan has no workload and no check of final blocks.
 */
export function settleSlotsOf(plan: Plan, p: number, { expectations }: Expectations): number {
  // A scripted test without background traffic needs no settle time. Its steps wait for finality if they need it.
  if (hasSteps(plan) && !hasLoad(plan)) return 0;
  const awaitsFinality = plan.expectations.some(({ kind }) => expectations.get(kind)?.observing?.awaitsFinality);
  return awaitsFinality || plan.workloads.length > 0 ? settleSlots(plan.consensus.k, p) : 0;
}

/**
 * Returns the number of slots until the workloads' last transaction is final, which takes k + 2 more blocks. It is
 * negative binomial with mean `(k + 2) / p` and deviation `sqrt((k + 2) (1 - p)) / p`; the result adds three
 * deviations.
 */
export function settleSlots(k: number, p: number): number {
  const blocks = k + INCLUSION_BLOCKS;
  return Math.ceil((blocks + SETTLE_DEVIATIONS * Math.sqrt(blocks * (1 - p))) / p);
}

/** Returns the shortest duration of the scenario that is long enough to check liveness, in ms after profile scaling. */
export function shortestRunMs(plan: Plan, forecast: Forecast): number {
  return runMs(forecast.shortestWindowSlots, plan, forecast);
}

/** Returns the scenario duration, in ms, that lets the checks examine this many slots. */
export function runMs(slots: number, plan: Plan, { driveSlots, windowSlots }: Forecast): number {
  return Math.max(0, slots - (windowSlots - driveSlots)) * plan.consensus.slotMs;
}

/** Returns the mean time between blocks with all nodes up, in ms. */
export function blockIntervalMs(plan: Plan, nodeKind: NodeKind): number {
  return plan.consensus.slotMs / healthyNetwork(plan, nodeKind).occupancy;
}

/**
 * A wait for two blocks is allowed this many average block intervals. The chance that it takes longer is below one in a
 * million.
 */
const SURE_BLOCKS = 18;
/** The number of slots that `SURE_BLOCKS` blocks take on average on the embedded node's default chain. */
export const USUAL_SLOTS = 20;

/**
 * Returns how much longer than {@link USUAL_SLOTS} a wait for two blocks may take, in ms. Every limit on such a wait
 * must add this.
 * @param occupancy the probability of a block per slot
 */
export function rareBlocksMs({ consensus }: Plan, occupancy: number): number {
  const slots = Math.round(SURE_BLOCKS / occupancy);
  return Number.isFinite(slots) ? Math.max(0, slots - USUAL_SLOTS) * consensus.slotMs : 0;
}

/** Returns the network parameters that determine how often a healthy chain forks. */
export function healthyNetwork(plan: Plan, nodeKind: NodeKind): Omit<HealthyNetwork, "slots"> {
  const { nodes } = plan.topology;
  const twins = plan.topology.sharedStake && { twinSlots: occupancyOf(nodes.slice(0, 1), plan, nodeKind) };
  const { tieBreak } = plan.consensus;
  return { nodes: nodes.length, occupancy: occupancyOf(nodes, plan, nodeKind), tieBreak, ...twins };
}

/** Returns the probability of a new block per slot if only these nodes build on the chain. */
export function occupancyOf(nodes: readonly PlannedNode[], plan: Plan, nodeKind: NodeKind): number {
  const stakes = nodes.map(({ stake }) => stake);
  return lotteryOf(nodeKind, plan)(stakes, stakeOf(plan.topology.nodes));
}
