import { Map as ImmutableMap } from "immutable";
import type { ChannelId, HeaderId, MessageId, NoteId, NotePublicKey, TxHash } from "../../model/chain/types.ts";
import type { DecodedBlock, LedgerPart, NewNote } from "../../model/node/chain-ledger.ts";

export interface BlockPlace {
  readonly id: HeaderId;
  readonly height: number;
}

export interface ModelNote extends NewNote {
  readonly madeIn: BlockPlace;
}

export interface Inclusion {
  readonly tx: TxHash;
  readonly block: BlockPlace;
}

export interface Spending {
  readonly by: Inclusion;
  readonly madeIn: BlockPlace;
}

/** A channel's latest message and its author. They are null after an operation that only the node understands. */
export interface ModelChannel {
  readonly tip: MessageId | null;
  readonly signer: string | null;
  readonly changedIn: BlockPlace;
}

export interface ModelDeclaration {
  readonly note: NoteId | undefined;
  /** Null until an operation gives a nonce. */
  readonly nonce: number | null;
  readonly isWithdrawn: boolean;
  readonly changedIn: BlockPlace;
}

/**
 * The model remembers only the newest transactions, because a soak test has millions. It keeps between this number and
 * twice this number.
 */
const REMEMBERED = 10_000;

/** An immutable map that forgets its oldest entries. */
export class Recent<V> {
  readonly #young: ImmutableMap<string, V>;
  readonly #old: ImmutableMap<string, V>;
  readonly hasForgotten: boolean;

  constructor(young = ImmutableMap<string, V>(), old = ImmutableMap<string, V>(), hasForgotten = false) {
    this.#young = young;
    this.#old = old;
    this.hasForgotten = hasForgotten;
  }

  get(key: string): V | undefined {
    return this.#young.get(key) ?? this.#old.get(key);
  }

  with(added: ReadonlyMap<string, V>): Recent<V> {
    if (added.size === 0) return this;
    if (this.#young.size < REMEMBERED) return new Recent(this.#young.merge(added), this.#old, this.hasForgotten);
    return new Recent(ImmutableMap(added), this.#young, this.#old.size > 0);
  }
}

/** The ledger after a block, according to the model. It shares its unchanged parts with the parent block's ledger. */
export interface ModelState {
  readonly block: BlockPlace;
  /** Null for the genesis. */
  readonly parent: HeaderId | null;
  /** What this block alone did. */
  readonly last: Pick<DecodedBlock, "prices" | "mayBeFull"> & {
    readonly txs: readonly TxHash[];
    readonly owners: readonly NotePublicKey[];
  };
  readonly notes: ImmutableMap<NoteId, ModelNote>;
  /** The same notes by owner. A list is the same object for as long as it doesn't change. */
  readonly wallets: ImmutableMap<NotePublicKey, readonly ModelNote[]>;
  readonly locked: ImmutableMap<NoteId, BlockPlace>;
  /** The notes inside channels. */
  readonly held: ImmutableMap<NoteId, NewNote>;
  readonly spent: Recent<Spending>;
  readonly included: Recent<Inclusion>;
  readonly channels: ImmutableMap<ChannelId, ModelChannel>;
  readonly declarations: ImmutableMap<string, ModelDeclaration>;
  /** The sums of all fees, deposits and rewards so far. The genesis counts as minted. */
  readonly totals: { readonly fees: bigint; readonly deposited: bigint; readonly minted: bigint };
  /** The parts of the ledger that an unknown operation may have changed. The model no longer checks them. */
  readonly unknown: ReadonlySet<LedgerPart>;
}

const NO_NOTES: readonly ModelNote[] = [];

export function notesOf({ wallets }: ModelState, owner: NotePublicKey): readonly ModelNote[] {
  return wallets.get(owner, NO_NOTES);
}

export function balanceOf(state: ModelState, owner: NotePublicKey): bigint {
  return notesOf(state, owner).reduce((sum, { value }) => sum + value, 0n);
}

/** Returns the state before the genesis. */
export function emptyState(): ModelState {
  return {
    block: { id: "", height: -1 },
    parent: null,
    last: { txs: [], owners: [] },
    notes: ImmutableMap(),
    wallets: ImmutableMap(),
    locked: ImmutableMap(),
    held: ImmutableMap(),
    spent: new Recent(),
    included: new Recent(),
    channels: ImmutableMap(),
    declarations: ImmutableMap(),
    totals: { fees: 0n, deposited: 0n, minted: 0n },
    unknown: new Set(),
  };
}

export function blockText({ id, height }: BlockPlace): string {
  return height === 0 ? "the genesis" : `block ${id} at height ${height}`;
}
