import type { BuildFault } from "../../model/node/known-fault.ts";
import { RELEASE_FAULTS } from "./release-faults.ts";

/** The commit that was read and run to confirm each row. */
const AUGUST_2026 = ["3ae4ba9f4"];
/** The first release known to include the fixes of October 2026. Some releases of 0.3 may have them too. */
const AFTER_OCTOBER_2026 = "0.4.0-rc.2";
const ISSUES = "logos-blockchain/logos-blockchain";

/** The routes whose handlers ask the node's wallet. */
const OF_WALLET = { pattern: " /(?:wallet|leader|pow|sdp)/| /channel/deposit$| /blend/join$" };
const CHANGED = { pattern: "^(?!as it is$)" };
const said = (...reasons: readonly string[]) => ({ pattern: reasons.join("|") });

/** The reasons with which the node refuses a client's mistake. Its handlers turn every error into status 500. */
const MISTAKES: readonly BuildFault["where"][] = [
  // These refusals depend on the node's state, or occur because the sample request names something unknown.
  {
    route: OF_WALLET,
    said: said(
      "does not have enough funds",
      "No claimable voucher found",
      "Ledger state corresponding to block \\w+ not found",
      "wallet state for unknown block",
      "is missing in ledger",
      "Declaration .* not found in ledger",
      "KMS API error: Failed to get signature\\.",
    ),
  },
  {
    route: OF_WALLET,
    oddity: CHANGED,
    said: said(
      "exceeds max_tx_fee",
      "Transaction builder error: Invalid ledger input bounds",
      "KMS API error: Failed to get multiple signature: (?:NotRegisteredKeyId|KeyError\\((?:UnsupportedKey|ZkSignError\\(TooManyKeys))",
    ),
  },
  {
    route: { pattern: " /cryptarchia/(?:headers|blocks|blocks_range)$" },
    oddity: CHANGED,
    said: said("Parent header ID not found", "to_slot must be greater or equal"),
  },
];

/**
 * The faults of the unchanged node. A row needs the node's own evidence, and conditions that only this fault meets. Rows
 * stay when the fault is fixed, with `fixedIn`, so that stored runs keep their verdicts.
 */
export const LOGOS_KNOWN_FAULTS: readonly BuildFault[] = [
  {
    id: "rival-blocks",
    title: "once a block has taken a transaction, the node can't rebuild a rival block that has it too",
    expectation: "log-errors",
    kind: "log-error",
    where: {
      template: { pattern: "^Failed to reconstruct block from proposal: UnresolvedReference" },
      lacksOwnTx: true,
    },
    upstream: `${ISSUES}#2576`,
    confirmedIn: AUGUST_2026,
    fixedIn: AFTER_OCTOBER_2026,
  },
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
    // The node's peers must still have the old connection, which QUIC keeps for 10 s. The node gossips nothing after
    // its restart, so a stuck transaction appears within the first few slots in which it accepts any.
    where: { downMs: { atMost: 10_000 }, slotsBefore: { atMost: 10 } },
    upstream: "libp2p/rust-libp2p#5097",
    confirmedIn: AUGUST_2026,
  },
  {
    id: "unheard-after-restart",
    title: "after a quick restart, a node can publish nothing for minutes, so its blocks are lost",
    expectation: "propagation",
    kind: "unheard",
    where: { downMs: { atMost: 10_000 }, heardBefore: { atMost: 3 }, usualError: "no peers" },
    upstream: "libp2p/rust-libp2p#5097",
    confirmedIn: AUGUST_2026,
  },
  {
    id: "deaf-after-peers-restart",
    title:
      "if all its peers restart quickly, they send a node no more blocks, so it builds on old ones and loses its own",
    expectation: "propagation",
    kind: "unheard",
    // The node still polls for tips, and gets a few fresh blocks that way.
    where: { peersDownMs: { atMost: 10_000 }, receivedPercent: { atMost: 30 } },
    upstream: "libp2p/rust-libp2p#5097",
    confirmedIn: AUGUST_2026,
  },
  {
    id: "dead-link-after-restart",
    title: "after a quick restart, a node sends no more blocks to some of its peers",
    expectation: "propagation",
    kind: "dead-link",
    where: { downMs: { atMost: 10_000 } },
    upstream: "libp2p/rust-libp2p#5097",
    confirmedIn: AUGUST_2026,
  },
  {
    id: "withdrawal-lost",
    title: "a withdrawal gets the same nonce as the node's pending proof of activity, and is dropped without a word",
    expectation: "chain-rules",
    kind: "provider-request-lost",
    where: { request: "withdraw", isNonceTaken: true },
    confirmedIn: AUGUST_2026,
  },
  {
    id: "wallet-behind",
    title: "if a block arrives while the node reads a balance, it answers with status 500",
    expectation: "chain-rules",
    kind: "wallet-behind",
    where: { asTipMoved: true },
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
    fixedIn: AFTER_OCTOBER_2026,
  },
  {
    id: "zero-transfer",
    title: "a transfer of 0 makes the node panic and exit",
    expectation: "odd-requests",
    kind: "exit-on-request",
    where: {
      route: "POST /wallet/transactions/transfer-funds",
      field: "amount",
      oddity: "0",
      // The node's hook for panics exits without waiting for the thread that writes the log.
      said: said("Preverification should not fail.*ZeroValueNote", "^exit code 1, not by us$"),
    },
    confirmedIn: AUGUST_2026,
  },
  {
    id: "block-range-overflow",
    title:
      "a request for a reversed range of slots, or for all slots, crashes a build with overflow checks, such as a debug build",
    expectation: "odd-requests",
    kind: "exit-on-request",
    where: { route: "GET /cryptarchia/blocks", said: { pattern: "attempt to (?:add|subtract) with overflow" } },
    confirmedIn: AUGUST_2026,
  },
  {
    id: "refusals-are-500",
    title: "too little money, an unknown block, key, note or declaration, and a claim without a reward get status 500",
    expectation: "odd-requests",
    kind: "status-5xx",
    where: { status: 500 },
    anyOf: MISTAKES,
    upstream: `${ISSUES}#3336`,
    confirmedIn: AUGUST_2026,
  },
  {
    id: "too-large-is-500",
    title: "a transaction that is larger than a block gets status 500",
    expectation: "operations",
    kind: "status-5xx",
    where: { flaw: "larger-than-block", said: { pattern: "Item is too large" } },
    confirmedIn: AUGUST_2026,
  },
  {
    id: "transaction-lookup",
    title: "the node can't return an included transaction, because it stores it in binary and reads it as JSON",
    expectation: "odd-requests",
    kind: "status-5xx",
    where: {
      route: "GET /cryptarchia/transaction/{id}",
      oddity: "as it is",
      status: 500,
      said: { pattern: '"message":"Internal server error"|^Internal server error$' },
    },
    confirmedIn: AUGUST_2026,
  },
  {
    id: "dial-nobody",
    title: "a dial that can't succeed gets no answer until the request times out",
    expectation: "odd-requests",
    kind: "no-answer",
    // Only these two requests name an address that the node tries to dial. The node gives no error message, not even
    // with its status 408.
    where: {
      route: "POST /network/dial_peer",
      oddity: { pattern: "^(?:as it is|empty)$" },
      said: { pattern: "^$| took longer than " },
    },
    confirmedIn: AUGUST_2026,
  },
  ...RELEASE_FAULTS,
];
