/** Programs by name: the builds and configurations that the nodes of one run can have side by side. */

import type { Plan, PlannedNode, PlannedProgram } from "./plan.ts";
import type { StartSettings } from "./start-settings.ts";

/** Returns the program of a node's next start; undefined if the plan names no programs. */
export function programOf(
  { programs }: Pick<Plan, "programs">,
  node: PlannedNode,
  settings: StartSettings = {},
): PlannedProgram | undefined {
  const wanted = settings.program ?? node.program;
  return programs?.find(({ name }) => name === wanted);
}
