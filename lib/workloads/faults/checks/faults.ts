import { formatDuration } from "../../../core/duration.ts";
import type { Plan } from "../../../model/plan.ts";
import { stakeOf } from "../../../model/stake.ts";
import type { ValidationError } from "../../../model/validation-error.ts";
import type { RosterEntry } from "../../../model/workload.ts";
import { available } from "../../../plan/nearest.ts";
import { shown } from "../../../plan/shown.ts";
import { kindOf } from "../kinds.ts";
import { withServices, writtenNames } from "../members.ts";
import type { FaultOptions, OutageLimits } from "../options.ts";
import { checkServiceTargets } from "../services.ts";
import { candidates, keepsQuorum, mostTargets, stakePercent } from "../targets.ts";

/** Checks one fault in isolation: its timing, the node names it uses, and the stake that stays up. */
export function checkFault(
  fault: FaultOptions,
  nodes: readonly RosterEntry[],
  limits: OutageLimits,
  services?: Plan["services"],
): ValidationError[] {
  const ofServices = checkServiceTargets(fault, services);
  const kind = kindOf(fault);
  if (ofServices && (ofServices.length > 0 || !kind.links)) return [...checkTimes(fault), ...ofServices];
  const names = checkNames(fault, nodes, services);
  const known = names.length === 0 && nodes.length > 0;
  const specific = known ? (kind.checkWritten?.(fault, ofServices ? withServices(nodes, services) : nodes) ?? []) : [];
  return [
    ...checkTimes(fault),
    ...names,
    ...specific,
    ...(known && specific.length === 0 && kind.takesDown ? checkQuorum(fault, nodes, limits) : []),
  ];
}

/** Returns the duration of a fault in ms; 0 for instant ones. */
export function heldMs(fault: FaultOptions | undefined): number {
  return fault && "forMs" in fault ? fault.forMs : 0;
}

function checkTimes(fault: FaultOptions): ValidationError[] {
  const { kind, atMs, everyMs, minDelayMs, maxDelayMs } = fault;
  const code = "NR-PLAN-DELAYS";
  if (atMs === null && everyMs === null && minDelayMs === null && maxDelayMs === null && !fault.when) {
    const hint = 'Add at: "20s", every: "30s", or minDelay and maxDelay.';
    return [{ code, path: "", message: `${kind} has no start time`, hint }];
  }
  if ((minDelayMs === null) !== (maxDelayMs === null) || (everyMs !== null && minDelayMs !== null)) {
    const hint = "Set either every, or both minDelay and maxDelay.";
    return [{ code, path: "", message: `${kind} has an invalid combination of every, minDelay and maxDelay`, hint }];
  }
  const order = minDelayMs !== null && maxDelayMs !== null ? checkDelayOrder(minDelayMs, maxDelayMs) : [];
  if (order.length > 0) return order;
  const again = everyMs ?? minDelayMs;
  const held = heldMs(fault);
  if (again === null || again > held) return [];
  const message = `${kind} lasts ${formatDuration(held)}, but starts again after ${formatDuration(again)}`;
  const hint = `Use a longer interval, or a duration (for) below ${formatDuration(again)}.`;
  return [{ code, path: "", message, hint }];
}

export function checkDelayOrder(minDelayMs: number, maxDelayMs: number): ValidationError[] {
  if (minDelayMs <= maxDelayMs) return [];
  const [min, max] = [formatDuration(minDelayMs), formatDuration(maxDelayMs)];
  const message = `minDelay ${min} is longer than maxDelay ${max}`;
  const hint = `Use a minDelay of at most ${max}, or a maxDelay of at least ${min}.`;
  return [{ code: "NR-PLAN-DELAYS", path: "minDelayMs", message, hint }];
}

/** Checks that the nodes and the role that a fault names exist. */
export function checkNames(
  fault: FaultOptions,
  nodes: readonly RosterEntry[],
  services: Plan["services"] = [],
): ValidationError[] {
  const known = [...nodes, ...services].map(({ name }) => name);
  const { targets } = fault;
  const missing = [...new Set(writtenNames(fault))].filter((name) => !known.includes(name));
  if (nodes.length === 0) return [];
  if (missing.length > 0) {
    return missing.map((name) => {
      const message = `${fault.kind} names ${shown(name)}, but the network has no such node`;
      return { code: "NR-PLAN-NO-TARGET", path: "", message, hint: available(name, known) };
    });
  }
  if (Array.isArray(targets) || candidates(targets, nodes).length > 0) return [];
  const message = `${fault.kind} targets a role that no node has`;
  return [{ code: "NR-PLAN-NO-TARGET", path: "", message, hint: "Choose from all nodes, or add nodes of that role." }];
}

/**
 * Returns true if a fault stops every node at once and leaves their disks alone. That needs no quorum, because no node
 * is left to build a chain of its own.
 */
export function stopsAll(fault: FaultOptions | undefined, nodes: readonly RosterEntry[]): boolean {
  if (!fault) return false;
  const { takesDown, inTurn, joins, needs } = kindOf(fault);
  if (takesDown !== "stopped" || inTurn?.(fault) || joins || needs.includes("disk.wipe")) return false;
  const { targets } = fault;
  return (Array.isArray(targets) || targets.pick === "all") && candidates(targets, nodes).length === nodes.length;
}

/** Returns the nodes that a fault takes down together, if that leaves at most half of the stake running. */
export function quorumLostBy(fault: FaultOptions, nodes: readonly RosterEntry[]): readonly RosterEntry[] | undefined {
  const { takesDown, inTurn } = kindOf(fault);
  if (!takesDown || stopsAll(fault, nodes)) return undefined;
  const total = stakeOf(nodes);
  const gone = mostTargets(fault.targets, nodes);
  return (inTurn?.(fault) ? gone.map((node) => [node]) : [gone]).find(
    (group) => !keepsQuorum(total - stakeOf(group), total),
  );
}

/** Returns false for a wipe, because a majority with empty disks could finalise a new chain from the genesis. */
export function mayLoseQuorum(fault: Parameters<typeof kindOf>[0]): boolean {
  return !kindOf(fault).needs.includes("disk.wipe");
}

function checkQuorum(fault: FaultOptions, nodes: readonly RosterEntry[], limits: OutageLimits): ValidationError[] {
  const { maxUnavailable, allowsQuorumLoss } = limits;
  const inTurn = kindOf(fault).inTurn?.(fault);
  const gone = mostTargets(fault.targets, nodes);
  const worst = quorumLostBy(fault, nodes);
  const up = nodes.filter((node) => !worst?.includes(node));
  // A fault can break the quorum on purpose only if it lists its targets by name, or picks `majority` or `all`.
  // Every other pick chooses its nodes so that a quorum stays up.
  const isMeant = Array.isArray(fault.targets) || ["majority", "all"].includes(fault.targets.pick);
  const canBeAllowed = isMeant && up.length > 0 && mayLoseQuorum(fault);
  if (worst && !(allowsQuorumLoss && canBeAllowed)) {
    const message =
      `${fault.kind} of ${worst.length === 1 ? worst[0]?.name : `${worst.length} nodes`} leaves ${stakePercent(up, nodes)} of the stake up, ` +
      `but more than half must stay up`;
    const remedy =
      nodes.length < 3 ? "Use at least 3 nodes." : "Choose fewer nodes, such as one(), or spread the stake.";
    const more = inTurn || gone.length <= maxUnavailable ? "" : ` and maxUnavailable(${gone.length})`;
    const hint = canBeAllowed ? `${remedy} To test this outage, call allowQuorumLoss()${more}.` : remedy;
    return [{ code: "NR-PLAN-QUORUM", path: "", message, hint }];
  }
  if (inTurn || gone.length <= maxUnavailable) return [];
  const message = `${fault.kind} takes down up to ${gone.length} nodes at the same time, but at most ${maxUnavailable} may be down`;
  // The kind of the nodes isn't known at this point, so the hint has to mention that `nomos` nodes lose their chain if
  // all of them stop.
  const unless = stopsAll(fault, nodes)
    ? " Nodes of the kind nomos can't all stop: use rollingRestart() for them."
    : "";
  const hint = `Call maxUnavailable(${gone.length}), or choose fewer nodes.${unless}`;
  return [{ code: "NR-PLAN-QUORUM", path: "", message, hint }];
}
