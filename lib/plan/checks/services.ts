import type { Plan, PlannedService } from "../../model/plan.ts";
import { serviceNames, startsWithRun } from "../../model/service.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import { available } from "../nearest.ts";
import { within } from "../problem.ts";
import { shown } from "../shown.ts";
import type { CheckContext } from "./context.ts";

/** Checks that the backend can run services, and that each of them can start. */
export function checkServices({ plan, deployer, registry }: CheckContext): ValidationError[] {
  const { services = [] } = plan;
  const [first] = services;
  if (!first) return [];
  const validationErrors = services.flatMap((service) =>
    within(`services.${service.name}`, [...checkProgram(service, plan), ...checkAfter(service, plan)]),
  );
  const runsPrograms = ({ attaches, nodeKinds }: typeof deployer) => !attaches && !nodeKinds;
  if (runsPrograms(deployer)) return validationErrors;
  const others = [...registry.deployers.values()].filter(runsPrograms).map(({ name }) => name);
  const message = `the plan has the service ${first.name}, but the backend ${deployer.name} starts no programs`;
  const hint = `Use nomos-run run with a backend that does: ${others.join(", ")}.`;
  return [{ code: "NR-PLAN-CAPABILITY", path: `services.${first.name}`, message, hint }, ...validationErrors];
}

function checkProgram({ name, program, image }: PlannedService, { topology }: Plan): ValidationError[] {
  if (typeof program === "string") return [];
  const validationError = { code: "NR-PLAN-SERVICE", path: "program" } as const;
  const nodes = topology.nodes.map((node) => node.name);
  if (!nodes.includes(program.of)) {
    const message = `${name} runs the program of ${shown(program.of)}, but the network has no such node`;
    return [{ ...validationError, message, hint: available(program.of, nodes) }];
  }
  if (image === undefined) return [];
  const message = `${name} runs the program of ${program.of}, so it can't have its own image`;
  return [{ ...validationError, message, hint: "Remove image, or name the program's path in it." }];
}

function checkAfter(service: PlannedService, plan: Plan): ValidationError[] {
  const { services = [], topology } = plan;
  const { name, after } = service;
  const validationError = (message: string, hint: string): ValidationError[] => [
    { code: "NR-PLAN-SERVICE", path: "after", message, hint },
  ];
  const known = [...serviceNames(plan), ...topology.nodes.map((node) => node.name)];
  const unknown = after.find((other) => !known.includes(other));
  if (unknown !== undefined) {
    return validationError(
      `${name} waits for ${shown(unknown)}, which is no service or node`,
      available(unknown, known),
    );
  }
  if (awaitedBy(service, services).has(name)) {
    return validationError(`${name} waits for itself, through ${after.join(" or ")}`, "Remove a name from after.");
  }
  const late = [
    ...services.filter((other) => !startsWithRun(plan, other)),
    ...topology.nodes.filter(({ joinsLate }) => joinsLate),
  ].find((other) => after.includes(other.name));
  if (!late || !startsWithRun(plan, service)) return [];
  const hint = `Give ${name} startedBySteps: true, and start it in a step.`;
  return validationError(`${name} starts with the network, but waits for ${late.name}, which starts later`, hint);
}

/** Returns everything that a service waits for, directly or through others. */
function awaitedBy({ after }: PlannedService, services: readonly PlannedService[]): ReadonlySet<string> {
  const found = new Set(after);
  for (const name of found) for (const next of services.find((one) => one.name === name)?.after ?? []) found.add(next);
  return found;
}
