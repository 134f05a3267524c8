import { lstatSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../files/attempt.ts";
import { filesIn } from "./written-files.ts";

const WORTH_BYTES = 2 ** 20;

/**
 * Frees the disk space that the nodes of an ended run have preallocated beyond the ends of their files. A real node's
 * database reserves 70 MB for its journal, however little it holds. The files' contents don't change.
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
