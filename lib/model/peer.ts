/** The types of the test peer, which checks that a run's own nodes refuse invalid blocks. */

import type { Random } from "../core/random.ts";
import type { BoundNode } from "./backend/binding.ts";
import type { HeaderId } from "./chain/types.ts";

/** The kind and name of the workload, and of the expectation that judges it. Embedded nodes admit peers of this name. */
export const TEST_PEER = "test-peer";

/**
 * The name of `doctor`'s check of the test peer. If a build fails it, only tests that need the test peer are skipped.
 */
export const PEER_ASSUMPTION = "the test peer's protocols";

/** The ways in which a block reaches a node. */
export const WAYS = ["gossip", "download"] as const;
export type Way = (typeof WAYS)[number];

/** Bytes in hex, which pass unchanged between processes. */
type Hex = string;

/**
 * The test peer's answer to a node's next request for the block `want`. If no answer is set, the peer says that it
 * lacks the block.
 */
export interface DownloadAnswer {
  readonly want: HeaderId;
  readonly delayMs?: number;
  readonly blocks: readonly Hex[];
  /** What the peer does after it has sent the blocks. `overlong` sends a message that exceeds the protocol's limit. */
  readonly ending: "end" | "silence" | "break" | "refusal" | "overlong";
}

/**
 * The state of the test peer's answer to a download. `overread` means that the node has read more of an oversized
 * message than the protocol's limit allows.
 */
export type AnswerFate = "unasked" | "sending" | "sent" | "overread";

/** The mistakes that a node can make when it serves a download. */
export const DOWNLOAD_DEFECTS = ["refused", "omitted", "misordered", "repeated", "final-repeated", "foreign"] as const;
export type DownloadDefect = (typeof DOWNLOAD_DEFECTS)[number];

/** A connection from the test peer to one node. Each call rejects with NR-PEER-LINK if the node doesn't take part. */
export interface PeerLink {
  publish(topic: "blocks" | "transactions", message: Hex): Promise<void>;
  /**
   * Downloads the blocks between a `known` block and `want`, or only the first batch of them. Returns null if the node
   * refuses.
   */
  download(want: HeaderId, known: readonly HeaderId[]): Promise<readonly Hex[] | null>;
  prepare(answer: DownloadAnswer): Promise<void>;
  fateOf(want: HeaderId): Promise<AnswerFate>;
  /** Sends a request after all earlier messages, and resolves once the node has answered it. */
  flush(): Promise<void>;
  close(): Promise<void>;
}

/** How a node writes the messages of a download. */
export type DownloadEncoding = "bincode" | "canonical";

/** What the peer's process needs to reach a node. */
export type PeerContact = { readonly host: string; readonly port: number } & (
  | { readonly protocol: "libp2p"; readonly encoding?: DownloadEncoding }
  /** `chain` is the id of the genesis. */
  | { readonly protocol: "embedded"; readonly chain: string }
);

/** A block that a node of the run made, as that node serves it. */
export interface TrueBlock {
  readonly id: HeaderId;
  readonly parent: HeaderId;
  readonly slot: number;
  readonly bytes: Hex;
}

/** The flaws of new blocks, which the peer derives from a block of the node's chain. */
export type ForgedFlaw =
  | "false-leader-proof"
  | "malformed-leader-proof"
  | "false-signature"
  | "unknown-parent"
  | "future-slot"
  | "slot-of-parent"
  | "slot-zero"
  | "wrong-body-root"
  | "forged-transaction"
  | "oversized-body"
  | "uncle-on-chain"
  | "uncle-not-older"
  | "uncle-of-other-chain"
  | "uncle-with-false-signature"
  | "uncle-with-false-proof"
  | "too-many-uncles";

/** The ways in which the test peer corrupts a copy of a valid block. The copy still claims the original's id. */
export type Damage = "damaged-signature" | "changed-body" | "unknown-version" | "trailing-bytes" | "cut-off";

/** A block in the forms in which it can travel. */
export interface Offer extends Partial<Readonly<Record<Way, Hex>>> {
  readonly id: HeaderId;
  /**
   * The log message with which a node should reject the block. Set if the block's proof is invalid too, so that only
   * the log can show whether the node applied the rule under test.
   */
  readonly reason?: RegExp;
}

export interface Material {
  /** A recent block of the node's chain, whose slot is over. */
  readonly block: TrueBlock;
  readonly parent: TrueBlock;
  readonly random: Random;
  /** The digest that binds a transaction to the chain's present rules, if the build has one. */
  readonly forkDigest?: string | undefined;
}

/** A limit that only some protocols have. */
export type PeerLimit = "message-length" | "known-blocks";

/** How the test peer deals with the nodes of one kind. */
export interface PeerRules {
  /** Returns why this installation has no peer for these nodes, or null if it has. */
  lacks(): string | null;
  contactOf(node: BoundNode): PeerContact;
  readonly limits: readonly PeerLimit[];
  /** The flaws that the peer can forge for these nodes. A forgery without `only` is sent by gossip and by download. */
  readonly forges: { readonly [Flaw in ForgedFlaw]?: { readonly only?: Way; make(material: Material): Offer } };
  /** The functions that corrupt a block. Each returns null if the block's format lacks the part that it changes. */
  readonly damages: { readonly [Flaw in Damage]?: (block: TrueBlock) => Offer | null };
  /** Returns true if the block has a format that the peer knows. A matching block id proves that. */
  canRead(block: TrueBlock): boolean;
  /** Encodes a valid block for sending. Omits the gossip form if the node might lack the block's transactions. */
  offerOf(block: TrueBlock): Offer;
  /**
   * Returns a gossip message that makes the node request a download of the block `id`. The result also has that block,
   * if the protocol requires a download to end with it.
   */
  pointer(near: TrueBlock, random: Random): Offer & { readonly gossip: Hex };
  /** Returns the gossip message of a transaction, or null if it has no binary form. */
  transaction(tx: { readonly body: unknown; readonly binary?: () => Uint8Array }): Hex | null;
  /**
   * Matches the log line with which a node rejects a block because of an invalid leader proof. Absent if none of the
   * forged blocks has a `reason`.
   */
  readonly proofReason?: RegExp;
  /** The errors that a node logs when it refuses what the peer sends. */
  readonly provoked?: RegExp;
}
