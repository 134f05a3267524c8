import type { NodeProgram } from "../../model/node-program.ts";

/** The faults that `logos-blockchain-node` is expected to survive. */
export const LOGOS_FAULTS: Pick<NodeProgram, "capabilities"> = {
  capabilities: [
    "node.restart",
    "node.stop",
    "node.kill",
    "node.pause",
    "disk.wipe",
    "node.join",
    "link.partition",
    "link.loss",
    "link.bandwidth",
  ],
};
