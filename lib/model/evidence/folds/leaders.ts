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
  /**
   * When the node logged that it made the block. If the log has no such line, this is the later time at which the run
   * first saw the block.
   */
  readonly at: number;
  readonly isLogged: boolean;
  /** How many transactions the leader removed from its mempool, if its log tells. */
  readonly evicted?: number | undefined;
}

/**
 * Returns the blocks that each node made, in chronological order. A block that never became a tip is known only from
 * its leader's log, so blocks may be missing before an entry whose `isLogged` is false.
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

/**
 * Returns true if a node's log mentions none of the blocks that the node made. The run may then not know of blocks that
 * the node made but that lost a tie.
 */
export function logsNoBlock(events: readonly RunEvent[], node: string): boolean {
  return !foldProposals(events)
    .get(node)
    ?.some(({ isLogged }) => isLogged);
}
