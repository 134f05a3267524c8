import type { AcceptedBlock } from "../../../model/node/node-services.ts";
import type { StepTools } from "../tools.ts";
import { nodeRoutes } from "./routes.ts";
import { servicesFor } from "./service-calls.ts";

/** The blocks that a node has accepted since `watchBlocks`, on any branch. It ends when the node stops. */
export interface BlockWatch {
  /**
   * Returns the blocks that have been collected so far, in the order in which they arrived.
   * @example const accepted = watch.blocks();
   */
  blocks(): readonly AcceptedBlock[];
  /**
   * Returns each group of two or more blocks that were made in the same slot with the same stake.
   * @example await expect(() => watch.siblings().length).toBeGreaterThan(0);
   */
  siblings(): readonly (readonly AcceptedBlock[])[];
}

export interface BlockWatcher {
  /**
   * Begins to collect every block that a `logos` node accepts, including those that never become its tip.
   * @example const watch = await node.watchBlocks();
   */
  watchBlocks(): Promise<BlockWatch>;
}

export function blockWatcher(tools: StepTools, name: string): BlockWatcher {
  return {
    async watchBlocks() {
      const { path, read } = servicesFor(tools, "watchBlocks")(name).blockStream;
      const stream = await nodeRoutes(tools, name).stream<unknown>(path);
      const accepted = new Map<string, AcceptedBlock>();
      let linesRead = 0;
      const blocks = () => {
        for (const block of stream.lines.slice(linesRead).map(read)) accepted.set(block.id, block);
        linesRead = stream.lines.length;
        return [...accepted.values()];
      };
      const siblings = () => [...Map.groupBy(blocks(), ({ win }) => win).values()].filter(({ length }) => length > 1);
      return { blocks, siblings };
    },
  };
}
