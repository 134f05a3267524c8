import { formatDuration } from "../../../core/duration.ts";
import { connectedGroups } from "../../../model/evidence/folds/peering.ts";
import { longestSafePartition, partitionConflict } from "../../../model/evidence/judgement/partition.ts";
import { hasOwnPace, type NodeKind } from "../../../model/node/node-kind.ts";
import type { Plan, PlannedNode } from "../../../model/plan.ts";
import type { ValidationError } from "../../../model/validation-error.ts";
import { deeperFinality } from "../../../plan/fit.ts";
import { occupancyOf } from "../../../plan/forecast.ts";
import { chance } from "../../../plan/shown.ts";
import type { Apart } from "../kind.ts";
import { kindOf } from "../kinds.ts";
import { byPair, linkConditions } from "../links.ts";
import { hitsServices } from "../members.ts";
import type { PlannedFault } from "../schedule.ts";
import { candidates } from "../targets.ts";
import { heldMs } from "./faults.ts";

type Sides = readonly (readonly PlannedNode[])[];

/** How long a node may take to restart and respond on a busy machine, in ms. Profiles don't scale it. */
export const RETURN_MS = 3_000;
/** The planner raises the security parameter by at most this factor. */
const MOST_K_FACTOR = 2;
/** Messages list the size of each side only if a split has at most this many sides. */
const COUNTED_SIDES = 6;

/**
 * Returns the groups into which a fault splits the network, or null if it doesn't split it. Stopping a node also splits
 * the network if other nodes are connected only through it, as with the hub of a star.
 */
export function sidesLeft(fault: PlannedFault, nodes: readonly PlannedNode[]): Sides | null {
  const { options, targets } = fault;
  const { takesDown, isolates, links } = kindOf(fault);
  if (hitsServices(fault, nodes)) return null;
  if (takesDown) return sidesWithout(targets, nodes);
  if (links?.effect(options).loss === 1) {
    const cut = byPair(linkConditions(links, options, targets, nodes));
    const sides = connectedGroups(nodes, new Set(cut.keys()));
    return sides.length === 1 && links.allowsDetours ? null : sides;
  }
  if (!isolates) return null;
  const alone = nodes.filter(({ name }) => targets.includes(name));
  return [alone, nodes.filter((node) => !alone.includes(node))].filter((side) => side.length > 0);
}

/** Returns the groups that remain once these nodes are gone, or null if the other nodes stay connected. */
function sidesWithout(gone: readonly string[], nodes: readonly PlannedNode[]): Sides | null {
  // Shortcut for large meshes: a remaining node that is linked to all others keeps them connected.
  if (nodes.some(({ name, neighbours }) => !gone.includes(name) && neighbours.length === nodes.length - 1)) return null;
  const sides = connectedGroups(nodes.filter(({ name }) => !gone.includes(name)));
  return sides.length > 1 ? sides : null;
}

/** Returns how long a fault lasts, in ms. Nodes with a minimum downtime (`restMs`) may stay down longer than `for`. */
export function lastsMs({ options, restMs = 0 }: PlannedFault): number {
  return Math.max(heldMs(options), restMs);
}

/** Returns how long the sides of a fault stay separated. */
function apartBy(fault: PlannedFault, plan: Plan): Apart {
  const { options } = fault;
  const kind = kindOf(fault);
  const held = lastsMs(fault);
  if (kind.takesDown === "stopped") {
    return { ms: held + RETURN_MS, why: `, including ${formatDuration(RETURN_MS)} to restart` };
  }
  return kind.apart?.(options, plan) ?? { ms: held + (kind.backlogMs?.(options) ?? 0) };
}

/** Refuses a pause or cut that is long enough to drop connections, if the nodes never reconnect on their own. */
export function checkSilence(
  [fault]: readonly PlannedFault[],
  plan: Plan,
  { program: { longestSilenceMs } }: NodeKind,
): ValidationError[] {
  if (!fault || longestSilenceMs === undefined || hitsServices(fault, plan.topology.nodes)) return [];
  const { takesDown, links } = kindOf(fault);
  if (takesDown !== "frozen" && links?.effect(fault.options).loss !== 1) return [];
  const { ms, why = "", option = "forMs" } = apartBy(fault, plan);
  if (ms <= longestSilenceMs) return [];
  const most = formatDuration(longestSilenceMs);
  const message = `the ${fault.kind} lasts ${formatDuration(ms)}${why}, but ${plan.nodeKind} nodes can lose their peers for good after ${most}`;
  const hint = `Use at most ${most}, or stop the nodes instead: they dial their peers when they start.`;
  return [{ code: "NR-PLAN-NODE-KIND", path: option, message, hint }];
}

/** Reports the first occurrence of a fault that outlasts finality or doesn't split the network at all. */
export function checkCuts(occurrences: readonly PlannedFault[], plan: Plan, nodeKind: NodeKind): ValidationError[] {
  const { nodes } = plan.topology;
  const seen = new Set<string>();
  for (const fault of occurrences.flatMap((one) => possibleFaults(one, nodes))) {
    const key = fault.targets.join();
    if (seen.has(key)) continue;
    seen.add(key);
    const sides = sidesLeft(fault, nodes);
    if (!sides) continue;
    if (sides.length < 2 && kindOf(fault).effect === "clock") {
      const message = "the same offset on all clocks is no fault, because the nodes still agree on the time";
      const hint =
        "Keep at least one node without a clock offset. To skip time, use sleep with --clock fast or --backend sim, or nomos-run ctl skip.";
      return [{ code: "NR-PLAN-IMPOSSIBLE", path: "", message, hint }];
    }
    if (sides.length < 2) {
      const message = `${fault.kind} has no effect: the sides stay connected, or the layout has no link between them`;
      return [{ code: "NR-PLAN-IMPOSSIBLE", path: "", message, hint: "Choose other sides, or another layout." }];
    }
    const validationErrors = checkFinality(fault, sides, plan, nodeKind);
    if (validationErrors.length > 0) return validationErrors;
  }
  return [];
}

/**
 * Returns a few concrete versions of a fault whose target is only chosen at run time, so that the planner can check
 * them. Nodes with the same stake and number of peers form a group, and the middle node of each group represents it as
 * the target.
 */
function possibleFaults(fault: PlannedFault, nodes: readonly PlannedNode[]): readonly PlannedFault[] {
  if (fault.targets.length > 0 || !fault.options) return [fault];
  const named = candidates(fault.options.targets, nodes);
  const among = nodes.filter(({ name }) => named.some((one) => one.name === name));
  const groups = Map.groupBy(among, ({ stake, neighbours }) => `${stake}/${neighbours.length}`);
  return [...groups.values()].flatMap((group) => {
    const middle = group[Math.floor(group.length / 2)];
    return middle ? [{ ...fault, targets: [middle.name] }] : [];
  });
}

/** Refuses a split that lasts so long that its sides may finalise different blocks. */
function checkFinality(fault: PlannedFault, sides: Sides, plan: Plan, nodeKind: NodeKind): ValidationError[] {
  const { slotMs, k } = plan.consensus;
  const { ms, why = "", option = "forMs" } = apartBy(fault, plan);
  const slots = Math.ceil(ms / slotMs);
  const split = { sides: sides.map((side) => occupancyOf(side, plan, nodeKind)), k };
  const safe = longestSafePartition(split);
  if (slots <= safe) return [];
  const { takesDown } = kindOf(fault);
  const counts =
    sides.length > COUNTED_SIDES ? `${sides.length} sides` : `${sides.map((side) => side.length).join("/")} nodes`;
  const what = takesDown
    ? `stopping ${fault.targets.join(" and ")} splits the ${plan.topology.layout}`
    : `the ${fault.kind.replace("-", " ")} splits the network`;
  const message =
    `${what} into ${counts} for ${slots} slots (${formatDuration(ms)}${why}), which outlasts finality: in ${chance(partitionConflict(split, slots))} of such runs, the sides ` +
    `finalise different blocks (k ${k}) and never agree again`;
  const held = safe * slotMs - (takesDown === "stopped" ? RETURN_MS : 0);
  const remedies = `${takesDown ? "networkFull(), other targets, " : ""}a larger securityParam, or expectDivergence()`;
  const hint =
    held <= (fault.restMs ?? 0) || !Number.isFinite(held)
      ? `No duration is safe: use ${remedies}.`
      : `Use at most ${safe} slots (${formatDuration(held)}), ${remedies}.`;
  const validationError = {
    code: "NR-PLAN-PARTITION",
    path: option in (fault.options ?? {}) ? option : "",
    message,
    hint,
  } as const;
  // Suggest a larger k, up to a limit. A split that outlasts even that k was probably meant to test finality.
  const deeper = Array.from({ length: k * (MOST_K_FACTOR - 1) }, (_, more) => k + more + 1);
  const to = hasOwnPace(nodeKind) ? deeper.find((k) => slots <= longestSafePartition({ ...split, k })) : undefined;
  return [to === undefined ? validationError : { ...validationError, fits: [deeperFinality(to)] }];
}
