import type { BlobId, Block, Genesis, HeaderId, NotePublicKey, Share } from "../chain/types.ts";
import type { RouteSample } from "../odd-requests.ts";
import type { ChainOperations } from "../operations.ts";
import type { PeerRules } from "../peer.ts";
import type { Plan } from "../plan.ts";
import type { ChainProtocol } from "./chain-rules.ts";
import type { LedgerClient } from "./ledger.ts";
import type { NodeClient, Transport } from "./node-client.ts";
import type { ServiceClient } from "./node-services.ts";

export type Consensus = Readonly<Plan["consensus"]>;

/** Verifies the shares of a blob and reassembles it. */
export interface BlobCode {
  /** Returns true if a share belongs to its blob. */
  isSound(share: Share): boolean;
  /** Recovers a blob from sound shares. @throws CodedError if they are too few */
  recover(shares: readonly Share[]): Uint8Array;
  /** Returns the id of the blob with this data. Absent if the id also depends on the plan. */
  idOf?(data: Uint8Array): BlobId;
}

/** Wallets whose private keys the nodes hold. Each node can pay from all of them. */
export interface KeptWallets {
  /**
   * The public keys of the plan's wallets, in order. They are derived when they are first read, because that is slow.
   */
  readonly keys: readonly NotePublicKey[];
  /** How many messages can be in flight. Each one locks a note until it is included in a block. */
  readonly messages: number;
  /**
   * True if the nodes track the wallets' notes themselves, so that a later run that attaches to the network can pay
   * from these wallets too.
   */
  readonly serveLaterRuns: boolean;
  /** Returns the key from which a node pays for messages. */
  payerOf(node: string): NotePublicKey;
}

/** The rules of a chain for the named wallets that a scenario's steps pay from. */
export interface NamedWallets {
  readonly hasFees: boolean;
  /** True if notes can be deposited in channels. */
  readonly hasDeposits: boolean;
  /** True if a node's pending transactions survive its restart. */
  readonly keepsMempool: boolean;
  /** The most notes that one transaction can spend. */
  readonly maxInputs: number;
  /** The most notes that one transaction can make, with its change. */
  readonly maxOutputs: number;
  /** False if a note can be spent only after a block has it. */
  readonly spendsPendingNotes: boolean;
  keyOf(wallet: string): NotePublicKey;
  /** Returns a wallet's secret key in hex, for services. Anyone can derive it from the seed. */
  secretOf?(wallet: string): string;
  /** Returns the key from which a node pays its own fees. No other node knows its notes. Absent if nodes have none. */
  feeKeyOf?(node: string): NotePublicKey;
  at(client: NodeClient): LedgerClient;
}

/**
 * The rules of a node's mempool. Every node keeps a pending transaction while it runs, and returns the transactions of
 * an abandoned block to its mempool.
 */
export interface MempoolRules {
  /** True if a leader removes the transactions that don't apply to its block. */
  readonly evictsWhenLeading: boolean;
  /** False if the status of a transaction in the node's chain is `unknown`. */
  readonly reportsIncluded: boolean;
  /** A transaction crosses a working link within this time, in ms, even on a busy machine. */
  readonly spreadMs: number;
  /** After a fault, a node receives its neighbours' transactions again within this time, in ms. */
  readonly reconnectMs: number;
}

/** The blockchain that the nodes of a kind make. Everything here follows from the plan, without any program. */
export interface NodeChain {
  /** True if a client can predict a blob's message id. Then a channel can carry more than one blob per block. */
  readonly predictableMessageIds: boolean;
  /** Set if two nodes can share one stake, by making blocks with the same leader key. */
  readonly sharesStake?: true;
  /** Slot lengths must be a multiple of this, in ms: 1 for the embedded node, 1000 for real ones. */
  readonly slotStepMs: number;
  /** Sizes of blobs must be a multiple of this, in bytes. Absent if all sizes fit. */
  readonly blobStep?: number;
  /** How long a restarted node's blocks may fail to reach any peer, in ms. Absent if they propagate immediately. */
  readonly unheardMs?: number;
  /**
   * The facts about these nodes that the consensus and API rules need. If this is absent, those rules aren't judged.
   */
  readonly protocol?: ChainProtocol;
  /**
   * The rules of the nodes' mempool. Absent if the mempool guarantees too little for a check to judge lost
   * transactions.
   */
  readonly mempool?: MempoolRules;
  /** The default consensus parameters. Absent if they are the same as the embedded node's. */
  readonly consensus?: Consensus;
  /**
   * Returns the probability that a slot extends the canonical chain when nodes with these stakes are alive and
   * connected.
   * @param alive leader notes that can propose
   * @param total all leader notes in the genesis
   */
  occupancy(consensus: Consensus, alive: readonly number[], total: number): number;
  /** Returns a function that names the nodes which win a slot. Absent if the lottery doesn't follow from the plan alone. */
  winners?(plan: Plan): (slot: number) => string[];
  /** Returns the node that made a block, or null when no node of the plan did. Absent when blocks don't show it. */
  leaderOf?(plan: Plan, block: Block): string | null;
  /** Returns how blobs are coded and distributed over these nodes, or null when the nodes don't hold blobs. */
  da(nodes: readonly { name: string }[]): Plan["da"];
  /** Derives the chain's initial state from the plan and its seed. Equal plans give equal states. */
  genesis(plan: Plan): Genesis;
  /** Returns the wallets that the nodes keep. Absent when clients have the wallets and sign themselves. */
  keptWallets?(plan: Plan): KeptWallets;
  /**
   * Returns the named wallets that a scenario's steps can pay from. Absent if steps can't use wallets on this chain.
   */
  namedWallets?(plan: Plan): NamedWallets;
  /** Returns all operations that the named wallets can send. Absent if clients can't write transactions. */
  operations?(plan: Plan): ChainOperations;
  /** Returns the test peer's rules for these nodes. Absent if the test peer doesn't speak their protocol. */
  peer?(plan: Plan): PeerRules;
  /**
   * Returns the routes of the nodes' API, for odd requests and comparisons. Absent if they aren't described.
   * @param plan needed to tell in which fields the answers of healthy nodes differ
   */
  routes?(plan?: Plan): readonly RouteSample[];
  /**
   * Returns the client with which steps call a node's built-in wallet and services. Absent if the nodes have neither.
   */
  readonly services?: (node: string, transport: Transport, signal: AbortSignal) => ServiceClient;
  /** Maps the leader key in block headers to the node's name. Absent if that key doesn't identify the leader. */
  leaders?(plan: Plan): ReadonlyMap<string, string>;
  /**
   * Returns the block that a node announces as its own in this line of its log; null for all other lines. Absent if
   * logs add nothing to the headers.
   */
  readonly proposalIn?: (line: string) => HeaderId | null;
  /** Returns how many transactions the leader removed from its mempool, if the line of a proposal tells. */
  readonly evictedIn?: (line: string) => number | undefined;
}
