import type { ChainInfo, HeaderId } from "../../chain/types.ts";
import { CodedError } from "../../core/errors.ts";
import { ChainWalk } from "../../model/chain-walk.ts";
import type { NodeClient } from "../../model/node-client.ts";

/** Returns the id of a node's genesis block, by following its chain down from the tip. */
export async function findGenesis(client: NodeClient, info: ChainInfo, signal: AbortSignal): Promise<HeaderId> {
  let id = info.tip;
  const walk = new ChainWalk();
  for (let height = info.height; height > 0; height--) {
    walk.visit(id);
    const block = await client.outline(id, { signal });
    if (!block) throw new CodedError("NR-RUN-FEED", `the node has no block ${id}, which its own chain needs`);
    id = block.parent;
  }
  return id;
}
