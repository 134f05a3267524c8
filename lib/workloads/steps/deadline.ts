import { binomialAtMost } from "../../core/statistics/binomial.ts";
import { groupsNow } from "../../model/evidence/folds/peering.ts";
import { foldStakeless } from "../../model/evidence/folds/restores.ts";
import { blendDelaySlots } from "../../model/node/chain-definition.ts";
import { hasOwnPace } from "../../model/node/node-kind.ts";
import type { PlannedNode } from "../../model/plan.ts";
import { FALSE_ALARM } from "../../model/steps.ts";
import { occupancyOf } from "../../plan/forecast.ts";
import type { StepHost } from "./tools.ts";

/** Time for a busy machine to answer and pass blocks on, in ms. Five slots are added to this. */
const BUSY_MS = 15_000;
/**
 * Real nodes miss slots while they make proofs, and lose blocks to forks. So deadlines assume that only this fraction
 * of their winning slots adds a block to the chain.
 */
const REAL_PACE = 0.5;
/** The time for the proofs of work and of quota that a node makes before it sends a transaction through Blend. */
const BLEND_WORK_MS = 120_000;
/** Beyond this many blocks, the deadline is simply twice the mean time. A node may report such a huge height. */
const MANY_BLOCKS = 1_000_000;

/** Returns the smallest number of slots that almost certainly have this many blocks. */
export function slotsForBlocks(blocks: number, occupancy: number): number {
  if (blocks <= 0 || occupancy <= 0) return 0;
  if (blocks > MANY_BLOCKS) return Math.ceil((2 * blocks) / occupancy);
  const isEnough = (slots: number) => binomialAtMost(slots, occupancy, blocks - 1) <= FALSE_ALARM;
  let high = blocks;
  while (!isEnough(high)) high *= 2;
  let low = blocks - 1;
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    if (isEnough(middle)) high = middle;
    else low = middle;
  }
  return high;
}

/**
 * Returns the time in which these nodes almost certainly get this many more blocks, in ms. Only the stake that they can
 * reach now counts. If `blocks` is 0, the result is the time that nodes get to answer and to sync.
 */
export function timeForBlocks(host: StepHost, nodes: readonly string[], blocks: number): number {
  const { chainStart, clock, nodeKind, plan } = host.ctx;
  const { slotMs } = plan.consensus;
  const untilGenesis = blocks > 0 ? Math.max(0, chainStart - clock.now()) : 0;
  const slots = slotsForBlocks(blocks, occupancyAround(host, nodes) * (hasOwnPace(nodeKind) ? REAL_PACE : 1));
  const ms = BUSY_MS + (5 + slots) * slotMs + untilGenesis + (nodeKind.chain?.unheardMs ?? 0);
  return 1_000 * Math.ceil(ms / 1_000);
}

/** Returns the time in which a transaction passes through Blend, in ms. */
export function timeForBlend({ ctx: { plan } }: StepHost): number {
  return BLEND_WORK_MS + blendDelaySlots(plan) * plan.consensus.slotMs;
}

/**
 * Returns the probability of a block per slot on the weakest side of a partition, among the sides that contain these
 * nodes.
 */
function occupancyAround({ ctx: { cluster, nodeKind, plan }, recorded }: StepHost, names: readonly string[]): number {
  const running = cluster.running().map(({ planned }) => planned);
  const groups = groupsNow(recorded, plan, running);
  const around = (node: PlannedNode) => groups.find((group) => group.some(({ name }) => name === node.name)) ?? [node];
  const isStakeless = foldStakeless(recorded);
  const hasStake = ({ name }: PlannedNode) => !isStakeless(name, Number.POSITIVE_INFINITY);
  const watched = plan.topology.nodes.filter(({ name }) => names.length === 0 || names.includes(name));
  return Math.min(
    ...[...new Set(watched.map(around))].map((group) => occupancyOf(group.filter(hasStake), plan, nodeKind)),
  );
}
