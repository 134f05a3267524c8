/** Draws the targets and the duration of a fault, for both scripted and random faults. */
import type { Random } from "../../core/random.ts";
import { connectedGroups } from "../../model/evidence/folds/peering.ts";
import { epochSlots } from "../../model/node/chain-definition.ts";
import type { Plan, PlannedNode } from "../../model/plan.ts";
import { stakeOf } from "../../model/stake.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { quorumLostBy } from "../../workloads/faults/checks/faults.ts";
import { kindOf } from "../../workloads/faults/kinds.ts";
import { chooseTargets, keepsQuorum } from "../../workloads/faults/targets.ts";
import { byWeight, type Weights } from "../../workloads/traffic/draws.ts";
import { chaosOf, type FixedFault, withFaults } from "./document.ts";

/**
 * The choices of target. `spare` is a node whose loss leaves a quorum, and `leaf` one whose loss also leaves the others
 * connected. `any` can be the node with most of the stake.
 */
export type Scope = "leaf" | "spare" | "any" | "minority" | "majority" | "all";

export function drawTargets(random: Random, plan: Plan, weights: Weights<Scope>): string[] {
  const { nodes } = plan.topology;
  const total = stakeOf(nodes);
  const scope = random.pick(byWeight(weights));
  const choose = (pick: "one" | "minority" | "majority" | "all", isAny = false) =>
    chooseTargets(
      { pick, role: null },
      nodes,
      random,
      new Set(),
      ({ stake }) => isAny || keepsQuorum(total - stake, total),
    );
  const isLeaf = (node: PlannedNode) =>
    keepsQuorum(total - node.stake, total) && connectedGroups(nodes.filter((other) => other !== node)).length === 1;
  const leaf = scope === "leaf" && random.shuffle(nodes).find(isLeaf);
  if (leaf) return [leaf.name];
  const isSpare =
    scope === "leaf" || scope === "spare" || (!canLoseQuorum(plan) && (scope === "any" || scope === "majority"));
  const chosen = isSpare ? choose("one") : scope === "any" ? choose("one", true) : choose(scope);
  return [...([chosen, choose("one")].find(({ length }) => length > 0) ?? choose("one", true))];
}

/**
 * Returns true if faults may take down a majority. Recovering from that needs a large k, which short epochs don't
 * allow.
 */
export function canLoseQuorum({ chain }: Plan): boolean {
  return chain?.epoch === undefined;
}

/** Returns true if only a plan with `allowQuorumLoss` can have this fault. */
export function losesQuorum(fault: FixedFault, { topology }: Plan): boolean {
  return quorumLostBy(fault, topology.nodes) !== undefined;
}

/**
 * Draws how long a node stays down, at least one slot. Half of the draws are long, because short outages test little.
 * @param longMs the maximum. With short epochs, an outage can instead last up to three epochs
 */
export function drawAbsence(random: Random, plan: Plan, longMs: number): number {
  const { slotMs } = plan.consensus;
  // With Blend, don't stay down for whole epochs, because a provider's declaration would expire permanently.
  const epochsMs = plan.chain?.epoch && !plan.chain.blend ? Math.min(3 * epochSlots(plan) * slotMs, 4 * longMs) : 0;
  const mostMs = Math.max(slotMs, longMs, epochsMs);
  const ms = random.int(0, 1) === 0 ? slotMs * (mostMs / slotMs) ** random.float() : mostMs * random.float();
  return slotMs * Math.max(1, Math.round(ms / slotMs));
}

/** Replaces the faults of a scenario, and raises its limits on outages as far as these faults need. */
export function withOutages(
  document: WrittenDocument,
  faults: readonly FixedFault[],
  plan: Plan,
  leastUnavailable = chaosOf(document).maxUnavailable,
): WrittenDocument {
  const down = faults.map((fault) => {
    const { takesDown, inTurn } = kindOf(fault);
    return takesDown && !inTurn?.(fault) && Array.isArray(fault.targets) ? fault.targets.length : 1;
  });
  const isLost = faults.some((fault) => losesQuorum(fault, plan));
  return withFaults(document, faults, Math.max(leastUnavailable, ...down), isLost);
}
