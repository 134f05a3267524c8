import type { ChannelId, HeaderId, MessageId, NoteId, NotePublicKey, TxHash } from "../chain/types.ts";

/** A note to create. Values are in the chain's smallest units. */
export interface Output {
  readonly value: number;
  readonly pk: NotePublicKey;
}

/** A note that exists. */
export interface OwnedNote extends Output {
  readonly id: NoteId;
}

/** An unsigned transaction. Whatever its inputs hold beyond its outputs is the fee. */
export interface TxDraft {
  readonly inputs: readonly OwnedNote[];
  readonly outputs: readonly Output[];
  readonly message?: { readonly channel: ChannelId; readonly parent: MessageId; readonly inscription: Uint8Array };
  /** Moves a whole note into a channel. That note is not among the inputs. */
  readonly deposit?: { readonly channel: ChannelId; readonly note: OwnedNote };
}

/** A transaction's fees. */
export interface Fees {
  /** The least fee at the present prices. */
  readonly least: number;
  /** The least fee after the next epoch has raised the prices. */
  readonly safe: number;
  /** The fees at the lowest prices that the chain can have. Absent if its prices can't fall. */
  readonly lowest?: Fees;
}

/** A signed transaction. */
export interface SealedTx {
  readonly id: TxHash;
  /** The id of the transaction's message. The channel's next message must name it as its parent. */
  readonly message?: MessageId;
  /** The transaction in the form of its node kind. */
  readonly body: unknown;
  /**
   * Returns the id of the transaction's last output, which another transaction can spend at once. Absent if a node
   * built the transaction.
   */
  lastOutputId?(): NoteId;
}

/** The content of a channel's message. */
export interface Inscribed {
  readonly channel: ChannelId;
  readonly tx: TxHash;
  readonly bytes: Uint8Array;
}

/** The ledger as one node shows it. Its methods throw the same errors as the node's client. */
export interface LedgerClient {
  /** Returns the notes of a key at the node's tip. */
  notes(owner: NotePublicKey, signal: AbortSignal): Promise<readonly OwnedNote[]>;
  /** Returns the inscriptions of a block in order; null if the node lacks the block. */
  inscriptions(block: HeaderId, signal: AbortSignal): Promise<readonly Inscribed[] | null>;
  /** Returns a function that prices transactions as the node's tip does. */
  prices(signal: AbortSignal): Promise<(draft: TxDraft) => Fees>;
  /** Signs a draft. @param author the key that signs if the draft has no inputs */
  sign(draft: TxDraft, author: NotePublicKey, signal: AbortSignal): Promise<SealedTx>;
  /** Returns the node's reason if it refuses the transaction, and null if it accepts it. */
  submit(tx: SealedTx, signal: AbortSignal): Promise<string | null>;
}
