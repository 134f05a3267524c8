import type { RunEvent } from "../../events/events.ts";

/** Returns a function that tells whether, at a time in ms, a node ran on a restored state that hides its stake. */
export function foldStakeless(events: readonly RunEvent[]): (node: string, t: number) => boolean {
  const restores = events.filter((event) => event.type === "node.restored");
  return (node, t) => restores.findLast((one) => one.node === node && one.t <= t)?.walletOf !== undefined;
}
