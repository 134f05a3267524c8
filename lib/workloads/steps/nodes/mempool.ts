import type { StepTools } from "../tools.ts";
import { runningNode } from "./views.ts";

/** Reads a node's mempool. */
export interface MempoolReads {
  /**
   * Returns the number of transactions in the node's mempool.
   * @example const pending = await node.pendingCount();
   */
  pendingCount(): Promise<number>;
}

export function mempoolReads(tools: StepTools, name: string): MempoolReads {
  return {
    async pendingCount() {
      const { client } = runningNode(tools, name);
      return (await client.mempool({ signal: tools.ctx.signal })).pendingItems;
    },
  };
}
