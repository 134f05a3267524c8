import type { NoteId } from "../../../model/chain/types.ts";
import type { Wallet } from "../../../model/chain/wallet.ts";

/** A note and its owner. */
export interface OwnedNote {
  readonly note: NoteId;
  readonly owner: Wallet;
}

/** The notes of one wallet's chain of transfers, from which invalid transactions are made. */
export interface Material extends OwnedNote {
  readonly value: bigint;
  /** A note spent in a final block, with that block's height; null if there is none yet. */
  readonly spent: (OwnedNote & { readonly height: number }) | null;
}
