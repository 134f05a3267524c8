import type { BuildFault } from "../../model/node/known-fault.ts";
import { RELEASE_FAULTS } from "./release-faults.ts";

/** The builds in which runs have shown the known bugs in this list, or whose sources still have their causes. */
const AUGUST_2026 = ["3ae4ba9f4"];
const DECEMBER_2026 = ["0.4.4", "f54c0c21f"];
/** The first release known to include the fixes of October 2026. Some releases of 0.3 may have them too. */
const AFTER_OCTOBER_2026 = "0.4.0-rc.2";
const ISSUES = "logos-blockchain/logos-blockchain";

const oneOf = (...values: readonly string[]) => ({ pattern: `^(?:${values.join("|").replace(/[{}.]/g, "\\$&")})$` });

/**
 * After a restart within this time, in ms, the node's peers may still have its old connection. QUIC gives a connection
 * up 10 s after its first unanswered packet, which may be a keep-alive 5 s after the node's end.
 */
const QUICK = { atMost: 15_000 };

/** The routes that read the wallet's state at a block. */
const AT_BLOCK = oneOf("GET /wallet/{pk}/balance", "GET /leader/claim/vouchers");

const PAYMENTS = oneOf("POST /wallet/transactions/transfer-funds", "POST /wallet/fund");

/** Matches each change of a field except its removal, which is no mistake if the field is optional. */
const PRESENT = { pattern: "^(?!missing$)" };

/**
 * The reasons for refusing a stored block that don't point to the bug `uncle-after-restart`. An unlisted reason may be
 * a reworded form of that bug's reason.
 */
const OTHER_REASONS =
  "ParentMissing|FutureBlock|AlreadyApplied|Ledger|Consensus|Serialisation|InvalidBlock|Storage|Mempool|HeaderIdNotFound|ParentIdNotFound|NotStrictlyOlder|OnChain|InvalidSlot|InvalidSignature|InvalidProof";

/** The requests that the node rejects as a client error. Its handlers return status 500 for every error. */
const MISTAKES: readonly BuildFault["where"][] = [
  // On these routes, even the unchanged sample request names something unknown.
  { route: oneOf("POST /wallet/sign/ed25519", "POST /channel/deposit", "POST /sdp/withdrawal") },
  { route: "POST /leader/claim", hasReward: false },
  { route: PAYMENTS, mayLackNotes: true },
  { route: PAYMENTS, field: { pattern: "^(?:funding_public_keys|tx_builder|max_tx_fee)\\b" } },
  // The wallet has less than the smallest of these amounts.
  { route: PAYMENTS, field: "amount", oddity: { pattern: "^\\d{10}" } },
  { route: PAYMENTS, field: "tip", oddity: PRESENT },
  { route: PAYMENTS, asTipMoved: true },
  { route: "POST /wallet/sign/zk", field: { pattern: "^pks\\b" } },
  { route: AT_BLOCK, field: "tip", oddity: PRESENT },
  // The block that the sample request names can be pruned while the request is on its way. In older runs, only the
  // message shows that.
  { route: AT_BLOCK, asTipMoved: true },
  { route: AT_BLOCK, said: { pattern: "for unknown block" } },
  { route: "GET /cryptarchia/headers", field: oneOf("from", "to"), oddity: PRESENT },
  { route: "GET /cryptarchia/headers", field: oneOf("from", "to"), asTipMoved: true },
  { route: "GET /cryptarchia/blocks", field: oneOf("slot_from", "slot_to") },
  { route: oneOf("POST /mempool/add/tx", "POST /blend/transactions/disperse"), field: "mantle_tx.fork_digest" },
];

/**
 * The known bugs of the unmodified node. An entry needs evidence from the real node, and conditions that only this bug
 * meets. The conditions name the request, the status and the circumstances instead of a message, because any commit may
 * reword a message. When a bug is fixed, its entry stays and gets `fixedIn`, so that stored runs keep their verdicts.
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
    confirmedIn: [...AUGUST_2026, "0.3.7"],
    fixedIn: AFTER_OCTOBER_2026,
  },
  {
    id: "final-stream-gap",
    title: "the stream of final blocks leaves out those that become final when a node goes online",
    expectation: "chain-rules",
    kind: "final-stream-gap",
    where: { onGoingOnline: true },
    upstream: `${ISSUES}#3436`,
    confirmedIn: [...AUGUST_2026, "0.3.7", ...DECEMBER_2026],
  },
  {
    // The node concatenates the final blocks in its database with the path that starts at its last final block. Both
    // parts contain that last final block.
    id: "final-block-served-twice",
    title: "a download that begins below the node's last final block has that block twice",
    expectation: "test-peer",
    kind: "download-wrong",
    where: { defect: "final-repeated" },
    confirmedIn: [...AUGUST_2026, "0.3.7", ...DECEMBER_2026],
  },
  {
    id: "uncle-after-restart",
    title: "a restarted node refuses a stored block whose uncle branches off below its last final block",
    expectation: "chain-rules",
    kind: "height-fell-over-restart",
    where: {},
    anyOf: [
      { refusedFor: "ParentNotOnChain" },
      { refusedFor: null, lostAtUncle: true },
      { refusedFor: { pattern: `^(?!(?:${OTHER_REASONS})$)` }, lostAtUncle: true },
    ],
    upstream: `${ISSUES}#3627`,
    confirmedIn: AUGUST_2026,
    fixedIn: "0.3.0-rc.4",
  },
  {
    id: "mute-after-restart",
    title: "after a quick restart, a node believes that no peer wants its transactions and blocks, and publishes none",
    expectation: "transaction-inclusion",
    kind: "mute-after-restart",

    where: { downMs: QUICK },
    // If all the node's links are dead, a transaction gets stuck within the first few slots. If only one link is dead,
    // the other neighbours relay the node's transactions, so one gets stuck only after they stop.
    anyOf: [{ slotsBefore: { atMost: 10 } }, { lacksRelay: true }],
    upstream: "libp2p/rust-libp2p#5097",
    confirmedIn: [...AUGUST_2026, ...DECEMBER_2026],
  },
  {
    id: "unheard-after-restart",
    title: "after a quick restart, a node can publish nothing for minutes, so its blocks are lost",
    expectation: "propagation",
    kind: "unheard",
    where: { downMs: QUICK, heardBefore: { atMost: 3 } },
    // Match only if the node logged the error `no peers`, or none of its usual errors. Any other error would point to a
    // different cause.
    anyOf: [{ usualError: "no peers" }, { usualError: null }],
    upstream: "libp2p/rust-libp2p#5097",
    confirmedIn: [...AUGUST_2026, ...DECEMBER_2026],
  },
  {
    id: "deaf-after-peers-restart",
    title:
      "if all its peers restart quickly, they send a node no more blocks, so it builds on old ones and loses its own",
    expectation: "propagation",
    kind: "unheard",
    // Allow for some received blocks. Even without gossip, the node still polls its peers for their tips, and gets a
    // few fresh blocks that way.
    where: { peersDownMs: QUICK, receivedPercent: { atMost: 30 } },
    upstream: "libp2p/rust-libp2p#5097",
    confirmedIn: [...AUGUST_2026, ...DECEMBER_2026],
  },
  {
    id: "dead-link-after-restart",
    title: "after a quick restart, a node sends no more blocks to some of its peers",
    expectation: "propagation",
    kind: "dead-link",
    where: { downMs: QUICK },
    upstream: "libp2p/rust-libp2p#5097",
    confirmedIn: [...AUGUST_2026, ...DECEMBER_2026],
  },
  {
    // Every stop ends in a panic, and the panic hook calls `exit`. That call destroys the thread pool of rapidsnark,
    // and hangs for ever if a proof is waiting for the pool.
    id: "exit-during-proof",
    title: "a node that is stopped while it makes a proof can hang in its exit, until it is killed",
    expectation: "clean-stop",
    kind: "no-stop",
    // With real proofs, any node may be proving a block that it never publishes, so any hang in the exit matches. Dev
    // proofs cause this bug only with Blend, so other trials of a search still report a hang as new.
    where: { mayBeProving: true },
    confirmedIn: [...AUGUST_2026, ...DECEMBER_2026],
  },
  {
    id: "withdrawal-lost",
    title: "a withdrawal gets the same nonce as the node's pending proof of activity, and is dropped without a word",
    expectation: "chain-rules",
    kind: "provider-request-lost",
    where: { request: "withdraw", isNonceTaken: true },
    confirmedIn: [...AUGUST_2026, "0.4.4"],
  },
  {
    id: "wallet-behind",
    title: "if a block arrives while the node reads a balance, it answers with status 500",
    expectation: "chain-rules",
    kind: "wallet-behind",
    where: { asTipMoved: true },
    confirmedIn: [...AUGUST_2026, ...DECEMBER_2026],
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
    // The mempool remembers an included transaction only if it held it when the block came.
    id: "late-transaction-pending",
    title: "a transaction that reaches a node after its block stays in the mempool, until the node makes a block",
    expectation: "ledger",
    kind: "included-but-pending",
    where: { after: "fork", wasHeld: false },
    confirmedIn: DECEMBER_2026,
  },
  {
    // The node's framework owns a runtime of its own, and `wait_finished` drops it inside the runtime of `main`.
    id: "panic-at-every-stop",
    title: "every stop ends in a panic, after the node's services have ended",
    expectation: "clean-stop",
    kind: "panic-at-stop",
    // This message comes from Tokio, so a rewording of the node's own messages can't change it.
    where: { message: { pattern: "^Cannot drop a runtime in a context where blocking is not allowed" } },
    confirmedIn: ["0.3.7", ...DECEMBER_2026],
  },
  {
    // The panic hook calls `exit`, which destroys the static objects of C++ libraries while other threads still use them.
    id: "abort-during-exit",
    title: "the panic that ends every stop sometimes corrupts the heap, so that the node aborts",
    expectation: "clean-stop",
    kind: "crash-at-stop",
    where: { afterPanic: { pattern: "^Cannot drop a runtime in a context where blocking is not allowed" } },
    // The first process of a container ignores SIGABRT, so the C library ends it with an instruction that faults.
    anyOf: [{ signal: "SIGABRT" }, { signal: "SIGSEGV", inContainer: true }],
    confirmedIn: DECEMBER_2026,
  },
  {
    // The API's server outlives the framework, and its handlers expect that they can still reach a service.
    id: "request-during-stop",
    title: "a request that arrives while the node stops makes it panic",
    expectation: "clean-stop",
    kind: "panic-at-stop",
    // The end of the message is the framework's error for a runner that has already ended.
    where: { location: { pattern: "/src/api\\.rs:" }, message: { pattern: ": Dead\\(" } },
    confirmedIn: DECEMBER_2026,
  },
  {
    id: "malformed-claim-accepted",
    title: "a claim of mined rewards with an unreadable address counts as one without an address",
    expectation: "odd-requests",
    kind: "malformed-accepted",
    where: { route: "POST /pow/claim" },
    confirmedIn: ["0.3.7", ...DECEMBER_2026],
  },
  {
    id: "zero-transfer",
    title: "a transfer of 0 makes the node panic and exit",
    expectation: "odd-requests",
    kind: "exit-on-request",
    where: { route: "POST /wallet/transactions/transfer-funds", field: "amount", oddity: "0" },
    confirmedIn: [...AUGUST_2026, "0.3.7", "0.4.4"],
    fixedIn: "0.5.0",
  },
  {
    id: "block-range-overflow",
    title:
      "a request for a reversed range of slots, or for all slots, crashes a build with overflow checks, such as a debug build",
    expectation: "odd-requests",
    kind: "exit-on-request",
    // This message comes from the Rust compiler, so a rewording of the node's own messages can't change it.
    where: { route: "GET /cryptarchia/blocks", said: { pattern: "attempt to (?:add|subtract) with overflow" } },
    confirmedIn: AUGUST_2026,
    fixedIn: AFTER_OCTOBER_2026,
  },
  {
    id: "refusals-are-500",
    title:
      "too little money, an unknown block, key, note, declaration or fork, and a claim without a reward get status 500",
    expectation: "odd-requests",
    kind: "status-5xx",
    where: { status: 500, isMalformed: false },
    anyOf: MISTAKES,
    upstream: `${ISSUES}#3336`,
    confirmedIn: [...AUGUST_2026, "0.3.7", ...DECEMBER_2026],
  },
  {
    id: "no-rewards-is-500",
    title: "a node that is no Blend provider answers a request for its Blend rewards with status 500",
    expectation: "odd-requests",
    kind: "status-5xx",
    // Only the message tells this refusal from a failure of a provider's wallet.
    where: { route: "GET /blend/rewards", status: 500, said: { pattern: "no Blend declaration" } },
    confirmedIn: ["0.4.4"],
    fixedIn: "0.5.0",
  },
  {
    id: "too-large-is-500",
    title: "a transaction or a message that is too large gets status 500",
    expectation: "operations",
    kind: "status-5xx",
    where: { flaw: oneOf("larger-than-block", "message-too-long"), status: 500 },
    confirmedIn: [...AUGUST_2026, "0.3.7", ...DECEMBER_2026],
  },
  {
    id: "transaction-lookup",
    title: "the node can't return an included transaction, because it stores it in binary and reads it as JSON",
    expectation: "odd-requests",
    kind: "status-5xx",
    where: { route: "GET /cryptarchia/transaction/{id}", oddity: "as it is", status: 500 },
    confirmedIn: AUGUST_2026,
    fixedIn: "0.4.4",
  },
  {
    id: "dial-nobody",
    title: "a dial that can't succeed gets no answer until the request times out",
    expectation: "odd-requests",
    kind: "no-answer",
    // Only these two variants of the request contain an address that the node really tries to dial.
    where: { route: "POST /network/dial_peer", oddity: oneOf("as it is", "empty") },
    confirmedIn: [...AUGUST_2026, "0.3.7", ...DECEMBER_2026],
  },
  ...RELEASE_FAULTS,
];
