import { formatDuration } from "../../../core/duration.ts";
import { getOrMake } from "../../../core/get-or-make.ts";
import { sumBy } from "../../../core/statistics/sum.ts";
import type { LinkCondition } from "../../../model/conditions.ts";
import { HEALING_SLOTS } from "../../../model/evidence/judgement/partition.ts";
import type { NodeKind } from "../../../model/node/node-kind.ts";
import type { Plan } from "../../../model/plan.ts";
import type { ValidationError } from "../../../model/validation-error.ts";
import { type Crossing, HOP_MS, lateBlocks, mostHops, slowestCrossing } from "../../../plan/checks/late-blocks.ts";
import type { LinkEffect } from "../act.ts";
import type { PlannedChaos } from "../foresee.ts";
import { safeDelayMs } from "../kinds/delay.ts";
import { kindOf } from "../kinds.ts";
import { byPair, combined, linkConditions } from "../links.ts";
import { hitsServices } from "../members.ts";
import type { PlannedFault } from "../schedule.ts";
import { heldMs } from "./faults.ts";

interface PlannedDelay extends PlannedFault {
  readonly links: LinkEffect;
  /** The longest delay of one link, in ms. */
  readonly most: number;
  /** The fault's index in the options. */
  readonly entry: number;
}

/** The delay faults that are active at the same time, at the moment when the latest of them starts. */
interface Overlap {
  readonly latest: PlannedDelay;
  readonly open: readonly PlannedDelay[];
  /** The longest total delay that they add to one link, in ms. */
  readonly most: number;
  /** A key that is equal for overlaps with the same effect. */
  readonly key: string;
}

function overlapsIn({ options, schedule }: PlannedChaos, plan: Plan): readonly Overlap[] {
  // Nodes of a custom kind have no blockchain, so delays between them can't make blocks late.
  if (plan.customNodeKind) return [];
  let open: readonly PlannedDelay[] = [];
  return schedule.flatMap((fault) => {
    const { links } = kindOf(fault);
    const { delayMs = 0, jitterMs = 0 } = links?.effect(fault.options) ?? {};
    if (!links || delayMs + jitterMs === 0 || hitsServices(fault, plan.topology.nodes)) return [];
    const entry = options.faults.findIndex((one) => one === fault.options);
    const latest = { ...fault, links, most: delayMs + jitterMs, entry };
    open = [...open.filter((other) => other.at + heldMs(other.options) > fault.at), latest];
    const key = open.map((one) => `${one.entry} ${one.targets.join()}`).join("; ");
    return [{ latest, open, most: sumBy(open, (one) => one.most), key }];
  });
}

/** @param unknown stands in for targets that are chosen at run time */
function conditionsOf({ open }: Overlap, unknown: readonly string[], { topology }: Plan): readonly LinkCondition[] {
  return combined(
    open.map(({ links, options, targets }) =>
      linkConditions(links, options, targets.length > 0 ? targets : unknown, topology.nodes),
    ),
  );
}

/** Checks that overlapping delays don't add up to a slot or more. */
export function checkOverlappingDelays(planned: PlannedChaos, plan: Plan): ValidationError[] {
  const { slotMs } = plan.consensus;
  const all = plan.topology.nodes.map(({ name }) => name);
  const seen = new Set<string>();
  for (const overlap of overlapsIn(planned, plan)) {
    const { latest, open, most, key } = overlap;
    if (open.length < 2 || most < slotMs || seen.has(key)) continue;
    seen.add(key);
    const conditions = conditionsOf(overlap, all, plan);
    const longest = conditions.reduce((sum, { delayMs, jitterMs }) => Math.max(sum, delayMs + jitterMs), 0);
    if (longest < slotMs) continue;
    const message =
      `${open.length} delays overlap at ${formatDuration(latest.at)} and add up: messages would take up to ${formatDuration(longest)}, but ` +
      `a slot lasts ${formatDuration(slotMs)}, so every block would arrive too late for the next leader`;
    const hint = `End one before the next starts, or keep their sum below ${formatDuration(safeDelayMs(plan))}.`;
    return [{ code: "NR-PLAN-IMPOSSIBLE", path: `options.faults.${latest.entry}.delayMs`, message, hint }];
  }
  return [];
}

/** Warns if delays add up over the links of a star or a chain, so that blocks arrive too late for too long. */
export function delaysOverHops(planned: PlannedChaos, plan: Plan, nodeKind: NodeKind): ValidationError[] {
  const { topology, consensus } = plan;
  const { slotMs } = consensus;
  // For a fault whose target is chosen at run time, assume the worst case: an inner node, through which blocks must
  // pass.
  const inner = topology.nodes.filter(({ neighbours }) => neighbours.length > 1).slice(0, 1);
  const crossingIn = (overlap: Overlap) => {
    const links = byPair(
      conditionsOf(
        overlap,
        inner.map(({ name }) => name),
        plan,
      ),
    );
    return slowestCrossing(topology, (from, to) => {
      const { delayMs = 0, jitterMs = 0 } = links.get(`${from}>${to}`) ?? {};
      return HOP_MS + delayMs + jitterMs;
    });
  };
  const crossings = new Map<string, Crossing>();
  const times: { crossing: Crossing; readonly from: number; until: number; readonly entry: number }[] = [];
  for (const overlap of overlapsIn(planned, plan)) {
    if (mostHops(topology) * (HOP_MS + overlap.most) < slotMs) continue;
    const crossing = getOrMake(crossings, overlap.key, () => crossingIn(overlap));
    if (crossing.ms < slotMs) continue;
    const { at, options, entry } = overlap.latest;
    const until = at + heldMs(options);
    const last = times.at(-1);
    // A short break between two delays isn't enough for forks to resolve.
    if (last && at < last.until + HEALING_SLOTS * slotMs) {
      last.until = Math.max(last.until, until);
      if (crossing.ms > last.crossing.ms) last.crossing = crossing;
    } else times.push({ crossing, from: at, until, entry });
  }
  const slow = times.map(({ crossing, from, until }) => ({ crossing, lastsMs: until - from }));
  const message = lateBlocks(slow, plan, nodeKind);
  if (message === null) return [];
  const hint = `Keep delay and jitter together below ${formatDuration(safeDelayMs(plan))}, or use a shorter duration, fewer hops, a larger securityParam, or expectDivergence().`;
  return [{ code: "NR-PLAN-FORKS", path: `options.faults.${times[0]?.entry}.delayMs`, message, hint }];
}
