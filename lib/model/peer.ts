/** The terms of the test peer, which checks that a run's own nodes refuse invalid blocks. */

import type { Random } from "../core/random.ts";
import type { Binding, BoundNode } from "./backend/binding.ts";
import type { HeaderId } from "./chain/types.ts";

/** The kind and name of the workload, and of the expectation that judges it. Embedded nodes admit peers of this name. */
export const TEST_PEER = "test-peer";

/** Ends the reason of each case that is untested because the peer can't read the build's blocks. */
export const UNKNOWN_FORMAT = "a format that the test peer doesn't know";

/** The ways in which a block reaches a node. */
export const WAYS = ["gossip", "download"] as const;
export type Way = (typeof WAYS)[number];

/** Bytes in hex, which pass unchanged between processes. */
type Hex = string;

/** The peer's answer to the next request for the block `want`. Without one, it says that it lacks the block. */
export interface DownloadAnswer {
  readonly want: HeaderId;
  readonly delayMs?: number;
  readonly blocks: readonly Hex[];
  /** What follows the blocks. `overlong` is a message that exceeds the protocol's limit. */
  readonly ending: "end" | "silence" | "break" | "refusal" | "overlong";
}

/** `overread`: the node has read more of an overlong message than the limit allows. */
export type AnswerFate = "unasked" | "sending" | "sent" | "overread";

/** A connection from the test peer to one node. Each call rejects with NR-PEER-LINK if the node doesn't take part. */
export interface PeerLink {
  publish(topic: "blocks" | "transactions", message: Hex): Promise<void>;
  /** Asks for the blocks that lead from the first known one to `want`. Returns null if the node refuses. */
  download(want: HeaderId, known: readonly HeaderId[]): Promise<readonly Hex[] | null>;
  prepare(answer: DownloadAnswer): Promise<void>;
  fateOf(want: HeaderId): Promise<AnswerFate>;
  /** Resolves once the node has answered a request that followed all earlier messages. */
  flush(): Promise<void>;
  close(): Promise<void>;
}

/** What the peer's process needs to reach a node. */
export interface PeerContact {
  readonly protocol: "libp2p" | "embedded";
  readonly host: string;
  readonly port: number;
  /** The chain's name for libp2p, and the id of the genesis for embedded nodes. */
  readonly chain: string;
}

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

/** The flaws of copies, which claim the id of a true block. */
export type Damage = "damaged-signature" | "changed-body" | "unknown-version" | "trailing-bytes" | "cut-off";

/** A block in the forms in which it can travel. */
export interface Offer extends Partial<Readonly<Record<Way, Hex>>> {
  readonly id: HeaderId;
  /** Set if the block's proof is false too. Only a line of the node's log with this reason then shows the rule. */
  readonly reason?: RegExp;
}

export interface Material {
  /** A recent block of the node's chain, whose slot is over. */
  readonly block: TrueBlock;
  readonly parent: TrueBlock;
  readonly random: Random;
}

/** A limit that only some protocols have. */
export type PeerLimit = "message-length" | "known-blocks";

/** How the test peer deals with the nodes of one kind. */
export interface PeerRules {
  /** Returns why this installation has no peer for these nodes, or null if it has. */
  lacks(): string | null;
  contactOf(node: BoundNode, binding: Binding): PeerContact;
  readonly limits: readonly PeerLimit[];
  /** Each flaw that these nodes' blocks can have. A forgery without `only` travels both ways. */
  readonly forges: { readonly [Flaw in ForgedFlaw]?: { readonly only?: Way; make(material: Material): Offer } };
  readonly damages: { readonly [Flaw in Damage]?: (block: TrueBlock) => Offer };
  /** Returns true if the bytes have the format that the peer knows, which their id proves. */
  canRead(block: TrueBlock): boolean;
  /** Returns a true block's forms. It has none for gossip if the node might lack its transactions. */
  offerOf(block: TrueBlock): Offer;
  /** Returns a message that makes the node ask for the block `id`, and that block if a download must end with it. */
  pointer(near: TrueBlock, random: Random): Offer & { readonly gossip: Hex };
  /** Returns the gossip message of a transaction, or null if it has no binary form. */
  transaction(tx: { readonly body: unknown; readonly binary?: () => Uint8Array }): Hex | null;
  /** The line in which a node refuses a block for its leader's proof. Absent if no forgery has a `reason`. */
  readonly proofReason?: RegExp;
  /** The errors that a node logs when it refuses what the peer sends. */
  readonly provoked?: RegExp;
}
