import { CodedError } from "../../core/errors.ts";
import type { ChainInfo, HeaderId } from "../../model/chain/types.ts";
import { ChainWalk } from "../../model/node/chain-walk.ts";
import type { NodeClient } from "../../model/node/node-client.ts";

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
