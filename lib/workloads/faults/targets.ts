import * as v from "valibot";
import type { Random } from "../../core/random.ts";
import { fraction } from "../../model/plan.ts";
import { stakeOf } from "../../model/stake.ts";
import type { RosterEntry } from "../../model/workload.ts";
import { checkArguments } from "../../plan/arguments.ts";
import { metric } from "../../plan/shown.ts";

/** The target selectors that take no node names or numbers. */
export const PICKS = ["one", "minority", "majority", "all", "leaders"] as const;

/** A role that a choice of targets may be limited to. */
export type TargetRole = "validator" | "executor";

/** Selects target nodes, either from the seed or at run time. */
export interface TargetChoice {
  /** How the nodes are chosen. */
  readonly pick: (typeof PICKS)[number] | "share";
  /** Only nodes of this role are chosen; null means any. */
  readonly role: TargetRole | null;
  /** Only for `share`: the largest part of the stake, above 0 and at most 1. */
  readonly share?: number;
}

/** The targets of a fault: one or more nodes by name, or a choice. */
export type FaultTargets = string | readonly string[] | TargetChoice;

/**
 * Chooses one random node. If the fault takes that node down, the remaining nodes must hold more than half of the
 * stake.
 * @example chaos.kill({ at: "20s", targets: one("validator") })
 */
export function one(role?: TargetRole): TargetChoice {
  return { pick: "one", role: role ?? null };
}

/**
 * Chooses as many random nodes as possible that together have less than half of the stake.
 * @example chaos.partition({ at: "20s", targets: minority() })
 */
export function minority(role?: TargetRole): TargetChoice {
  return { pick: "minority", role: role ?? null };
}

/**
 * Chooses just enough random nodes to have more than half of the stake.
 * @example chaos.allowQuorumLoss().pause({ at: "20s", targets: majority() })
 */
export function majority(role?: TargetRole): TargetChoice {
  return { pick: "majority", role: role ?? null };
}

/**
 * Chooses random nodes that together have at most this share of the stake, but at least one node.
 * @example chaos.restart({ at: "20s", targets: share(1 / 3) })
 */
export function share(part: number, role?: TargetRole): TargetChoice {
  return { pick: "share", role: role ?? null, share: part };
}

/**
 * Chooses every node.
 * @example chaos.rollingRestart({ at: "20s", targets: all("executor") })
 */
export function all(role?: TargetRole): TargetChoice {
  return { pick: "all", role: role ?? null };
}

/**
 * Chooses the node that has made the newest block when the fault begins. The nodes must show who made each block.
 * @example chaos.kill({ at: "20s", targets: leaders() })
 */
export function leaders(): TargetChoice {
  checkArguments("leaders", leaders, arguments);
  return { pick: "leaders", role: null };
}

export const nodeName = v.pipe(v.string(), v.nonEmpty());

/** The role to choose from; null means any. */
const role = v.optional(v.nullable(v.picklist(["validator", "executor"])), null);

/** The targets of a fault in the plan: nodes by name, or a choice made by the seed (`leaders`: by the run). */
export const targetsSchema = v.union([
  v.pipe(v.array(nodeName), v.minLength(1)),
  v.strictObject({ pick: v.picklist(PICKS), role }),
  v.strictObject({ pick: v.literal("share"), role, share: fraction }),
]);
export type Targets = v.InferOutput<typeof targetsSchema>;

/** Returns true if more than half of the stake is up, so that the remaining nodes can't build a longer chain. */
export function keepsQuorum(alive: number, total: number): boolean {
  return 2 * alive > total;
}

/** Formats the share of the total stake that `some` of the nodes hold, such as `60 %`. */
export function stakePercent(some: readonly RosterEntry[], nodes: readonly RosterEntry[]): string {
  return `${metric((100 * stakeOf(some)) / stakeOf(nodes))} %`;
}

/** Returns the nodes that a selector may pick, in network order. */
export function candidates(targets: Targets, nodes: readonly RosterEntry[]): readonly RosterEntry[] {
  if (Array.isArray(targets)) return nodes.filter(({ name }) => targets.includes(name));
  return nodes.filter(({ role, writtenRole = role }) => targets.role === null || writtenRole === targets.role);
}

/**
 * Returns a fault's targets. The list is empty if they are chosen at run time or if no node qualifies.
 * @param absent nodes that haven't joined yet. They are never picked, but they don't change the number of random draws
 * @param dispensable returns true if the network keeps a quorum without this node
 * @param spared running nodes that are never picked
 */
export function chooseTargets(
  targets: Targets,
  nodes: readonly RosterEntry[],
  random: Random,
  absent: ReadonlySet<string>,
  dispensable: (node: Pick<RosterEntry, "stake">) => boolean,
  spared: ReadonlySet<string> = new Set(),
): readonly string[] {
  if (Array.isArray(targets)) return targets;
  const among = candidates(targets, nodes).filter(({ name }) => !spared.has(name));
  const present = (some: readonly RosterEntry[]) => some.filter(({ name }) => !absent.has(name));
  const total = stakeOf(present(nodes));
  switch (targets.pick) {
    case "one": {
      const eligible = present(among).filter(dispensable);
      return eligible.length === 0 ? [] : [random.pick(eligible).name];
    }
    case "minority":
    case "majority":
      return namesInOrder(nodes, aroundHalf(targets.pick, present(random.shuffle(among)), total));
    case "share": {
      const shuffled = present(random.shuffle(among));
      const few = fitting(shuffled, targets.share * total, (stake) => dispensable({ stake }));
      return namesInOrder(nodes, few.length > 0 ? few : shuffled.filter(dispensable).slice(0, 1));
    }
    case "all":
      return present(among).map(({ name }) => name);
    case "leaders":
      return [];
  }
}

/** Returns the largest set of nodes that a selector can pick. */
export function mostTargets(targets: Targets, nodes: readonly RosterEntry[]): readonly RosterEntry[] {
  const among = candidates(targets, nodes);
  if (Array.isArray(targets)) return among;
  if (targets.pick === "all") return among;
  const total = stakeOf(nodes);
  const byStake = among.toSorted((a, b) => a.stake - b.stake);
  if (targets.pick === "share") return byStake.slice(0, Math.max(1, fitting(byStake, targets.share * total).length));
  if (targets.pick === "one" || targets.pick === "leaders") return byStake.slice(0, 1);
  return aroundHalf(targets.pick, byStake, total);
}

/** Returns the longest prefix with less than half of the total stake, or the shortest with more than half. */
function aroundHalf(
  pick: "minority" | "majority",
  nodes: readonly RosterEntry[],
  total: number,
): readonly RosterEntry[] {
  let sum = 0;
  for (const [i, { stake }] of nodes.entries()) {
    sum += stake;
    if (pick === "minority" && 2 * sum >= total) return nodes.slice(0, i);
    if (pick === "majority" && 2 * sum > total) return nodes.slice(0, i + 1);
  }
  return nodes;
}

/** Greedily takes nodes in order, skipping any that would push their total stake above `most`. */
function fitting(
  nodes: readonly RosterEntry[],
  most: number,
  passes: (sum: number) => boolean = () => true,
): RosterEntry[] {
  let sum = 0;
  return nodes.filter(({ stake }) => {
    // Rounding must not exclude a node: a third of 3,000 may be a little less than 1,000.
    const fits = sum + stake <= most * (1 + 1e-9) && passes(sum + stake);
    if (fits) sum += stake;
    return fits;
  });
}

function namesInOrder(nodes: readonly RosterEntry[], chosen: readonly RosterEntry[]): string[] {
  const names = new Set(chosen.map(({ name }) => name));
  return nodes.filter(({ name }) => names.has(name)).map(({ name }) => name);
}
