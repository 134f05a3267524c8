import type { LinkCondition } from "./conditions.ts";
import type { PlannedNode } from "./plan.ts";

/** Returns true if no neighbour can answer a node, because each of its links is cut in at least one direction. */
export function isCutOff(
  { name, neighbours }: Pick<PlannedNode, "name" | "neighbours">,
  conditions: readonly Pick<LinkCondition, "from" | "to" | "loss">[],
): boolean {
  const isCut = (a: string, b: string) => conditions.some(({ from, to, loss }) => from === a && to === b && loss === 1);
  return neighbours.length > 0 && neighbours.every((peer) => isCut(name, peer) || isCut(peer, name));
}
