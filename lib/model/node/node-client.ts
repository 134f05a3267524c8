import type { Route } from "../chain/http/route.ts";
import type {
  AppliedBlock,
  BlobId,
  Block,
  ChainInfo,
  ChannelId,
  HeaderId,
  MessageId,
  NotePublicKey,
  Share,
  SignedTx,
  TxHash,
  TxStatus,
} from "../chain/types.ts";
import type { NodeConditions } from "../conditions.ts";
import type { BlockOutline } from "../feed.ts";
import type { BlockLine, BlockUsage, FinalLine } from "./chain-rules.ts";
import type { LedgerClient } from "./ledger.ts";

/** One HTTP exchange with a node. */
export interface NodeRequest {
  /** The server to ask: the node's API, or its testing API on a port of its own. */
  readonly server: "api" | "testing";
  readonly method: "GET" | "POST" | "PUT";
  /** The URL's path and query string. */
  readonly path: string;
  /** JSON, as a string or encoded in UTF-8. */
  readonly body?: string | Uint8Array | undefined;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
  /** Set if the request only tests which formats the node can parse, so that a refusal is an expected answer. */
  readonly isProbe?: true;
  /** See {@link CallOptions.watchMs}. */
  readonly watchMs?: number | undefined;
}

/** A node's answer to an HTTP request. */
export interface NodeResponse {
  /** The HTTP status. */
  readonly status: number;
  /** The body. */
  readonly text: string;
}

/** A response whose body is still arriving. */
export interface OpenResponse {
  readonly status: number;
  /** The body as text. It must be read to its end, or the request's signal must abort. */
  readonly chunks: AsyncIterable<string>;
}

/** Carries requests to one node: through sockets to processes and containers, through function calls in simulations. */
export interface Transport {
  /**
   * Sends an HTTP request to the node, and returns the answer.
   * @throws CodedError NR-NODE-UNREACHABLE or NR-NODE-TIMEOUT when there is no answer.
   */
  request(request: NodeRequest): Promise<NodeResponse>;
  /** Like `request`, but a node in this process may hand over its answer to `route` without encoding it. */
  requestValue?<Q, A>(request: NodeRequest, route: Route<Q, A>): Promise<NodeResponse | { readonly value: A }>;
  /** Sends a request, and resolves as soon as the response begins. Reading the body has no time limit. */
  open?(request: NodeRequest): Promise<OpenResponse>;
  /**
   * Resolves when the answer to a request with `watchMs` may have changed since this promise last resolved. Returns
   * null while there is no such request. Absent if the backend can't repeat requests by itself.
   */
  changed?(): Promise<void> | null;
  /**
   * Called if an answer lacks a field or has one of the wrong type. Set only if the node's version may be the cause.
   */
  onUnknownForm?(route: string, difference: string): void;
  /** Called if a part of an answer was left out because of its unknown value. Without this, such an answer is invalid. */
  onUnknownValue?(route: string, difference: string): void;
  /** Called for an answer whose status isn't 2xx, because such a status may also be due to the node's version. */
  onRefusal?(route: string, response: NodeResponse): void;
  /** Closes the connections to the node. */
  close(): Promise<void>;
}

/**
 * The slot timing that a node reports: the start of slot 0, in ms since 1970, and the slot length. If the length is
 * unknown, `slot` gives the current slot instead.
 */
export type ReportedSlots = { readonly chainStartMs: number } & (
  | { readonly slotMs: number }
  | { readonly slotMs: null; readonly slot: number }
);

/** The options of one request to a node. */
export interface CallOptions {
  /** Time limit for the answer; 5 s by default. */
  readonly timeoutMs?: number;
  /** Cancels the call. */
  readonly signal?: AbortSignal;
  /** Lets the backend repeat this request next to the node at this interval, and return the latest answer. */
  readonly watchMs?: number | undefined;
}

/** A node's refusal of a transaction. */
interface Rejection {
  readonly accepted: false;
  readonly status: number;
  readonly reason: string;
}

/** Result of submitting a transaction. A duplicate counts as accepted. */
export type Submission = { readonly accepted: true; readonly duplicate: boolean } | Rejection;

export interface NetworkInfo {
  readonly listenAddresses: readonly string[];
  readonly peers: number;
  readonly connections: number;
  readonly pendingConnections: number;
}

/** Members of each subnetwork of a session, by node name. The embedded node's peer ids are names. */
export interface DaMembership {
  readonly assignations: Readonly<Record<string, readonly string[]>>;
}

/** A provider's declaration of a service in the ledger. */
export interface Declaration {
  readonly id: string;
  /** `BN` for Blend. */
  readonly service: string;
  /** The key with which the provider signs. */
  readonly providerId: string;
  /** The key that gets its rewards. */
  readonly zkId: string;
  /** The multiaddresses at which it serves. */
  readonly locators: readonly string[];
  readonly createdEpoch: number;
  /** The last epoch for which it counts as active. */
  readonly activeEpoch: number;
  /** The epoch in which its withdrawal takes effect; null if it hasn't withdrawn. */
  readonly withdrawnEpoch: number | null;
  readonly nonce: number;
}

/** The result of asking a node to build and submit a transaction. */
export type Made = { readonly accepted: true; readonly tx: TxHash } | Rejection;

/** A wallet that a node manages. The node selects notes, pays the fee, signs and submits. */
export interface NodeWallet {
  /** Pays an amount from the notes of one key to another. */
  pay(
    request: { readonly from: NotePublicKey; readonly to: NotePublicKey; readonly amount: bigint },
    options?: CallOptions,
  ): Promise<Made>;
  /** Writes a message to a channel. The notes of `from` pay for it. */
  inscribe(
    request: {
      readonly from: NotePublicKey;
      readonly channel: ChannelId;
      readonly parent: MessageId;
      readonly inscription: Uint8Array;
    },
    options?: CallOptions,
  ): Promise<Made>;
  /** Makes the node prove that it owns a key, as it does for each transaction. Absent if the node makes no proofs. */
  prove?(key: NotePublicKey, options?: CallOptions): Promise<void>;
}

/**
 * Client for one node's HTTP API. Its methods throw a CodedError whose code tells a refused connection
 * (NR-NODE-UNREACHABLE), a missing answer (NR-NODE-TIMEOUT), an HTTP error (NR-NODE-STATUS) and a malformed answer
 * (NR-NODE-ANSWER) apart.
 */
export interface NodeClient {
  /** Carries requests to routes that have no method here. */
  readonly transport: Transport;
  /**
   * Returns the node's tip, height and last final block.
   * @example const { height } = await client.info();
   */
  info(options?: CallOptions): Promise<ChainInfo>;
  /**
   * Returns up to 512 header ids, newest first, including both ends of the range. By default, the range reaches from
   * the tip to the last final block.
   * @example const ids = await client.headers();
   */
  headers(range?: { from?: HeaderId; to?: HeaderId }, options?: CallOptions): Promise<readonly HeaderId[]>;
  /**
   * Returns a block of any branch, or null when the node doesn't have it. Genesis is not stored. Only embedded nodes
   * have blocks of this form; `outline` works with every kind.
   */
  block(id: HeaderId, options?: CallOptions): Promise<Block | null>;
  /**
   * Returns a summary of a block that works for every kind of node, or null if the node doesn't have the block.
   * @example const outline = await client.outline(block.id);
   */
  outline(id: HeaderId, options?: CallOptions): Promise<BlockOutline | null>;
  /**
   * Returns each event of a block as JSON, or null if the node lacks them. The method exists only for kinds of node
   * whose blocks have events.
   */
  blockEvents?(id: HeaderId, options?: CallOptions): Promise<readonly string[] | null>;
  /**
   * Returns what the node says about its peers.
   * @example const peers = await client.networkInfo();
   */
  networkInfo(options?: CallOptions): Promise<NetworkInfo>;
  /** Offers a transaction, and returns whether the node accepted it. */
  submit(tx: SignedTx, options?: CallOptions): Promise<Submission>;
  /**
   * Returns the number of pending transactions, and the time at which the mempool last added a transaction.
   * @example const { pendingItems } = await client.mempool();
   */
  mempool(options?: CallOptions): Promise<{ readonly pendingItems: number; readonly lastItemTimestamp: number }>;
  /**
   * Returns the status of each transaction, in the order of `hashes`.
   * @example const statuses = await client.txStatus(block.txs);
   */
  txStatus(hashes: readonly TxHash[], options?: CallOptions): Promise<readonly TxStatus[]>;
  /**
   * Asks an executor to disperse a blob. The executor answers only when each subnetwork holds its share of the blob, so
   * set a timeout of 25 s.
   */
  disperse(
    request: { channel: ChannelId; parent: MessageId; signer: string; data: Uint8Array },
    options?: CallOptions,
  ): Promise<{ readonly blob: BlobId }>;
  /** Returns one of the node's shares, or null when it doesn't hold the share with that index. */
  share(blob: BlobId, index: number, options?: CallOptions): Promise<Share | null>;
  /** Returns which nodes hold which shares in a session. */
  daMembership(session: number, options?: CallOptions): Promise<DaMembership>;
  /** Asks a validator for the balance of a key, and returns null if the node doesn't track that key. */
  balance(pk: NotePublicKey, options?: CallOptions): Promise<bigint | null>;
  /**
   * Returns the node's metrics as Prometheus exposition text.
   * @example const text = await client.metrics();
   */
  metrics(options?: CallOptions): Promise<string>;
  /** The wallet that the node keeps, for kinds whose transactions clients can't sign. */
  readonly wallet?: NodeWallet;
  /**
   * The client that lists notes and signs transactions for the wallets that steps use. Only for node kinds whose nodes
   * hold the keys of these wallets.
   */
  readonly ledger?: LedgerClient;
  /** Returns the length of slots, and when slot 0 began in ms since 1970. Absent when the node kind can't tell. */
  slots?(options?: CallOptions): Promise<ReportedSlots>;
  /** Returns the digest that binds a transaction to the present rules. Absent or undefined if the chain has none. */
  forkDigest?(options?: CallOptions): Promise<string | undefined>;
  /** Returns the current slot by the node's own clock. Absent when only its metrics tell. */
  currentSlot?(options?: CallOptions): Promise<number>;
  /** Returns whether the node says that it waits for the genesis. Absent or null when the node can't tell. */
  awaitsGenesis?(options?: CallOptions): Promise<boolean | null>;
  /**
   * Returns the startup phase of a node that doesn't follow the chain yet. Absent or null if the node already follows
   * the chain, or can't report its phase.
   */
  startPhase?(options?: CallOptions): Promise<string | null>;
  /** Returns the declarations of services, ordered by their ids. Absent when the node kind can't use Blend. */
  declarations?(options?: CallOptions): Promise<readonly Declaration[]>;
  /** Tells whether the node works as a core node of Blend, and with how many peers. Absent without Blend. */
  blendRole?(options?: CallOptions): Promise<{ readonly isCore: boolean; readonly peers?: number }>;
  /** Returns the ids of the connected peers. Absent when the node kind can't tell. */
  peerIds?(options?: CallOptions): Promise<readonly string[]>;
  /** Makes the node connect to an address, and waits until it has. Absent when the node kind can't be asked to. */
  dial?(address: string, options?: CallOptions): Promise<void>;
  /** Opens the stream of the blocks that become final from now on. Absent when the node kind or backend has none. */
  finalBlocks?(signal: AbortSignal): Promise<AsyncIterable<FinalLine>>;
  /** Opens the stream of the blocks that the node applies from now on, on any branch. Absent when there is none. */
  newBlocks?(signal: AbortSignal): Promise<AsyncIterable<BlockLine>>;
  /** Like `newBlocks`, for an embedded node, whose lines have only the ids of the blocks. */
  appliedBlocks?(signal: AbortSignal): Promise<AsyncIterable<AppliedBlock>>;
  /** Opens a stream with a line for each block that the node applies. Not every kind of node has this method. */
  blockNews?(signal: AbortSignal): Promise<AsyncIterable<string> | undefined>;
  /** Returns the ids of the final blocks in these slots, both included. Absent when the node kind can't tell. */
  finalIn?(fromSlot: number, toSlot: number, options?: CallOptions): Promise<readonly HeaderId[]>;
  /**
   * Queries about gas usage and prices. Absent if the node kind has no prices. Each method returns null if the node has
   * no data for the block.
   */
  readonly market?: {
    usage(id: HeaderId, options?: CallOptions): Promise<BlockUsage | null>;
    /** Returns the prices of gas after a block that isn't below the last final one. */
    prices(id: HeaderId, options?: CallOptions): Promise<{ execution: number; storage: number } | null>;
  };
  /** Returns the tips of all branches that blocks may still extend. Absent when the node kind can't tell. */
  branches?(options?: CallOptions): Promise<readonly HeaderId[]>;
  /**
   * Measures the round trip of a message to each connected peer, in ms; null when no answer came within `timeoutMs`.
   * Absent when the node kind can't measure it.
   */
  roundTrips?(timeoutMs: number, options?: CallOptions): Promise<Readonly<Record<string, number | null>>>;
  /** Replaces the node's link and clock conditions. Absent when the node kind can't apply them. */
  impose?(conditions: NodeConditions, options?: CallOptions): Promise<void>;
  /** The client of a custom node kind. `kind` is that kind's name. */
  readonly own?: { readonly kind: string; readonly client: unknown };
  /** Closes all connections to the node. */
  close(): Promise<void>;
}
