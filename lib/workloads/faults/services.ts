/** Faults of services. A service has no stake, so the rules of the quorum and of finality don't apply to it. */

import type { Plan, PlannedService } from "../../model/plan.ts";
import { runsIn } from "../../model/traits.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import { faultHas, faultMethod, faultsThat, kindOf } from "./kinds.ts";
import { namesService, writtenNames } from "./members.ts";
import type { FaultOptions } from "./options.ts";

const KINDS = faultsThat(({ traits }) => traits.includes("hitsProcesses"));

/** Refuses a fault on a service's links if the backend has no relay for those links. */
export function checkServiceLinks(fault: FaultOptions, plan: Plan): ValidationError[] {
  if (!kindOf(fault).links || !namesService(fault, plan) || runsIn(plan.deployer, "processes")) return [];
  const message = `the backend ${plan.deployer} can't bring a ${fault.kind} between a service and the network`;
  return [{ code: "NR-PLAN-CAPABILITY", path: "", message, hint: "Use --backend local." }];
}

/** Checks the targets of a fault that names a service. Returns null if it names none. */
export function checkServiceTargets(
  fault: FaultOptions,
  services: readonly PlannedService[] = [],
): ValidationError[] | null {
  const { kind } = fault;
  const written = writtenNames(fault);
  const hit = services.filter(({ name }) => written.includes(name));
  const [first] = hit;
  if (!first) return null;
  const validationError = (message: string, hint: string): ValidationError[] => [
    { code: "NR-PLAN-SERVICE", path: "", message, hint },
  ];
  if (!KINDS.includes(kind) && !kindOf(fault).links) {
    const hint = `Services take ${KINDS.map(faultMethod).join(", ")} and the faults of links.`;
    return validationError(`${kind} works only on nodes, but ${first.name} is a service`, hint);
  }
  const isHit = (target: string) => hit.some(({ name }) => name === target);
  // A fault on services may name a node only as one end of a link whose other end is a service.
  const links = "links" in fault ? fault.links : null;
  const other = links ? links.find((ends) => !ends.some(isHit))?.[0] : written.find((target) => !isHit(target));
  if (other !== undefined) {
    const hint = kindOf(fault).links
      ? `Use one fault for services and another for nodes. To cut one link, use loss({ loss: 1, links: [["${first.name}", "${other}"]] }).`
      : "Use one fault for services and another for nodes. They can start at the same time.";
    return validationError(`${kind} names the service ${first.name}, and ${other}, which is no service`, hint);
  }
  const stateless = faultHas(kind, "erasesState") && hit.find(({ state }) => state.length === 0);
  if (!stateless) return [];
  return validationError(
    `${stateless.name} declares no state to wipe`,
    'Give the service a list such as state: ["data"].',
  );
}
