/**
 * The types with which a node kind describes its chain to the ledger model. A kind only decodes: it reports what a
 * block does and what a node claims. The model decides whether they are correct.
 */

import type { RunningNode } from "../backend/cluster.ts";
import type { ChannelId, HeaderId, MessageId, NoteId, NotePublicKey, TxHash, TxStatus } from "../chain/types.ts";
import type { CallOptions } from "./node-client.ts";

export interface NewNote {
  readonly id: NoteId;
  readonly owner: NotePublicKey;
  readonly value: bigint;
}

/** The parts of a ledger that an operation can change. */
export const LEDGER_PARTS = ["notes", "channels", "declarations"] as const;
export type LedgerPart = (typeof LEDGER_PARTS)[number];

/** The root of commitments that a transfer of private notes spends from. */
export interface SpentRoot {
  /** The height of the last block of the chain that has this root; null if none has it. */
  readonly height: number | null;
  /** The number of blocks for which a root stays valid after a block has replaced it. */
  readonly window: number;
}

export type Operation =
  /** Spends and creates notes. `signer` is set if the proof shows whose notes they must be. */
  | {
      readonly type: "transfer";
      readonly inputs: readonly NoteId[];
      readonly outputs: readonly NewNote[];
      readonly signer?: NotePublicKey;
      readonly root?: SpentRoot;
    }
  /** Moves notes from their wallet into a channel. */
  | {
      readonly type: "deposit";
      readonly inputs: readonly NoteId[];
      /** Returns the new id that a deposited note gets inside the channel. */
      readonly heldAs?: (index: number, note: NewNote) => NoteId;
    }
  /** Replaces notes inside a channel. */
  | { readonly type: "move"; readonly inputs: readonly NoteId[]; readonly outputs: readonly NewNote[] }
  /** Gives notes of a channel back to their owners. They keep their ids. */
  | { readonly type: "release"; readonly inputs: readonly NoteId[] }
  /** Creates new notes from the balance of a channel that holds no notes. */
  | { readonly type: "pay-out"; readonly outputs: readonly NewNote[] }
  /** Creates value, as the genesis and rewards do. */
  | { readonly type: "mint"; readonly outputs: readonly NewNote[] }
  /** Makes a note unspendable for ever. */
  | { readonly type: "lock"; readonly note: NoteId }
  | {
      readonly type: "message";
      readonly channel: ChannelId;
      readonly id: MessageId;
      readonly parent: MessageId;
      readonly signer: string;
    }
  /** Replaces a channel's keys. The node kind can't compute the channel's new tip. */
  | { readonly type: "configure"; readonly channel: ChannelId }
  /** Declares a service, and locks a note until the declaration is withdrawn. */
  | {
      readonly type: "declare";
      readonly declaration: string;
      /** Absent if the declaration spends its stake instead of locking it. */
      readonly note?: NoteId;
      /** Other ids that a build may give this declaration. */
      readonly aliases?: readonly string[];
    }
  /** The withdrawal of a provider with private notes has no nonce. */
  | { readonly type: "activity" | "withdraw"; readonly declaration: string; readonly nonce?: number | undefined }
  /** An operation that the node kind can't decode, such as `opcode 19`, and the ledger parts that it might change. */
  | { readonly type: "unknown"; readonly name: string; readonly touches: readonly LedgerPart[] };

export interface DecodedTx {
  readonly id: TxHash;
  readonly operations: readonly Operation[];
  /**
   * The amount by which the inputs of the transaction's transfers must exceed their outputs. It is a minimum, unless
   * `isExact` is set.
   */
  readonly fee: { readonly least: bigint; readonly isExact: boolean };
}

export interface DecodedBlock {
  readonly id: HeaderId;
  readonly parent: HeaderId;
  /** What the block does before its transactions, such as paying rewards. */
  readonly effects: readonly Operation[];
  readonly txs: readonly DecodedTx[];
  /** How many notes the node says that the block has spent, and which it has created. Absent if it doesn't say. */
  readonly changes?: { readonly spent: number; readonly created: readonly NoteId[] };
  /** The prices that its transactions paid. Absent if the chain has none, or if the node no longer tells them. */
  readonly prices?: { readonly execution: number; readonly storage: number };
  /** Set if the block is so close to its size or gas limits that it may have had no room for a payment. */
  readonly mayBeFull?: true;
}

/** A key that nodes can be asked about. */
export interface Account {
  readonly name: string;
  readonly key: NotePublicKey;
  /** The only node that tracks this key's notes; absent if all nodes do. */
  readonly keeper?: string;
}

/** What a node says that a key owns. */
export interface Holdings {
  /** The block that the answer is about; null if it names none. */
  readonly tip: HeaderId | null;
  readonly balance: bigint;
  /** The values of its notes, if the answer lists them. */
  readonly notes?: ReadonlyMap<NoteId, bigint>;
}

/** A node's wallet chose notes for a transaction. */
export type Funding = { readonly node: string } & (
  | { readonly type: "chosen"; readonly tip: HeaderId; readonly inputs: readonly NoteId[] }
  /** The node submitted the transaction itself, and doesn't tell which notes it took. */
  | { readonly type: "submitted"; readonly tx: TxHash; readonly payers: readonly NotePublicKey[] }
);

/**
 * Queries one node. Methods throw the same errors as the node's client. An absent method or a null result means that
 * the node can't provide the information.
 */
export interface LedgerReader {
  /**
   * Returns null if the node lacks the block.
   * @param isLive true if the node still has the ledger of the block's parent
   */
  block(id: HeaderId, isLive: boolean, options: CallOptions): Promise<DecodedBlock | null>;
  /** @param tip null for the node's own tip */
  holdings(
    key: NotePublicKey,
    tip: HeaderId | null,
    options: CallOptions,
  ): Promise<Holdings | { readonly failure: string } | null>;
  /** Lists a key's notes, if `holdings` doesn't. */
  notes?(key: NotePublicKey, tip: HeaderId, options: CallOptions): Promise<Holdings | null>;
  pending?(options: CallOptions): Promise<readonly TxHash[] | null>;
  statuses?(txs: readonly TxHash[], options: CallOptions): Promise<readonly TxStatus[]>;
  /** Returns the zero id for a channel without messages. */
  channelTip?(channel: ChannelId, options: CallOptions): Promise<MessageId | null>;
  declarations?(
    options: CallOptions,
  ): Promise<ReadonlyMap<string, { nonce: number; isWithdrawn: boolean | undefined }> | null>;
  /** Returns why the kind can't decode this node's chain; null if it can. */
  whyForeign?(options: CallOptions): Promise<string | null>;
}

/** The chain of one network. */
export interface ChainLedger {
  /** The effects of the genesis block. */
  readonly genesis: readonly Operation[];
  readonly accounts: readonly Account[];
  /**
   * True if a node's mempool knows which transactions are in the chain. It then refuses a transaction that is already
   * there, and reports that transaction's block as its status.
   */
  readonly mempoolKnowsChain: boolean;
  /** True if all routes of a node answer from one state, so that none of them can be a block behind. */
  readonly answersFromOneState?: boolean;
  /** True if a block without transactions can create notes. */
  readonly hasRewards?: boolean;
  /** True if nodes forget declarations that were never withdrawn. */
  readonly declarationsLapse?: boolean;
  /** A node's wallet reserves the notes of a payment for this many blocks. Absent if that is unknown. */
  readonly reservedBlocks?: number;
  /** Describes the queries that these nodes don't support, for the verdict. */
  readonly limits?: string;
  readerOf(node: RunningNode): LedgerReader;
  /** Calls `listener` whenever a node's wallet has funded a transaction. Absent if nodes fund none. */
  onFunded?(listener: (funding: Funding) => void): void;
}
