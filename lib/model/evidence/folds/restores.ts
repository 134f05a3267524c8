import type { RunEvent } from "../../events/events.ts";

/**
 * Returns a function that tells whether a node was unable to use its stake at a given time, in ms. That happens after
 * the node is restored from a snapshot that contains only another node's wallet.
 */
export function foldStakeless(events: readonly RunEvent[]): (node: string, t: number) => boolean {
  const restores = events.filter((event) => event.type === "node.restored");
  return (node, t) => restores.findLast((one) => one.node === node && one.t <= t)?.walletOf !== undefined;
}
