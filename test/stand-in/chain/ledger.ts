import { hash, ZERO } from "../crypto/bytes.ts";
import { leastFeeOf } from "./fees.ts";
import { fork } from "./fork.ts";
import { noteIds, payloadBytes } from "./hashes.ts";
import type { Operation, Output, Transaction } from "./types.ts";

export interface Channel {
  key: string;
  /** The message that the next inscription must use as its parent. */
  message: string;
  slot: number;
  startingSlot: number;
}

const notesOf = new WeakMap<Operation, string[]>();

/** Note ids are slow to compute, so they are cached per transfer. */
function newNotes(op: Operation & { opcode: 0 }): [string, Output][] {
  let ids = notesOf.get(op);
  if (!ids) {
    ids = noteIds(op);
    notesOf.set(op, ids);
  }
  return ids.map((id, index) => [id, op.payload.outputs[index] as Output]);
}

/** The notes and channels after a block. */
export class Ledger {
  readonly notes: Map<string, Output>;
  readonly channels: Map<string, Channel>;

  constructor(notes = new Map<string, Output>(), channels = new Map<string, Channel>()) {
    this.notes = notes;
    this.channels = channels;
  }

  static genesis(transaction: Transaction): Ledger {
    const transfer = transaction.ops.find((op) => op.opcode === 0);
    return new Ledger(new Map(transfer ? newNotes(transfer) : []));
  }

  copy(): Ledger {
    return new Ledger(new Map(this.notes), new Map(this.channels));
  }

  /** Applies a transaction. If it is invalid, returns the reason and leaves the ledger unchanged. */
  apply(transaction: Transaction, slot: number, storagePrice: number): string | null {
    if ((transaction.digest ?? fork.digest) !== fork.digest) return "ForkDigestMismatch";
    const spent = new Set<string>();
    const made: [string, Output][] = [];
    const channels = new Map<string, Channel>();
    let balance = 0;
    for (const op of transaction.ops) {
      if (op.opcode === 32) return "UnsupportedOperation";
      if (op.opcode === 17) {
        const { channel_id: id, parent, signer } = op.payload;
        const channel = channels.get(id) ?? this.channels.get(id);
        if (channel && channel.key !== signer) return "UnauthorizedSigner";
        if (parent !== (channel?.message ?? ZERO)) return "InvalidParent";
        const message = hash(payloadBytes(op));
        channels.set(id, { key: signer, message, slot, startingSlot: channel?.startingSlot ?? slot });
        continue;
      }
      for (const input of op.payload.inputs) {
        const note = this.notes.get(input);
        if (!note || spent.has(input)) return "InvalidNote";
        spent.add(input);
        if (op.opcode === 0) balance += note.value;
      }
      if (op.opcode === 18) {
        if (!channels.has(op.payload.channel_id) && !this.channels.has(op.payload.channel_id)) return "ChannelNotFound";
        continue;
      }
      for (const output of op.payload.outputs) balance -= output.value;
      made.push(...newNotes(op));
    }
    if (balance < leastFeeOf(transaction, storagePrice)) return "InsufficientBalance";
    for (const id of spent) this.notes.delete(id);
    for (const [id, note] of made) this.notes.set(id, note);
    for (const [id, channel] of channels) this.channels.set(id, channel);
    return null;
  }
}
