/** Faults of services. A service has no stake and no links, so the rules of the quorum don't apply to it. */

import type { Objection } from "../../model/objection.ts";
import type { PlannedService } from "../../model/plan.ts";
import type { RosterEntry } from "../../model/workload.ts";
import { faultHas, faultsThat } from "./kinds.ts";
import type { FaultOptions } from "./options.ts";

const KINDS: readonly string[] = faultsThat(({ traits }) => traits.includes("hitsProcesses"));

/** Returns true if a checked fault hits services. Its targets are then all services. */
export function hitsServices(
  { targets: [first] }: { readonly targets: readonly string[] },
  nodes: readonly RosterEntry[],
): boolean {
  return first !== undefined && !nodes.some(({ name }) => name === first);
}

/** Returns the names of nodes and services in a fault's options. */
export function writtenNames(fault: FaultOptions): readonly string[] {
  const { targets } = fault;
  return [
    ...(Array.isArray(targets) ? targets : []),
    ...("groups" in fault ? (fault.groups ?? []).flat() : []),
    ...("links" in fault ? (fault.links ?? []).flat() : []),
  ];
}

/** Checks the targets of a fault that names a service. Returns null if it names none. */
export function checkServiceTargets(fault: FaultOptions, services: readonly PlannedService[] = []): Objection[] | null {
  const { kind } = fault;
  const written = writtenNames(fault);
  const hit = services.filter(({ name }) => written.includes(name));
  const [first] = hit;
  if (!first) return null;
  const objection = (message: string, hint: string): Objection[] => [
    { code: "NR-PLAN-SERVICE", path: "", message, hint },
  ];
  if (!KINDS.includes(kind)) {
    const hint = "Services take restart, rollingRestart, stop, kill, pause and wipe.";
    return objection(`${kind} works only on nodes, but ${first.name} is a service`, hint);
  }
  const other = written.find((target) => !hit.some(({ name }) => name === target));
  if (other !== undefined) {
    const hint = "Use one fault for services and another for nodes. They can start at the same time.";
    return objection(`${kind} names the service ${first.name}, and ${other}, which is no service`, hint);
  }
  const stateless = faultHas(kind, "erasesState") && hit.find(({ state }) => state.length === 0);
  if (!stateless) return [];
  return objection(`${stateless.name} declares no state to wipe`, 'Give the service a list such as state: ["data"].');
}
