import { ZERO } from "../crypto/bytes.ts";
import { isProven, messageId, type Note, notesOf, type Transaction } from "./transaction.ts";

const sum = (notes: Iterable<Note>): number => [...notes].reduce((total, { value }) => total + value, 0);

/** The unspent notes, and the latest message of each channel. */
export class Ledger {
  readonly #notes: Map<string, Note>;
  readonly #last = new Map<string, string>();

  constructor(genesis: Transaction) {
    this.#notes = notesOf(genesis.mantle_tx);
  }

  /** Applies a transaction. @returns false if a node would drop it */
  apply(tx: Transaction): boolean {
    const { ops, ledger_tx } = tx.mantle_tx;
    const spent = ledger_tx.inputs.flatMap((id) => this.#notes.get(id) ?? []);
    if (spent.length < ledger_tx.inputs.length || sum(spent) !== sum(ledger_tx.outputs)) return false;
    if (!isProven(tx, spent)) return false;
    for (const op of ops) {
      if (op.opcode === 32) return false;
      const channel = op.opcode === 0 ? op.payload.channel_id : op.payload.channel;
      if (op.payload.parent !== (this.#last.get(channel) ?? ZERO)) return false;
      this.#last.set(channel, messageId(op));
    }
    for (const id of ledger_tx.inputs) this.#notes.delete(id);
    for (const [id, note] of notesOf(tx.mantle_tx)) this.#notes.set(id, note);
    return true;
  }
}
