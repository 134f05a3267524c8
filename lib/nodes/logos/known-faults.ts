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
    id: "final-stream-gap",
    title: "the stream of final blocks leaves out those that become final when a node goes online",
    expectation: "chain-rules",
    kind: "final-stream-gap",
    where: { onGoingOnline: true },
    upstream: `${ISSUES}#3436`,
    confirmedIn: AUGUST_2026,
  },
  {
    id: "uncle-after-restart",
    title: "a restarted node refuses a stored block whose uncle branches off below its last final block",
    expectation: "chain-rules",
    kind: "height-fell-over-restart",
    where: { refusedFor: "ParentNotOnChain" },
    upstream: `${ISSUES}#3627`,
    confirmedIn: AUGUST_2026,
  },
  {
    id: "mute-after-restart",
    title: "after a quick restart, a node believes that no peer wants its transactions and blocks, and publishes none",
    expectation: "transaction-inclusion",
    kind: "mute-after-restart",
    // Its peers must still have the old connection, which QUIC keeps for 10 s. It is mute from the start, so it
    // takes transactions in only a few slots before one is seen stuck.
    where: { downMs: { atMost: 10_000 }, slotsBefore: { atMost: 10 } },
    upstream: "libp2p/rust-libp2p#5097",
    confirmedIn: AUGUST_2026,
  },
  {
    id: "included-but-pending",
    title: "after a change of branch, a transaction is both in the chain and in the mempool",
    expectation: "ledger",
    kind: "included-but-pending",
    where: { after: "fork" },
    upstream: `${ISSUES}#2796`,
    confirmedIn: AUGUST_2026,
  },
];
