import { lstatSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../files/attempt.ts";
import { filesIn } from "./written-files.ts";

const WORTH_BYTES = 2 ** 20;

/**
 * Gives back the space that the nodes of an ended run have reserved beyond the ends of their files. The database of a
 * real node reserves 70 MB for its journal, whatever it holds. No content changes.
 */
export function freeSpareBlocks(runFolder: string): void {
  const nodes = join(runFolder, "nodes");
  for (const file of attempt(() => filesIn(nodes)) ?? []) {
    attempt(() => {
      const stats = lstatSync(join(nodes, file));
      if (stats.isFile() && 512 * stats.blocks > stats.size + WORTH_BYTES) truncateSync(join(nodes, file), stats.size);
    });
  }
}
