/** A node's wallet must reserve a payment's notes. Otherwise two payments share a note, and one of them is lost. */

import { BoundedMap } from "../../core/bounded-map.ts";
import type { NoteId, TxHash } from "../../model/chain/types.ts";
import { atTime } from "../../model/evidence/text.ts";
import type { DecodedBlock, Funding } from "../../model/node/chain-ledger.ts";
import type { Violation } from "../../model/verdict.ts";

const REMEMBERED = 5_000;
/** The run's view of a node can be this many blocks old. */
const STALE_BLOCKS = 2;

/** A payment that a node's wallet funded, and the node's state at that time. */
export type Reservation = Funding & {
  readonly start: number;
  readonly t: number;
  /** The heights of the node's tip, of its last final block, and of the canonical tip. */
  readonly height: number;
  readonly finalHeight: number;
  readonly headHeight: number;
};

/** Finds the notes that a node has given to two payments without restarting in between. */
export class Reservations {
  readonly #reservedBlocks: number;
  readonly #report: (finding: Violation) => void;
  /** The payments whose notes are unknown until a block contains them. */
  readonly #unread = new BoundedMap<TxHash, Reservation>(REMEMBERED);
  /** The reservations by node, start and note. */
  readonly #known = new BoundedMap<string, Reservation>(REMEMBERED);

  /** @param reservedBlocks the number of blocks after which a reservation may end */
  constructor(reservedBlocks: number, report: (finding: Violation) => void) {
    this.#reservedBlocks = reservedBlocks;
    this.#report = report;
  }

  add(funding: Reservation): void {
    if (funding.type === "chosen") this.#reserve(funding, funding.inputs);
    else this.#unread.set(funding.tx, funding);
  }

  /** Returns true if a node has funded this transaction, and its notes are still unknown. */
  isUnread(tx: TxHash): boolean {
    return this.#unread.has(tx);
  }

  /** Learns the notes of the payments in a block of any branch. */
  read({ txs }: Pick<DecodedBlock, "txs">): void {
    for (const { id, operations } of txs) {
      const funding = this.#unread.get(id);
      if (!funding) continue;
      this.#unread.delete(id);
      this.#reserve(
        funding,
        operations.flatMap((one) => (one.type === "transfer" ? one.inputs : [])),
      );
    }
  }

  #reserve(funding: Reservation, notes: readonly NoteId[]): void {
    const { node, start } = funding;
    for (const note of new Set(notes)) {
      const key = `${node} ${start} ${note}`;
      const other = this.#known.get(key);
      this.#known.set(key, funding);
      if (!other) continue;
      const [first, second] = other.t <= funding.t ? [other, funding] : [funding, other];
      const blocks = Math.max(second.headHeight - first.height, second.finalHeight - first.finalHeight);
      if (blocks + STALE_BLOCKS >= this.#reservedBlocks) continue;
      const text = `${node} funded two payments with the same note ${note}, ${atTime(first.t)} and ${atTime(second.t)}, so only one of them can get in`;
      this.#report({ kind: "funded-twice", text, node, fields: { note } });
    }
  }
}
