import { constants, setPriority } from "node:os";
import { type MessagePort, parentPort, workerData } from "node:worker_threads";
import { concatBytes } from "../../core/bytes.ts";
import { must } from "../../core/errors.ts";
import { fastBlake2b } from "../../model/chain/blake2b.ts";
import { encodeTx } from "../../model/chain/encoded-tx.ts";
import { outputNotes } from "../../model/chain/ledger.ts";
import type { Note, NoteId } from "../../model/chain/types.ts";
import { signRowTransfer, type Wallet, walletWithKeys } from "../../model/chain/wallet.ts";
import type { SigningRow } from "../../model/sign-ahead.ts";
import type { SigningBatch, SigningJob } from "./sign-ahead.ts";

/** Maximum number of transfers in one message. Larger messages would keep the receiver busy for longer. */
const BATCH = 16;

/** Tracks how far one wallet's chain of transfers has been signed. */
class Row {
  readonly #owner: Wallet;
  readonly #output: Note;
  #note: NoteId;
  /** Index of the next transfer. */
  index = 0;

  constructor(row: SigningRow) {
    this.#owner = walletWithKeys(row);
    this.#output = { value: row.value, pk: this.#owner.pk };
    this.#note = row.note;
  }

  skip(): void {
    const [made] = outputNotes({ inputs: [this.#note], outputs: [this.#output] });
    this.#note = must(made, "the note of a self transfer").id;
    this.index++;
  }

  sign() {
    const { signed, tx, note } = signRowTransfer(this.#owner, this.#note, this.#output);
    this.#note = note;
    return { index: this.index++, tx, note, bytes: encodeTx(signed) };
  }
}

/**
 * Signs transfers in advance for each wallet in turn, and sleeps while all have enough. Runs until the thread exits.
 */
function signAhead(port: MessagePort, { rows, ahead, wanted }: SigningJob): never {
  const states = rows.map((row) => new Row(row));
  const wakes = wanted.length - 1;
  let made: SignedTransfer[] = [];
  const send = () => {
    if (made.length === 0) return;
    const batch = batchOf(made);
    port.postMessage(batch, [batch.bytes.buffer as ArrayBuffer]);
    made = [];
  };
  for (;;) {
    const seen = Atomics.load(wanted, wakes);
    let signed = 0;
    for (const [number, row] of states.entries()) {
      const next = Atomics.load(wanted, number);
      while (row.index < next) row.skip();
      if (row.index >= next + ahead) continue;
      made.push({ row: number, ...row.sign() });
      if (++signed % BATCH === 0) send();
    }
    send();
    if (signed === 0) Atomics.wait(wanted, wakes, seen);
  }
}

type SignedTransfer = { readonly row: number } & ReturnType<Row["sign"]>;

function batchOf(made: readonly SignedTransfer[]): SigningBatch {
  let length = 0;
  return {
    rows: Int32Array.from(made, ({ row }) => row),
    indexes: Int32Array.from(made, ({ index }) => index),
    ids: made.map(({ tx, note }) => tx + note).join(""),
    bytes: concatBytes(...made.map(({ bytes }) => bytes)),
    ends: Int32Array.from(made, ({ bytes }) => (length += bytes.length)),
  };
}

// The build loads this module once on the main thread, where there is no parent port.
if (parentPort) {
  const port = parentPort;
  // Lower this thread's priority, because sending transfers matters more than signing ahead. Only Linux supports that.
  if (process.platform === "linux") setPriority(constants.priority.PRIORITY_BELOW_NORMAL);
  void fastBlake2b.then(() => signAhead(port, workerData as SigningJob));
}
