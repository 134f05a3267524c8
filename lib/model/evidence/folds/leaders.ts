import { getOrMake } from "../../../core/get-or-make.ts";
import type { HeaderId } from "../../chain/types.ts";
import type { RunEvent } from "../../events/events.ts";
import { shared } from "./shared.ts";

/** The maker of a block. */
export interface Made {
  /** Usually one node. Nodes without leadership proofs make the very same block if they win a slot together. */
  readonly leaders: readonly string[];
  /** The time of the first proposal on the run's clock, if a log shows it. */
  readonly at: number | null;
}

/** The usual reasons why the leader of a block is unknown. */
export const NO_LEADER = "neither their headers nor the nodes' logs name one";

/** Returns who made each block, as its header or the nodes' logs say. Includes blocks that no observer saw. */
export const foldLeaders: (events: readonly RunEvent[]) => ReadonlyMap<HeaderId, Made> = shared((events) => {
  const made = new Map<HeaderId, { leaders: string[]; at: number | null }>();
  const note = (block: HeaderId, node: string, at?: number) => {
    const one = getOrMake(made, block, () => ({ leaders: [] as string[], at: null }));
    if (!one.leaders.includes(node)) one.leaders.push(node);
    if (at !== undefined) one.at = Math.min(at, one.at ?? at);
  };
  for (const event of events) {
    if (event.type === "block.seen" && event.leader !== undefined) note(event.block, event.leader);
    if (event.type === "block.proposed") note(event.block, event.node, event.at);
  }
  // Drop the blocks that the test peer forged with leaders' keys. Keep damaged copies, which have a real block's id.
  for (const event of events) {
    if (event.type === "peer.tried" && event.block !== undefined && !event.isCopy) made.delete(event.block);
  }
  return made;
});

/** One of a node's own blocks. */
export interface Proposal {
  readonly block: HeaderId;
  /** The time of its line in the log. Without that line, it is the later time at which the run saw the block. */
  readonly at: number;
  readonly isLogged: boolean;
  /** How many transactions the leader removed from its mempool, if its log tells. */
  readonly evicted?: number | undefined;
}

/**
 * Returns each node's blocks in the order of time. Only a log shows a block that was never a tip, so a list may have
 * gaps before a block that isn't logged.
 */
export const foldProposals: (events: readonly RunEvent[]) => ReadonlyMap<string, readonly Proposal[]> = shared(
  (events) => {
    const made = foldLeaders(events);
    const byNode = new Map<string, Map<HeaderId, Proposal>>();
    const of = (node: string) => getOrMake(byNode, node, () => new Map<HeaderId, Proposal>());
    for (const event of events) {
      if (event.type === "block.proposed") {
        const { node, block, t, at = t, evicted } = event;
        of(node).set(block, { block, at, isLogged: true, evicted });
      } else if (event.type === "block.seen" && event.leader !== undefined && made.has(event.block)) {
        const { leader, block, t } = event;
        getOrMake(of(leader), block, () => ({ block, at: t, isLogged: false }));
      }
    }
    return new Map([...byNode].map(([node, own]) => [node, [...own.values()].sort((a, b) => a.at - b.at)]));
  },
);

/** Returns true if a node's log has shown none of its blocks. The run then misses some that it lost in ties. */
export function logsNoBlock(events: readonly RunEvent[], node: string): boolean {
  return !foldProposals(events)
    .get(node)
    ?.some(({ isLogged }) => isLogged);
}
