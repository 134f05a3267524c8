/** Distinguishes nodes from services among the names in a fault. */

import type { Plan } from "../../model/plan.ts";
import { asMember } from "../../model/service.ts";
import type { RosterEntry } from "../../model/workload.ts";
import type { Targets } from "./targets.ts";

/** Returns true if a checked fault hits services or their links. Its targets are then all services. */
export function hitsServices(
  { targets }: { readonly targets: readonly string[] },
  nodes: readonly RosterEntry[],
): boolean {
  return targets.some((target) => !nodes.some(({ name }) => name === target));
}

/** Returns the nodes and the services. Each service has a link to all of them. */
export function withServices(nodes: readonly RosterEntry[], services: Plan["services"] = []): readonly RosterEntry[] {
  return [...nodes, ...services.map(({ name }, i) => asMember(name, nodes.length + i))];
}

/** Returns true if a fault's options name a service. */
export function namesService(fault: Written, { services = [] }: Pick<Plan, "services">): boolean {
  return writtenNames(fault).some((written) => services.some(({ name }) => name === written));
}

interface Written {
  readonly targets: Targets;
  readonly groups?: readonly (readonly string[])[] | null;
  readonly links?: readonly (readonly string[])[] | null;
}

/** Returns the names of nodes and services in a fault's options. */
export function writtenNames({ targets, groups, links }: Written): readonly string[] {
  return [...(Array.isArray(targets) ? targets : []), ...(groups ?? []).flat(), ...(links ?? []).flat()];
}
