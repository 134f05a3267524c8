import type {
  AppliedBlock,
  BlobId,
  Block,
  ChannelId,
  ConsensusParams,
  DaParams,
  Genesis,
  HeaderId,
  MessageId,
  Share,
  SignedTx,
} from "../../../model/chain/types.ts";

export interface Identity {
  readonly name: string;
  readonly role: "validator" | "executor";
  /** Ed25519 secret seed of 32 bytes: the VRF key of the node's note, and the key that signs its headers. */
  readonly leaderSecret: Uint8Array;
}

export interface MachineConfig {
  readonly identity: Identity;
  readonly genesis: Genesis;
  readonly consensus: ConsensusParams;
  readonly da: DaParams;
  /** Start of slot 0 in ms, on the same clock as `now`. */
  readonly chainStart: number;
  /** The names of this node's gossip peers. */
  readonly neighbours: readonly string[];
  /** Overrides the maximum number of pending transactions. */
  readonly mempoolCapacity?: number;
  /** Plants a bug: the transactions of abandoned blocks don't return to the mempool. */
  readonly losesAbandoned?: true;
  /** Plants a bug: the node accepts blocks that its verifier refuses. */
  readonly trustsBlocks?: true;
  /** Plants a bug in every fifth slot: the node leads only in those slots, or builds on its tip's parent in them. */
  readonly everyFifthSlot?: "leads" | "builds-on-parent";
}

/** Messages between nodes. Gossip goes to neighbours; DA messages go directly to the node concerned. */
export type Message =
  | { readonly type: "hello"; readonly genesis: HeaderId; readonly tip: HeaderId; readonly height: number }
  | { readonly type: "block"; readonly block: Block }
  | { readonly type: "tx"; readonly tx: SignedTx }
  /** Asks for the blocks that lead to `want` from its newest ancestor in `have`. */
  | { readonly type: "sync-request"; readonly want: HeaderId; readonly have: readonly HeaderId[] }
  | { readonly type: "sync-reply"; readonly want: HeaderId; readonly blocks: readonly Block[]; readonly more: boolean }
  | { readonly type: "share"; readonly share: Share }
  | { readonly type: "share-ack"; readonly blob: BlobId; readonly index: number }
  | { readonly type: "sample-request"; readonly blob: BlobId; readonly index: number }
  | { readonly type: "sample-reply"; readonly blob: BlobId; readonly index: number; readonly share: Share | null };

export interface DisperseRequest {
  readonly channel: ChannelId;
  readonly parent: MessageId;
  readonly data: Uint8Array;
}

/** An input to the node's state machine. */
export type Input =
  /** Advances the time. The host sends it at the previous step's `wake` time, or later. */
  | { readonly type: "tick" }
  | { readonly type: "connected"; readonly peer: string }
  | { readonly type: "disconnected"; readonly peer: string }
  | { readonly type: "message"; readonly from: string; readonly message: Message }
  /** A client's transaction. The answer is a `submitted` output with the same `call`. */
  | { readonly type: "submit"; readonly call: number; readonly tx: SignedTx }
  /** A client's blob. The answer is a `dispersed` output with the same `call`, by the dispersal deadline at the latest. */
  | { readonly type: "disperse"; readonly call: number; readonly request: DisperseRequest };

/** Records that must be on disk before any later output of the same step takes effect. */
export type PersistRecord =
  | { readonly type: "proposed"; readonly slot: number }
  | { readonly type: "block"; readonly block: Block; readonly height: number }
  | { readonly type: "tip"; readonly tip: HeaderId; readonly lib: HeaderId }
  | { readonly type: "share"; readonly share: Share }
  | { readonly type: "sampled"; readonly blob: BlobId };

export type Dispersed = { readonly blob: BlobId } | { readonly refusal: Refusal };

export type LogLevel = "DEBUG" | "INFO" | "WARN" | "ERROR";

/** An action for the machine's host. Outputs must be carried out in order. */
export type Output =
  | { readonly type: "persist"; readonly record: PersistRecord }
  | { readonly type: "applied"; readonly applied: AppliedBlock }
  | { readonly type: "send"; readonly to: string; readonly message: Message }
  | { readonly type: "submitted"; readonly call: number; readonly refusal: Refusal | null }
  | { readonly type: "dispersed"; readonly call: number; readonly result: Dispersed }
  | { readonly type: "log"; readonly level: LogLevel; readonly target: string; readonly text: string };

/** The reason for refusing a client's request. `status` is the real node's HTTP status. */
export interface Refusal {
  readonly status: number;
  readonly reason: string;
}

/** The persisted state from which a node is restored after a restart. */
export interface Snapshot {
  readonly lastProposedSlot: number;
  readonly blocks: readonly Block[];
  readonly tip: HeaderId | null;
  readonly lib: HeaderId | null;
  readonly shares: readonly Share[];
  readonly sampled: readonly BlobId[];
}

/** The result of one step: outputs in order, and the latest time for the next `tick`. */
export interface Step {
  readonly outputs: readonly Output[];
  readonly wake: number;
}

/** The data behind `GET /mantle/metrics`. */
export interface MempoolMetrics {
  readonly pendingItems: number;
  /** The time at which the newest item was added, in ms on the machine's clock; 0 if none was. */
  readonly lastItemTimestamp: number;
}
