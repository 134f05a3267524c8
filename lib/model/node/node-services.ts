import type { BoundNode } from "../backend/binding.ts";
import type { HeaderId, NoteId, NotePublicKey, TxHash } from "../chain/types.ts";
import type { Output, SealedTx, TxDraft } from "./ledger.ts";

/** A node's answer to a request that it may refuse. */
export type Reply<T> =
  | { readonly value: T }
  | {
      readonly refusal: string;
      /**
       * True if the request came too early: the node did nothing, and may accept the same request after more blocks.
       */
      readonly isEarly: boolean;
    };

/** A transaction for which a node is to choose the notes. */
export interface FundingOrder extends Pick<TxDraft, "outputs" | "message"> {
  /** The key whose notes pay, and that gets the change. */
  readonly from: NotePublicKey;
  /** Further keys whose notes may pay. */
  readonly alsoFrom: readonly NotePublicKey[];
  /** The amount to pay beyond the least fee. */
  readonly reservePercent: number;
}

/** A transaction that a node has funded and proved, but not submitted. */
export interface NodeFunded {
  readonly sealed: SealedTx;
  readonly draft: TxDraft;
  readonly minFee: number;
}

/** The prices that a block sets for the next one, in units. */
export interface GasPrices {
  readonly block: HeaderId;
  /** The price of one unit of execution gas. */
  readonly execution: number;
  /** The price of one byte. */
  readonly storage: number;
}

/** An operation of a transaction in a block. */
export interface BlockOperation {
  readonly tx: TxHash;
  /** A name such as `transfer`, or `unknown`. */
  readonly type: string;
  readonly opcode: number;
}

/** Something that a block did to the ledger. */
export interface LedgerEvent<Fields = Readonly<Record<string, unknown>>> {
  /** The node's name for it, such as `Deposit`. */
  readonly type: string;
  /** The transaction that caused it; null if the block itself did, as at the start of an epoch. */
  readonly tx: TxHash | null;
  /** Its content, as the node writes it. */
  readonly fields: Fields;
}

/** A block that a node has accepted, on any branch. */
export interface AcceptedBlock {
  readonly id: HeaderId;
  readonly parent: HeaderId;
  readonly slot: number;
  readonly txs: readonly TxHash[];
  /** Identifies the lottery win. All blocks made with the same winning note in the same slot have the same value. */
  readonly win: string;
}

/** The state of a node's miner. */
export interface MiningState {
  readonly isMining: boolean;
  /** The number of mined rewards that it can claim now. */
  readonly rewards: number;
  /** True if it claims its rewards without being asked. */
  readonly claimsByItself: boolean;
}

/** Requests to a node's own wallet and services. Its methods throw the same errors as the node's client. */
export interface ServiceClient {
  fund(order: FundingOrder): Promise<Reply<NodeFunded>>;
  /** Claims the reward for one of the node's blocks. */
  claimReward(): Promise<Reply<TxHash>>;
  /** Declares the node as a Blend provider. Returns the id of the declaration. @param note the note to lock */
  declare(node: BoundNode, note: NoteId | undefined): Promise<Reply<string>>;
  /** The node answers before it makes the transaction, so only its log shows if that fails. */
  withdraw(declaration: string): Promise<Reply<null>>;
  /** Sends a transaction through Blend. Returns the node's reason if it refuses, and otherwise null. */
  disperse(tx: SealedTx): Promise<string | null>;
  /**
   * Returns the gas prices at a block, by default at the tip. Returns null if the node has no ledger for that block.
   */
  gasPrices(block?: HeaderId): Promise<GasPrices | null>;
  /** Returns null if the node lacks the block. */
  operations(block: HeaderId): Promise<readonly BlockOperation[] | null>;
  /** Returns null if the node lacks the block. */
  events(block: HeaderId): Promise<readonly LedgerEvent[] | null>;
  /** Returns the notes that the transfers of a block's transaction make. */
  outputs(block: HeaderId, tx: TxHash): Promise<readonly Output[]>;
  /** The route that streams all accepted blocks, and the reader of its lines. */
  readonly blockStream: { readonly path: string; readonly read: (line: unknown) => AcceptedBlock };
  switchMining(to: "start" | "stop"): Promise<Reply<null>>;
  mining(): Promise<MiningState>;
  claimMined(to: NotePublicKey): Promise<Reply<TxHash>>;
}
