import { BoundedMap } from "../../core/bounded-map.ts";
import { must } from "../../core/errors.ts";
import type { HeaderId, NoteId } from "../../model/chain/types.ts";
import { ChainWalk } from "../../model/node/chain-walk.ts";
import type { JsonLedgerTx, JsonNote } from "../real/transaction.ts";
import { noteIds } from "./transaction.ts";

/** The parts of a block that create or spend notes. */
export interface Movements {
  readonly parent: HeaderId;
  readonly ledgers: readonly JsonLedgerTx[];
}

type Notes = ReadonlyMap<NoteId, JsonNote>;

/** The number of blocks whose notes are cached. Forks are rarely longer than this. */
const CACHED_BLOCKS = 50;

/** Tracks the unspent notes after each block. All clients of a network share it, so each block is fetched only once. */
export class UnspentNotes {
  readonly #first: HeaderId;
  /** The notes of the genesis. */
  readonly created: Notes;
  readonly #after = new BoundedMap<HeaderId, Notes>(CACHED_BLOCKS);

  /** Takes the id of the genesis block, and the transfer that creates its notes. */
  constructor(first: HeaderId, ledger: JsonLedgerTx) {
    this.#first = first;
    this.created = moved(new Map(), [ledger]);
  }

  /** Returns the unspent notes after a block. Calls `read` for each block that isn't cached. */
  async at(tip: HeaderId, read: (id: HeaderId) => Promise<Movements>): Promise<Notes> {
    const unread: [HeaderId, Movements][] = [];
    let id = tip;
    let notes = this.#known(id);
    const walk = new ChainWalk();
    while (!notes) {
      walk.visit(id);
      const block = await read(id);
      unread.push([id, block]);
      id = block.parent;
      notes = this.#known(id);
    }
    for (const [block, { ledgers }] of unread.reverse()) {
      notes = moved(notes, ledgers);
      this.#after.set(block, notes);
    }
    return notes;
  }

  #known(block: HeaderId): Notes | undefined {
    return block === this.#first ? this.created : this.#after.get(block);
  }
}

function moved(notes: Notes, ledgers: readonly JsonLedgerTx[]): Notes {
  // Avoid copying the notes for an empty block, which most blocks are.
  if (ledgers.length === 0) return notes;
  const left = new Map(notes);
  for (const ledger of ledgers) {
    for (const input of ledger.inputs) left.delete(input);
    const ids = noteIds(ledger);
    for (const [index, note] of ledger.outputs.entries()) left.set(must(ids[index], `note ${index}`), note);
  }
  return left;
}
