/** Programs by name: the builds and configurations that the nodes of one run can have side by side. */

import type { Cluster } from "./backend/cluster.ts";
import type { ProgramBuild } from "./events/events.ts";
import type { StartSettings } from "./node/start-settings.ts";
import type { Plan, PlannedNode, PlannedProgram } from "./plan.ts";

/** Returns the program of a node's next start; undefined if the plan names no programs. */
export function programOf(
  { programs }: Pick<Plan, "programs">,
  node: PlannedNode,
  settings: StartSettings = {},
): PlannedProgram | undefined {
  const wanted = settings.program ?? node.program;
  return programs?.find(({ name }) => name === wanted);
}

/** Returns true if a patch may give a node other settings than the plan's. A fault can give it any of the programs. */
export function isPatched({ programs = [] }: Pick<Plan, "programs">, node: PlannedNode): boolean {
  return [node, ...programs].some(({ configPatch }) => configPatch !== undefined);
}

/** The name of each node's program, by node. It is empty if the plan names no programs. */
export type NodePrograms = ReadonlyMap<string, string>;

/** Returns the program that each node runs now, or will start with. */
export function programsIn(cluster: Cluster): NodePrograms {
  return new Map(
    cluster.nodes().flatMap(({ planned }) => {
      const program = cluster.starts?.settingsOf(planned.name).program ?? planned.program;
      return program === undefined ? [] : [[planned.name, program]];
    }),
  );
}

/** Names a program with its version and the start of its checksum: `new 0.3.2 [1f2e3d4c]`. */
export function buildText({ name, version, sha256, isUntried }: ProgramBuild): string {
  return `${name} ${version}${isUntried ? " (an untried version)" : ""}${sha256 === undefined ? "" : ` [${sha256.slice(0, 8)}]`}`;
}
