import { LAYOUTS, type PlannedNode, type Role } from "../../model/plan.ts";
import { TWIN } from "../../model/twins.ts";
import type { RosterEntry } from "../../model/workload.ts";
import { DEFAULT_STAKE, MAX_LINKS } from "../bounds.ts";
import type { Layout, WrittenDocument } from "../written.ts";

/** Returns all nodes in the order of their indices: `validator-0 ...`, then `executor-0 ...`. */
export function roster(topology: WrittenDocument["topology"]): RosterEntry[] {
  const { validators, executors, stakes, configPatches } = topology;
  return Array.from({ length: validators + executors }, (_, index) => {
    const role: Role = index < validators ? "validator" : "executor";
    const name = `${role}-${role === "validator" ? index : index - validators}`;
    const configPatch = configPatches[index];
    const stake = topology.sharedStake && index === TWIN.index ? TWIN.stake : (stakes[index] ?? DEFAULT_STAKE);
    return { name, role, index, stake, ...(configPatch !== undefined && { configPatch }) };
  });
}

/** Returns the number of links: one per pair in a full mesh, one fewer than the nodes in a star or chain. */
export function linkCount(layout: Layout, nodes: number): number {
  return layout === "full" ? (nodes * (nodes - 1)) / 2 : Math.max(0, nodes - 1);
}

/** Returns true if the layout exists and has no more links than backends support. */
export function canBeLaidOut(layout: string, nodes: number): layout is Layout {
  return (LAYOUTS as readonly string[]).includes(layout) && linkCount(layout as Layout, nodes) <= MAX_LINKS;
}

/** Returns the nodes with their neighbours in this layout. The hub of a star is node 0. */
export function withNeighbours<N extends RosterEntry>(
  layout: Layout,
  nodes: readonly N[],
): (N & Pick<PlannedNode, "neighbours">)[] {
  const names = nodes.map((node) => node.name);
  return nodes.map((node, i) => ({ ...node, neighbours: neighbours(layout, names, i) }));
}

function neighbours(layout: Layout, names: readonly string[], i: number): string[] {
  switch (layout) {
    case "star":
      return i === 0 ? names.slice(1) : names.slice(0, 1);
    case "chain":
      return [names[i - 1], names[i + 1]].filter((name) => name !== undefined);
    case "full":
      return names.filter((_, j) => j !== i);
  }
}
