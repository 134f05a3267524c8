import type { PlannedNode } from "../../model/plan.ts";
import type { NodePrograms } from "../../model/programs.ts";
import { stakeOf } from "../../model/stake.ts";
import { sidesLeft } from "./checks/cuts.ts";
import { mayLoseQuorum, stopsAll } from "./checks/faults.ts";
import { kindOf } from "./kinds.ts";
import { hitsServices } from "./members.ts";
import type { OutageLimits } from "./options.ts";
import type { PlannedFault } from "./schedule.ts";
import { keepsQuorum } from "./targets.ts";

/** The state of the network when a fault is due. */
export interface NetworkThen {
  /** Faults that the network hasn't recovered from yet. */
  readonly open: readonly PlannedFault[];
  /** Nodes that were started but aren't running. */
  readonly stopped: ReadonlySet<string>;
  /** Nodes that have yet to join. They don't count against `maxUnavailable`. */
  readonly toJoin: ReadonlySet<string>;
}

/**
 * Returns the stopped nodes that a fault needs, or null if the fault can run. A link fault needs at least one link with
 * both ends running. Returns an empty list if the fault's targets run but it has no such link.
 */
export function missingFor(
  fault: PlannedFault,
  { stopped, toJoin }: Pick<NetworkThen, "stopped" | "toJoin">,
  nodes: readonly PlannedNode[],
): readonly string[] | null {
  const { options, targets } = fault;
  const { joins, links } = kindOf(fault);
  // The targets of a join fault are expected to be down until it runs.
  if (joins) return null;
  const runs = (name: string) => !stopped.has(name) && !toJoin.has(name);
  const missing = targets.filter((name) => !runs(name));
  if (!links || hitsServices(fault, nodes)) return missing.length > 0 ? missing : null;
  const neighbours = new Map(nodes.map((node) => [node.name, node.neighbours]));
  const inUse = links
    .pairs(options, targets, nodes)
    .some(([from, to]) => runs(from) && runs(to) && neighbours.get(from)?.includes(to));
  return inUse ? null : missing;
}

/** Returns why a fault can't run now: too few nodes would stay up, or the network is already split. */
export function whyUnfit(
  planned: PlannedFault,
  { open, stopped, toJoin }: NetworkThen,
  nodes: readonly PlannedNode[],
  { maxUnavailable, allowsQuorumLoss }: OutageLimits,
): string | null {
  if (hitsServices(planned, nodes)) {
    const ofProcesses = kindOf(planned).links ? [] : open.filter((fault) => !kindOf(fault).links);
    const busy = planned.targets.find((name) => ofProcesses.some(({ targets }) => targets.includes(name)));
    return busy === undefined ? null : `${busy} is down or still recovering`;
  }
  const cutting = open.find((fault) => sidesLeft(fault, nodes));
  if (cutting && sidesLeft(planned, nodes)) return `${cutting.fault} has already split the network`;
  if (!kindOf(planned).takesDown) return null;
  const down = new Set(open.filter((fault) => kindOf(fault).takesDown).flatMap(({ targets }) => targets));
  for (const name of stopped) down.add(name);
  for (const fault of open) if (hitsServices(fault, nodes)) for (const name of fault.targets) down.delete(name);
  const sides = cutting && sidesLeft(cutting, nodes);
  if (sides) {
    // Nodes cut off from the largest side count as down.
    const largest = new Set([...sides].sort((a, b) => stakeOf(b) - stakeOf(a))[0]);
    for (const node of nodes) if (!toJoin.has(node.name) && !largest.has(node)) down.add(node.name);
  }
  if (down.size > 0 && new Set([...down, ...planned.targets]).size > maxUnavailable) {
    return `${[...down].join(" and ")} ${down.size === 1 ? "is" : "are"} down or still recovering, but at most ${maxUnavailable} may be unavailable`;
  }
  if (down.size + toJoin.size === 0 && stopsAll(planned.options, nodes)) return null;
  const total = stakeOf(nodes);
  const missing = new Set([...down, ...toJoin, ...planned.targets]);
  const alive = stakeOf(nodes.filter(({ name }) => !missing.has(name)));
  if (keepsQuorum(alive, total)) return null;
  if (allowsQuorumLoss && alive > 0 && [planned, ...open].every(mayLoseQuorum)) return null;
  return `only ${alive} of ${total} stake would stay up, but more than half must`;
}

/** Returns why an upgrade would not change a target's program; null if it would, and for other faults. */
export function whyNoChange(
  { program, targets }: Pick<PlannedFault, "program" | "targets">,
  programs: NodePrograms,
): string | null {
  const same = targets.find((name) => program !== undefined && programs.get(name) === program);
  return same === undefined ? null : `${same} already runs the program ${program}`;
}
