import type { RunEvent } from "../../events/events.ts";

/** Returns a function that shows whether a node had a state in which it can't see its stake, at a time in ms. */
export function foldStakeless(events: readonly RunEvent[]): (node: string, t: number) => boolean {
  const restores = events.filter((event) => event.type === "node.restored");
  return (node, t) => restores.findLast((one) => one.node === node && one.t <= t)?.walletOf !== undefined;
}
