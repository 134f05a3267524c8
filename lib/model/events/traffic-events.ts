import * as v from "valibot";
import { actionSchema, OUTCOMES } from "../actions.ts";

const id = v.string();
const ms = v.number();
const int = v.pipe(v.number(), v.integer());
const notes = v.array(v.object({ note: id, pk: id, value: v.string() }));

/** Result of reading a blob back from its holders. */
const blobRead = {
  blob: id,
  ok: v.boolean(),
  why: v.string(),
  data: v.nullable(v.string()),
  holders: v.array(
    v.object({ node: id, share: int, outcome: v.picklist(["good", "missing", "corrupt", "unreachable"]) }),
  ),
};

/** The events of transactions, inscriptions and blobs. `EVENT_SCHEMAS` includes them. */
export const TRAFFIC_EVENTS = {
  /**
   * A real node's wallet needs `ms` for one proof. `cores` is absent if the nodes run on other machines. `fillsCores`
   * is set if two simultaneous proofs slow each other down.
   */
  "proof.timed": v.object({ ms, cores: v.optional(int), fillsCores: v.optional(v.literal(true)) }),
  /**
   * A workload sends only the fraction `share` of its planned load, because the nodes make proofs too slowly. The other
   * fields mean the same as in the plan's `fitted` list.
   */
  "load.fitted": v.object({
    workload: v.string(),
    share: v.number(),
    path: v.string(),
    from: v.union([v.number(), v.string()]),
    to: v.union([v.number(), v.string()]),
    reason: v.string(),
  }),
  /** A workload scheduled a transaction for the time `intended`. */
  "tx.planned": v.object({ workload: v.string(), n: int, intended: ms }),
  /**
   * This transaction is invalid on purpose; `kind` says why. Recorded before it is submitted. A node must refuse it if
   * its LIB is at height `refusedFrom` or above; without `refusedFrom`, that depends on the node's state.
   */
  "tx.invalid": v.object({
    workload: v.string(),
    n: int,
    tx: id,
    kind: v.string(),
    refusedFrom: v.optional(int),
  }),
  /** A transaction was sent to a node. The same transaction can be sent several times. */
  "tx.submitted": v.object({ workload: v.string(), n: int, tx: id, node: id, intended: ms }),
  /** `duplicate` is set when the node already had the transaction. */
  "tx.accepted": v.object({
    tx: id,
    node: id,
    duplicate: v.optional(v.literal(true)),
    /**
     * Set if the node built the transaction itself. `tx` is then the request's id, and `made` is the transaction's id.
     */
    made: v.optional(id),
  }),
  /**
   * The rules that the nodes' mempools follow. Recorded when a workload asks the nodes about its pending transactions,
   * so that a check can judge their answers.
   */
  "mempool.rules": v.object({
    evictsWhenLeading: v.boolean(),
    reportsIncluded: v.boolean(),
    spreadMs: ms,
    reconnectMs: ms,
  }),
  /**
   * At `askedAt`, the run asked the nodes for the status of a transaction that a block had left out. `waiting` is the
   * number of such transactions. `pending` lists the nodes that had it in their mempool, and `unknown` those that
   * didn't know it.
   */
  "tx.traced": v.object({ tx: id, askedAt: ms, waiting: int, pending: v.array(id), unknown: v.array(id) }),
  /** A node refused the transaction. `final` is true when no other node will be asked. */
  "tx.refused": v.object({
    tx: id,
    node: id,
    reason: v.string(),
    final: v.boolean(),
    /** False if the request failed before the node answered. Recorded for transactions that are invalid on purpose. */
    answered: v.optional(v.boolean()),
  }),
  /**
   * A scheduled transaction was not sent because no wallet was free or it was more than a slot late. `generator` is
   * true when the generator itself was late, which says nothing about the network. `blocked` is true when it
   * waited for a wallet in vain.
   */
  "tx.missed": v.object({
    workload: v.string(),
    n: int,
    intended: ms,
    why: v.string(),
    generator: v.optional(v.boolean()),
    blocked: v.optional(v.literal(true)),
  }),
  /** A scheduled transaction is sent late, because it had to wait for a free wallet. */
  "tx.waited": v.object({ workload: v.string(), n: int }),
  /**
   * One step of the search for the highest rate, which tried `rate` starting at `from`. It counts transactions
   * scheduled from `countFrom` up to, but excluding, `countUntil`. `drained` is true if the chain had included them all
   * before the next step.
   */
  "limit.probe": v.object({
    workload: v.string(),
    probe: int,
    rate: v.number(),
    per: v.picklist(["block", "second"]),
    from: ms,
    countFrom: ms,
    countUntil: ms,
    drained: v.boolean(),
  }),
  /** An inscription was sent to a node. */
  "inscription.submitted": v.object({ workload: v.string(), channel: id, message: id, tx: id, node: id, intended: ms }),
  /** A node accepted an inscription. */
  "inscription.accepted": v.object({ channel: id, message: id }),
  /** No node accepted the inscription. */
  "inscription.failed": v.object({ channel: id, why: v.string() }),
  /** A blob was due to be sent. */
  "blob.planned": v.object({ workload: v.string(), n: int, channel: id, intended: ms, size: int }),
  /** A blob was sent to an executor. */
  "blob.submitted": v.object({ workload: v.string(), n: int, channel: id, node: id, intended: ms }),
  /**
   * An executor dispersed a blob, so every subnetwork holds its share. `message` is null when ids can't be predicted.
   * `data` is the BLAKE2b-256 digest of the data that was sent.
   */
  "blob.dispersed": v.object({
    workload: v.string(),
    n: int,
    blob: id,
    message: v.nullable(id),
    node: id,
    data: v.string(),
  }),
  /** No executor accepted the blob. */
  "blob.failed": v.object({ workload: v.string(), n: int, why: v.string() }),
  /** A scheduled blob was not sent. `generator` and `blocked` are as in `tx.missed`. */
  "blob.missed": v.object({
    workload: v.string(),
    n: int,
    intended: ms,
    why: v.string(),
    generator: v.optional(v.boolean()),
    blocked: v.optional(v.literal(true)),
  }),
  /**
   * An included blob was read back. `ok` is true when the holders' shares were enough to recover it. `data` is then the
   * digest of the recovered data, to compare with that of `blob.dispersed`. Each entry of `holders` has a `node`, its
   * `share`, and the `outcome` `good`, `missing`, `corrupt` or `unreachable`.
   */
  "blob.read": v.object(blobRead),
  /**
   * Like `blob.read`, but while the workloads still run, when faults may make holders unreachable. Each entry of
   * `holders` has a `node`, its `share`, and the `outcome` `good`, `missing`, `corrupt` or `unreachable`.
   */
  "blob.sampled": v.object(blobRead),
  /**
   * The outcome of a workload's action number `n`. `action` has the form that a scenario's list uses. `isCut` is set if
   * the stage ended before the action did.
   */
  "action.ended": v.object({
    workload: v.string(),
    n: int,
    action: actionSchema,
    outcome: v.picklist(OUTCOMES),
    why: v.optional(v.string()),
    isCut: v.optional(v.literal(true)),
  }),
  /** The workload `operations` began its operation number `n`. */
  "operation.started": v.object({ n: int, kind: v.string() }),
  /**
   * Before the traffic started, the run sent a node the simplest valid transaction with one type of operation, to test
   * whether the node supports that type. The run sends more of that type only if the outcome is `taken`. `said` quotes
   * the node, or describes what happened.
   */
  "operation.probed": v.object({
    act: v.string(),
    tx: v.optional(id),
    node: id,
    outcome: v.picklist(["taken", "refused", "left-out", "undecided"]),
    said: v.string(),
  }),
  /**
   * The run doesn't send these kinds of operations and deliberately invalid transactions, because the node's build
   * doesn't support them. `asked` lists those of them that the scenario names.
   */
  "operation.unsupported": v.object({ names: v.array(v.string()), asked: v.optional(v.array(v.string())) }),
  /** Operation number `n` was due, but no operation could be started at that time. */
  "operation.missed": v.object({ n: int, why: v.string() }),
  /** An operation ended before it had sent all its transactions. Only runs without `action.ended` have this. */
  "operation.abandoned": v.object({ n: int, why: v.string() }),
  /**
   * An operation made a transaction. A `valid` one must get into the chain, and a `wrong` one must not. Exactly one of
   * an operation's `rival` transactions must get in. `what` describes the transaction, and `flaw` names its defect.
   */
  "operation.made": v.object({
    n: int,
    tx: id,
    role: v.picklist(["valid", "rival", "wrong", "optional"]),
    what: v.string(),
    flaw: v.optional(v.string()),
    /** For an invalid transaction: which of its channel operations contains the defect. */
    in: v.optional(v.string()),
    /** Set if the transaction is invalid in every state of the ledger, so that a node must refuse it. */
    mustRefuse: v.optional(v.literal(true)),
    /**
     * Set if the run also sends a copy of this invalid transaction without the defect. The invalid one counts as
     * rejected only once that copy is in the chain.
     */
    hasTwin: v.optional(v.literal(true)),
    /** Set if this transaction is the valid copy of invalid transactions. It lists their ids. */
    twinOf: v.optional(v.array(id)),
    /** The wallet's previous transaction, whose change this one spends. */
    after: v.optional(id),
    /** Set if a node may get this transaction before the previous one, and may then refuse it. */
    isEarly: v.optional(v.literal(true)),
  }),
  /** A node has just made this many proofs for one transaction of an operation. */
  "operation.proved": v.object({ node: id, proofs: int }),
  /**
   * A node answered a request to claim a reward. It made the transaction `tx`, or `said` why it didn't. The `answer` is
   * `accepted`, `early` or `refused`, or `unread` if the response had an unknown format.
   */
  "operation.claimed": v.object({
    n: int,
    node: id,
    answer: v.picklist(["accepted", "early", "refused", "unread"]),
    tx: v.optional(id),
    said: v.optional(v.string()),
    /** Set if the node's message is known to mean that there is no reward to claim. */
    hasNoReward: v.optional(v.literal(true)),
  }),
  /**
   * After a restart, the run asked a node whether it still has a transaction that was in its mempool `forMs` earlier.
   */
  "operation.held": v.object({ n: int, node: id, tx: id, isKept: v.boolean(), forMs: ms }),
  /**
   * For `forMs`, a node's wallet kept refusing a payment, although the note that the payment needs was no longer
   * locked.
   */
  "operation.unfunded": v.object({ n: int, node: id, note: id, said: v.string(), forMs: ms }),
  /**
   * A wallet submitted a transaction for a listed operation. Only the first few are recorded. `body` is run-length
   * encoded. The text `mark` appears only in a block that has the transaction.
   */
  "operation.sent": v.object({
    tx: id,
    node: id,
    wallet: int,
    path: v.string(),
    body: v.array(v.strictTuple([v.string(), int])),
    mark: v.string(),
  }),
  /** A node was offered a transaction. `again` is set if that node had accepted it before. */
  "operation.offered": v.object({
    tx: id,
    node: id,
    answer: v.picklist(["accepted", "busy", "refused", "unread", "failed", "none"]),
    status: v.optional(int),
    said: v.optional(v.string()),
    again: v.optional(v.literal(true)),
    /**
     * Set if the transaction is resent to this node, because the node that got it first was running but didn't get it
     * into the chain.
     */
    handedOver: v.optional(v.literal(true)),
    /**
     * Set if the test peer sent the transaction by gossip. Gossip has no reply, so `answer` then tells whether the node
     * has the transaction in its mempool.
     */
    by: v.optional(v.literal("gossip")),
  }),
  /**
   * Nodes kept accepting a transaction whose inputs are in the chain, but no block included it. `blocks` counts the
   * blocks that left the transaction out.
   */
  "operation.stuck": v.object({ tx: id, blocks: int, nodes: v.array(id), since: ms }),
  /** A node's wallet chose these notes for payments that were open at the same time. */
  "operation.funded": v.object({ n: v.optional(int), node: id, notes: v.array(v.array(id)) }),
  /** The workload `odd-requests` has this many different requests, for this many routes. */
  "requests.planned": v.object({ routes: int, requests: int }),
  /**
   * A request with unusual or invalid input has ended. `status` is null if no answer came. `said` is the start of the
   * answer, or the error.
   */
  "request.answered": v.object({
    node: id,
    route: v.string(),
    field: v.string(),
    oddity: v.string(),
    /** The beginning of the request, so that a user can repeat it by hand. */
    request: v.string(),
    /** The number of the action, and the full request. Older runs have neither. */
    n: v.optional(int),
    method: v.optional(v.string()),
    path: v.optional(v.string()),
    body: v.optional(v.string()),
    sentAt: ms,
    status: v.nullable(int),
    said: v.string(),
    /** Set if the request is malformed, so that no node can parse it. */
    isMalformed: v.optional(v.literal(true)),
    /**
     * Set if this API is designed to refuse requests with this HTTP status, so that the status doesn't indicate a
     * server error.
     */
    isRefusal: v.optional(v.literal(true)),
    timedOut: v.optional(v.literal(true)),
    /** Set if the answer was too long to read to its end. */
    isTooLong: v.optional(v.literal(true)),
    /** Whether the node answered a normal request afterwards. It had answered one just before the edge-case request. */
    isUpAfter: v.boolean(),
    /** Set if the node's tip changed between those two requests. */
    asTipMoved: v.optional(v.literal(true)),
    /** Set for a payment if the earlier requests can't have spent or reserved all notes of its wallet. */
    hasFreeNote: v.optional(v.literal(true)),
    /** Set if the request claims the reward for one of the node's blocks. */
    isClaim: v.optional(v.literal(true)),
  }),
  /** The wallets' notes in the genesis. Amounts are decimal text. */
  "wallets.funded": v.object({
    wallets: v.array(v.object({ wallet: v.string(), pk: id, note: id, value: v.string() })),
  }),
  /** Notes that a block's transactions spend and create. Each output of a transfer has `note`, `pk` and `value`. */
  "block.transfers": v.object({
    block: id,
    transfers: v.array(
      v.object({
        tx: id,
        inputs: v.array(id),
        outputs: notes,
        /** The amount by which the inputs must exceed the outputs. Absent if they must be equal. */
        fee: v.optional(v.object({ least: v.string(), isExact: v.boolean() })),
        /** The notes that the transaction deposits in a channel. */
        deposits: v.optional(v.array(id)),
      }),
    ),
    rewards: v.optional(notes),
    /**
     * The name of an operation in the transaction whose effect on notes is unknown to nomos-run's model of the ledger.
     */
    unknown: v.optional(v.string()),
  }),
  /** Wallet balances as a node reports them at its tip. A balance is null if the node fails to report it. */
  "node.balances": v.object({ node: id, tip: id, balances: v.record(v.string(), v.nullable(v.string())) }),
  /**
   * A node's chain breaks a rule of the ledger, or the node's answer differs from nomos-run's own model of the ledger.
   */
  "ledger.violated": v.object({
    kind: v.string(),
    text: v.string(),
    node: v.optional(id),
    fields: v.record(v.string(), v.union([v.string(), v.number(), v.boolean(), v.null()])),
  }),
  /**
   * The first block with an operation that nomos-run's model of the ledger doesn't know. `touches` lists the parts of
   * the ledger that are no longer checked from this block on.
   */
  "ledger.unknown": v.object({ operation: v.string(), block: id, height: int, touches: v.array(v.string()) }),
  /** At the end, a node had a pending transaction for `ms`, and its neighbour `peer` didn't know it. */
  "ledger.stuck": v.object({ node: id, peer: id, tx: id, ms }),
  /**
   * The numbers of blocks, transactions and answers that the run compared with its own model of the ledger.
   * `unanswered` lists the nodes that didn't answer the last poll.
   */
  "ledger.compared": v.object({
    nodes: int,
    looks: int,
    blocks: int,
    transactions: int,
    balances: int,
    statuses: int,
    channels: int,
    declarations: int,
    fundings: int,
    unanswered: v.array(v.object({ node: id, why: v.string() })),
    /** Describes the queries that these nodes don't support. */
    limits: v.optional(v.string()),
  }),
  /** The run's own model of the ledger can't replay this chain, so the ledger isn't checked. */
  "ledger.skipped": v.object({ why: v.string() }),
  /** Number of transactions in a node's mempool. */
  "node.mempool": v.object({ node: id, pending: int }),
} as const;
