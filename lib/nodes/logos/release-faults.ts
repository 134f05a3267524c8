import type { BuildFault } from "../../model/node/known-fault.ts";

/** These faults were fixed on the main branch before release 0.3 branched off. */
const UNTIL_0_3 = { fixedIn: "0.3.0-rc.1", onlyInReleases: true } as const;

/** The faults of releases 0.2 that were fixed later. Each was observed in a build and confirmed in its source. */
export const RELEASE_FAULTS: readonly BuildFault[] = [
  {
    id: "refused-only-by-leaders",
    title:
      "the node accepts and spreads a transaction that can never be valid, and drops it only when it makes a block",
    expectation: "operations",
    kind: "wrong-accepted",
    where: {
      flaw: {
        pattern: "^(?:no-inputs|no-notes|zero-output|zero-threshold|zero-transfer-threshold|forged-declaration)$",
      },
    },
    confirmedIn: ["0.2.0", "0.2.1", "0.2.2"],
    ...UNTIL_0_3,
  },
  {
    id: "empty-withdrawal",
    title: "a block takes a deposit or a withdrawal that names no note",
    expectation: "operations",
    kind: "wrong-included",
    where: { flaw: "no-notes", in: { pattern: "^(?:deposit|withdraw)$" } },
    upstream: "logos-blockchain/logos-blockchain#3298",
    confirmedIn: ["0.2.2"],
    ...UNTIL_0_3,
  },
  {
    id: "channel-transfer-refused",
    title: "the node refuses every transfer inside a channel, because it accepts no proof type for that operation",
    expectation: "operations",
    kind: "untested",
    where: { act: "move", said: { pattern: "Incorrect proof type for ChannelTransfer" } },
    confirmedIn: ["0.2.1", "0.2.2"],
    ...UNTIL_0_3,
  },
  {
    id: "unknown-channel-is-500",
    title: "a request for a channel without messages gets status 500",
    expectation: "odd-requests",
    kind: "status-5xx",
    where: { route: "GET /channel/{id}", status: 500, isMalformed: false },
    confirmedIn: ["0.2.0", "0.2.1", "0.2.2"],
    ...UNTIL_0_3,
  },
];
