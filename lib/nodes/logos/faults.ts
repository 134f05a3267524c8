import { CAPABILITIES } from "../../model/backend/capability.ts";
import type { NodeProgram } from "../../model/node/node-program.ts";

/** The faults that `logos-blockchain-node` is expected to survive. It can apply none of them to itself. */
export const LOGOS_FAULTS: Pick<NodeProgram, "capabilities" | "worksWithRelays"> = {
  capabilities: CAPABILITIES,
  worksWithRelays: true,
};
