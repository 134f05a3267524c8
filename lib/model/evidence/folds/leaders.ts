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
export const NO_LEADER = "real nodes show it only in their logs, at the level info";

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
