import type { BuildFault } from "../../model/known-fault.ts";

/** The commit whose source was read for each row, and which was run. */
const AUGUST_2026 = ["3ae4ba9f4"];
const ISSUES = "logos-blockchain/logos-blockchain";

/**
 * The faults of the unchanged node. A row needs the node's own evidence, and conditions that only this fault meets. Rows
 * stay when the fault is fixed, with `fixedIn`, so that stored runs keep their verdicts.
 */
export const LOGOS_KNOWN_FAULTS: readonly BuildFault[] = [
  {
    id: "rival-blocks",
    title: "a node can't rebuild a proposed block whose transaction it has already seen in a rival block",
    expectation: "log-errors",
    kind: "log-error",
    where: { template: "Failed to reconstruct block from proposal: UnresolvedReference { index: #, prefix: # }" },
    upstream: `${ISSUES}#2576`,
    confirmedIn: AUGUST_2026,
  },
];
