import * as v from "valibot";
import { formatDuration } from "../../../core/duration.ts";
import { lossyChainConflict } from "../../../model/evidence/judgement/lossy-chain.ts";
import { partitionConflict } from "../../../model/evidence/judgement/partition.ts";
import type { NodeKind } from "../../../model/node/node-kind.ts";
import { fraction, type Plan, type PlannedNode } from "../../../model/plan.ts";
import { isExpectationThat } from "../../../model/traits.ts";
import type { ValidationError } from "../../../model/validation-error.ts";
import { occupancyOf } from "../../../plan/forecast.ts";
import { isNot, type Read } from "../../../plan/read.ts";
import { chance, metric } from "../../../plan/shown.ts";
import type { LinkEffect } from "../act.ts";
import { LINK_FIELDS, type LinkFault } from "../fields.ts";
import type { FaultKind, Fields, OptionsOf } from "../kind.ts";
import { byPair, linkConditions, linkPairs, type Pairs } from "../links.ts";
import { namesService } from "../members.ts";
import { linksAct } from "../run/links.ts";
import { createLossObserver } from "../run/loss-observer.ts";

export interface Loss extends LinkFault {
  /** Probability that a message is lost: above 0, at most 1. */
  readonly loss: number;
}

const fields = {
  ...LINK_FIELDS,
  loss: { key: "loss", schema: fraction, read: readLoss },
} as const satisfies Fields<Loss>;
type Options = OptionsOf<typeof fields>;

const links: LinkEffect<Options> = { effect: ({ loss }) => ({ loss }), pairs: linkPairs };

/** Drops a share of the messages on links. */
export const loss: FaultKind<Options> = {
  fields,
  effect: "loss",
  traits: ["sparesRequests"],
  words: (whom) => `drop packets on the links of ${whom}`,
  doing: (whom) => `dropping packets of ${whom}`,
  needs: ["link.loss"],
  takesDown: false,
  links,
  warn: (options, plan, nodeKind) =>
    options.loss < 1 && !namesService(options, plan) && plan.expectations.some(isExpectationThat("forbidsForks"))
      ? heavyLoss(options, plan, nodeKind)
      : [],
  size: (options) => `${metric(100 * options.loss)} %`,
  draw: ({ random, targets, forMs }) => ({ targets, forMs, loss: random.pick([0.1, 0.3, 0.5, 0.8]) }),
  act: (options, targets, linkFaults) =>
    linksAct(links, options, targets, linkFaults, createLossObserver(linkFaults, options.oneWay)),
};

function readLoss(call: string, value: unknown): Read<number> {
  if (v.is(fraction, value)) return { value };
  return isNot(call, value, "a number above 0 and at most 1", "Write a probability such as 0.05 for 5 %.");
}

/** Warn if the loss breaks agreement with more than this probability. The estimate can be up to ten times too high. */
const WARNED_FROM = 1e-3;
/** To catch up over a link, a node must receive a block, request the missing ones and receive the response. */
const TO_CATCH_UP = { received: 2, sent: 1 };

/** Warns if packet loss could isolate a node until both sides have made k blocks, as a long partition does. */
function heavyLoss(fault: Options, plan: Plan, nodeKind: NodeKind): ValidationError[] {
  const { slotMs, k } = plan.consensus;
  const worst = chanceApart(fault, plan, nodeKind);
  const overHops = chanceOverHops(fault, plan, nodeKind);
  const risk = Math.max(worst.chance, overHops);
  if (risk <= WARNED_FROM) return [];
  const why =
    worst.chance > WARNED_FROM
      ? `${worst.node} catches up with the others in only ${chance(worst.catchesUp)} of the slots`
      : `losses add up over the ${plan.topology.nodes.length - 1} links of the chain`;
  const message =
    `a loss of ${metric(100 * fault.loss)} % for ${Math.ceil(fault.forMs / slotMs)} slots (${formatDuration(fault.forMs)}) can split the network like a partition: ` +
    `${why}, and agreement fails in about ${chance(risk)} of such runs (k ${k})`;
  const hint = `Use a loss of at most ${metric(mostLoss(fault, plan, nodeKind))}, a shorter duration, more links, a larger securityParam, or expectDivergence().`;
  return [{ code: "NR-PLAN-PARTITION", path: "loss", message, hint }];
}

/**
 * Returns the node that packet loss is most likely to isolate until the chain splits for good, and the total
 * probability of such a split over all nodes.
 */
function chanceApart(fault: Options, plan: Plan, nodeKind: NodeKind) {
  const { nodes } = plan.topology;
  // If the seed or the run chooses the targets, check as if all nodes were targets.
  const targets = Array.isArray(fault.targets) ? fault.targets : nodes.map(({ name }) => name);
  const losses = byPair(linkConditions(links, fault, targets, nodes));
  const slots = Math.ceil(fault.forMs / plan.consensus.slotMs);
  const groups = Map.groupBy(nodes, (node) => `${node.stake} ${catchesUp(node, losses)}`);
  let worst = { node: "", catchesUp: 1, chance: 0 };
  let total = 0;
  for (const group of groups.values()) {
    const [node] = group;
    if (!node) continue;
    const risk = apart(node, catchesUp(node, losses), slots, plan, nodeKind);
    total += group.length * risk;
    if (risk > worst.chance) worst = { node: node.name, catchesUp: catchesUp(node, losses), chance: risk };
  }
  return { ...worst, chance: Math.min(1, total) };
}

/**
 * Returns the probability that losses add up over the links of a `chain` layout, so that the nodes at its two ends
 * finalise different blocks.
 */
function chanceOverHops(fault: Options, plan: Plan, nodeKind: NodeKind): number {
  const { consensus, topology } = plan;
  if (topology.layout !== "chain") return 0;
  const names = topology.nodes.map(({ name }) => name);
  const isOne = !Array.isArray(fault.targets) && ["one", "leaders"].includes(fault.targets.pick);
  const chosen = isOne ? names.slice(names.length >> 1).slice(0, 1) : names;
  const targets = new Set(Array.isArray(fault.targets) ? fault.targets : chosen);
  const isLossy = (ends: readonly string[]) =>
    fault.links?.some((link) => link.every((end) => ends.includes(end))) ?? ends.some((end) => targets.has(end));
  const losses = names.slice(1).map((_, i) => (isLossy(names.slice(i, i + 2)) ? fault.loss : 0));
  const wins = topology.nodes.map((node) => occupancyOf([node], plan, nodeKind));
  return lossyChainConflict({ wins, losses, k: consensus.k }, Math.ceil(fault.forMs / consensus.slotMs));
}

/** Returns the probability that a node catches up with any of its neighbours in a slot. */
function catchesUp({ name, neighbours }: PlannedNode, losses: Pairs): number {
  const fails = neighbours.map((peer) => {
    const received = 1 - (losses.get(`${peer}>${name}`)?.loss ?? 0);
    const sent = 1 - (losses.get(`${name}>${peer}`)?.loss ?? 0);
    return 1 - received ** TO_CATCH_UP.received * sent ** TO_CATCH_UP.sent;
  });
  return 1 - fails.reduce((product, fail) => product * fail, 1);
}

/** Estimates the probability that a node stays isolated for so many consecutive slots that both sides make k blocks. */
function apart(node: PlannedNode, perSlot: number, slots: number, plan: Plan, nodeKind: NodeKind): number {
  const { consensus, topology } = plan;
  if (perSlot >= 1) return 0;
  const rest = topology.nodes.filter((other) => other !== node);
  if (rest.length === 0) return 0;
  const sides = [[node], rest].map((side) => occupancyOf(side, plan, nodeKind));
  let most = 0;
  for (let n = Math.min(consensus.k - 1, slots); n <= slots; n++) {
    const inRow = (1 - perSlot) ** n * (1 + (slots - n) * perSlot);
    if (inRow < WARNED_FROM / 1_000) break;
    most = Math.max(most, Math.min(1, inRow) * partitionConflict({ sides, k: consensus.k }, n));
  }
  return most;
}

/** Returns the largest loss that causes no warning, in steps of 0.01. */
function mostLoss(fault: Options, plan: Plan, nodeKind: NodeKind): number {
  for (let percent = Math.floor(100 * fault.loss); percent > 1; percent--) {
    const loss = percent / 100;
    const less = { ...fault, loss };
    const isSafe = () =>
      chanceOverHops(less, plan, nodeKind) <= WARNED_FROM && chanceApart(less, plan, nodeKind).chance <= WARNED_FROM;
    if (loss < fault.loss && isSafe()) return loss;
  }
  return 0.01;
}
