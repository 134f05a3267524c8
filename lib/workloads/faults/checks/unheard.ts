import { formatDuration } from "../../../core/duration.ts";
import { unheardFork } from "../../../model/evidence/judgement/partition.ts";
import type { NodeKind } from "../../../model/node/node-kind.ts";
import type { Plan } from "../../../model/plan.ts";
import { stakeOf } from "../../../model/stake.ts";
import type { ValidationError } from "../../../model/validation-error.ts";
import { deeperFinality } from "../../../plan/fit.ts";
import { occupancyOf } from "../../../plan/forecast.ts";
import { chance } from "../../../plan/shown.ts";
import { type PlannedFault, stopsNodes } from "../schedule.ts";
import { quorumLostBy } from "./faults.ts";

/** The lowest probability of a fork that triggers a warning. */
const LEAST_CHANCE = 0.005;

/** Warns if a restarted node may finalise its own fork before its blocks reach its peers again. */
export function unheardRestarts(schedule: readonly PlannedFault[], plan: Plan, nodeKind: NodeKind): ValidationError[] {
  const { consensus } = plan;
  const { nodes } = plan.topology;
  const unheardMs = nodeKind.chain?.unheardMs;
  if (unheardMs === undefined || nodes.length === 1) return [];
  const stops = schedule.filter((fault) => stopsNodes(fault));
  const restarted = new Set(stops.flatMap(({ targets }) => targets));
  const [richest] = nodes.filter(({ name }) => restarted.has(name)).toSorted((a, b) => b.stake - a.stake);
  if (!richest) return [];
  // If a majority of the stake restarts together, check it as one group, because its nodes may reconnect only to each
  // other.
  const groups = stops.flatMap(({ options, targets }) => {
    const lost = options && targets.length > 0 && quorumLostBy({ ...options, targets: [...targets] }, nodes);
    return lost ? [nodes.filter((node) => lost.includes(node))] : [];
  });
  const own = groups.reduce((most, group) => (stakeOf(group) > stakeOf(most) ? group : most), [richest]);
  const others = nodes.filter((node) => !own.includes(node));
  const race = { own: occupancyOf(own, plan, nodeKind), others: occupancyOf(others, plan, nodeKind) };
  const fork = (k: number) => unheardFork({ ...race, k }, Math.ceil(unheardMs / consensus.slotMs));
  let safe = consensus.k;
  while (fork(safe) >= LEAST_CHANCE) safe++;
  if (safe === consensus.k) return [];
  const message =
    `after ${own.map(({ name }) => name).join(" with ")} restarts, its blocks may reach nobody for ${formatDuration(unheardMs)}: in up to ` +
    `${chance(fork(consensus.k))} of such restarts, it finalises its own chain (k ${consensus.k})`;
  const hint = `Use securityParam(${safe}), a lower activeSlotCoeff, or more nodes.`;
  return [{ code: "NR-PLAN-PARTITION", path: "", message, hint, fits: [deeperFinality(safe)] }];
}
