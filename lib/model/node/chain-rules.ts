import * as v from "valibot";
import type { HeaderId, TxHash } from "../chain/types.ts";
import type { Plan } from "../plan.ts";

const id = v.string();
const int = v.pipe(v.number(), v.integer());
const ofStart = { node: id, start: int };

const epochs = v.object({
  slots: int,
  /** The number of slots at the start of an epoch whose blocks the nodes count to estimate the total active stake. */
  countedSlots: int,
  /** The share of its error by which the estimate of the total stake is corrected in each epoch. */
  learningRate: v.number(),
});
export type Epochs = v.InferOutput<typeof epochs>;

/** A node's new estimate of the total stake, for a block or an attempt to lead in `slot`. */
const estimate = v.object({ slot: int, fromEpoch: int, toEpoch: int, before: v.number(), after: v.number() });
export type Estimate = v.InferOutput<typeof estimate>;

/** The height of the chain that a node loaded from its disk, and the first reason for which it refused a stored block. */
const load = v.object({ height: int, refusedFor: v.optional(v.string()) });
export type Load = v.InferOutput<typeof load>;

const usage = {
  /** The execution gas and the bytes of the block's transactions; each is null if it is unknown for an operation. */
  gas: v.nullable(int),
  bytes: v.nullable(int),
  /** Null if the node reports its uncles in an unknown form. */
  uncleSlots: v.nullable(v.array(int)),
};
export type BlockUsage = v.InferOutput<v.ObjectSchema<typeof usage, undefined>>;

const blockLine = {
  block: id,
  parent: id,
  slot: int,
  /** The node's tip and its last final block, once it had applied the block. */
  tip: id,
  tipSlot: int,
  lib: id,
  libSlot: int,
};
/** A line of a node's stream of new blocks. */
export type BlockLine = v.InferOutput<v.ObjectSchema<typeof blockLine, undefined>> & {
  readonly txs: readonly TxHash[];
};

/** The events from which the rules of consensus and API are judged. */
export const CHAIN_RULE_EVENTS = {
  /** The node reported that it has finished bootstrapping, for the first time since it was started or restarted. */
  "node.online": v.object(ofStart),
  /**
   * The node was bootstrapping when it first answered. The plan allows it to keep bootstrapping for `periodMs` after
   * its initial download.
   */
  "node.bootstrapping": v.object({ ...ofStart, periodMs: v.number() }),
  /** A control call deleted the stopped node's state. */
  "node.wiped": v.object({ node: id }),
  /**
   * A configuration patch or extra arguments may have started the node with other rules, keys, stored state or time
   * than the plan says.
   */
  "node.altered": v.object(ofStart),
  /** The node answered a valid request with a status of 500 or more. Recorded once for each start and route. */
  "node.erred": v.object({ ...ofStart, route: v.string(), status: int, text: v.string() }),
  /** An answer had a value that nomos-run doesn't know, so one of its facts is unknown. Recorded once for each route. */
  "answer.unread": v.object({ node: id, route: v.string(), difference: v.string() }),
  /** Two neighbours had no connection, so the runner told `node` to dial `peer`. */
  "peer.redialled": v.object({ node: id, peer: id }),
  /** The node couldn't report a balance, because its wallet hadn't processed the tip yet. The runner may ask again. */
  "wallet.behind": v.object({ node: id }),
  /**
   * The known properties of the nodes' protocol. `isPlanned` is false if their consensus settings may differ from the
   * plan's. A node writes a block to disk within `storesWithinMs` of reporting it. That field is absent if nodes store
   * no chain.
   */
  "chain.protocol": v.object({
    isPlanned: v.boolean(),
    storesWithinMs: v.optional(v.number()),
    epochs: v.optional(epochs),
  }),
  /** The judged slots in which no block was seen, each with the nodes that won its lottery. */
  "slots.empty": v.object({ slots: v.array(v.object({ slot: int, winners: v.array(id) })) }),
  /** At the end of the slot in which a transaction was first accepted, some nodes had it and others didn't know it. */
  "tx.uneven": v.object({ tx: id, acceptedAt: v.number(), pending: v.array(id), unknown: v.array(id) }),
  /** The number of peers that a node reported. */
  "peers.counted": v.object({ node: id, peers: int }),
  /** At the end of the run, a node's mempool still had a transaction although a conflicting transaction was final. */
  "rival.kept": v.object({ node: id, tx: id }),
  /** The number of answers that were compared with the nodes' chains. */
  "chain.audited": v.object({ answers: int }),
  /** A route's answer about `block` doesn't fit the node's chain. Recorded once for each start and subject. */
  "chain.mismatch": v.object({
    ...ofStart,
    about: v.picklist(["headers", "final-blocks", "missing-block", "changed-block", "better-branch", "own-clock"]),
    /** The part of a block that has changed, such as `parent`. */
    part: v.optional(v.string()),
    block: id,
    said: v.string(),
    seen: v.string(),
  }),
  /** What a node's log says: the chain that it loaded at each start, and its distinct estimates of the stake. */
  "chain.logged": v.object({ node: id, loads: v.array(load), estimates: v.array(estimate) }),
  /** The runner began to follow a node's stream of final blocks. `lib` was the node's last final block just after. */
  "finals.opened": v.object({ ...ofStart, lib: id }),
  /** A node announced a block on its stream of final blocks. */
  "finals.streamed": v.object({ ...ofStart, height: int, block: id }),
  /** A node's stream of final blocks, which the runner was following, has ended or broken. */
  "finals.closed": v.object(ofStart),
  /** The runner began to follow a node's stream of new blocks. `tip` was the node's tip just after. */
  "blocks.opened": v.object({ ...ofStart, tip: id }),
  /**
   * A node announced a block on its stream of new blocks. `txs` is the number of the block's transactions, and `digest`
   * covers their hashes in order.
   */
  "blocks.streamed": v.object({ ...ofStart, ...blockLine, txs: int, digest: v.string() }),
  /** A node's stream of new blocks was closed: the node ended it, the connection broke, or the runner unsubscribed. */
  "blocks.closed": v.object({ ...ofStart, by: v.picklist(["node", "connection", "runner"]) }),
  /** Whether a node works as a core node of Blend, and the declarations in its ledger. `slot` is that of its tip. */
  "blend.seen": v.object({
    ...ofStart,
    slot: int,
    isCore: v.boolean(),
    peers: v.optional(int),
    providers: v.array(v.object({ provider: id, created: int, active: int, withdrawn: v.nullable(int), nonce: int })),
  }),
  /**
   * A node accepted a provider's request at `since`, but its ledger doesn't show the change after `blocks` blocks.
   * `isNonceTaken` is set if the nonce of the provider's declaration increased in the meantime.
   */
  "blend.dropped": v.object({ node: id, request: id, since: v.number(), blocks: int, isNonceTaken: v.boolean() }),
  /**
   * This event records a block's gas, size and uncles, which affect later prices and the estimate of the total stake.
   * The usage is null if the block has an operation whose cost nomos-run doesn't know.
   */
  "block.used": v.object({ block: id, ...usage }),
  /** The prices that a node reports for the state after a block. */
  "block.priced": v.object({ node: id, block: id, execution: v.number(), storage: v.number() }),
} as const;

/** What a line of a log says about the node's chain. */
export type ChainLine =
  | { readonly type: "loading" }
  | { readonly type: "refused"; readonly reason: string }
  | { readonly type: "loaded"; readonly height: number }
  | { readonly type: "estimate"; readonly estimate: Estimate }
  /** The node lacks a transaction that a proposed block names by the start of its id, in hex. */
  | { readonly type: "lacks"; readonly txPrefix: string };

/** The facts about a kind of node that the rules of consensus and API need. */
export interface ChainProtocol {
  /** The longest time from reporting a block to having it on disk, in ms. Absent if nodes store no chain. */
  readonly storesWithinMs?: number;
  /** True if the node's API route for listing headers is known to accept both a start and an end of the range. */
  readonly listsRanges: boolean;
  /** The top-level keys of a node's configuration that can change its rules, keys, stored state or time. */
  readonly alteringKeys: readonly string[];
  /** Returns false if the nodes' consensus settings may differ from the plan's. */
  isPlanned(plan: Plan): boolean;
  /** Absent if nodes neither estimate the stake nor set prices. */
  epochs?(plan: Plan): Epochs;
  readLine?(line: string): ChainLine | null;
}

/** A line of a node's stream of final blocks. */
export interface FinalLine {
  readonly height: number;
  readonly block: HeaderId;
}
