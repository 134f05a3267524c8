import { isSince, noteField } from "../command/version.ts";
import { hash, ZERO } from "../crypto/bytes.ts";
import { leastFeeOf } from "./fees.ts";
import { fork } from "./fork.ts";
import { declarationId, noteIds, payloadBytes } from "./hashes.ts";
import type { Declaration, Operation, Output, Transaction } from "./types.ts";

export interface Channel {
  key: string;
  /** The message that the next inscription must use as its parent. */
  message: string;
  slot: number;
  startingSlot: number;
}

export interface Provider {
  declared: Declaration["payload"];
  created: number;
  nonce: number;
  withdraw_at: number | null;
}

/** A declaration, and its withdrawal, take effect after this many epochs. */
export const DELAY_EPOCHS = 2;

function provider({ payload }: Declaration, epoch: number): Provider {
  return { declared: payload, created: epoch, nonce: isSince("0.4.0") ? epoch * 2 ** 32 : 0, withdraw_at: null };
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
  readonly providers: Map<string, Provider>;

  constructor(notes: Map<string, Output>, channels: Map<string, Channel>, providers: Map<string, Provider>) {
    this.providers = providers;
    this.notes = notes;
    this.channels = channels;
  }

  static genesis(transaction: Transaction): Ledger {
    const transfer = transaction.ops.find((op) => op.opcode === 0);
    const declared = transaction.ops.filter((op) => op.opcode === 32);
    const providers = new Map(declared.map((op) => [declarationId(op), provider(op, 0)]));
    const channels = new Map<string, Channel>();
    for (const op of transaction.ops.filter((one) => one.opcode === 17)) {
      const { channel_id, signer } = op.payload;
      channels.set(channel_id, { key: signer, message: hash(payloadBytes(op)), slot: 0, startingSlot: 0 });
    }
    return new Ledger(new Map(transfer ? newNotes(transfer) : []), channels, providers);
  }

  copy(): Ledger {
    return new Ledger(new Map(this.notes), new Map(this.channels), new Map(this.providers));
  }

  /** Applies a transaction. If it is invalid, returns the reason and leaves the ledger unchanged. */
  apply(
    transaction: Transaction,
    slot: number,
    { storagePrice, epoch }: { storagePrice: number; epoch: number },
  ): string | null {
    if ((transaction.digest ?? fork.digest) !== fork.digest) return "ForkDigestMismatch";
    const spent = new Set<string>();
    const made: [string, Output][] = [];
    const channels = new Map<string, Channel>();
    const providers = new Map<string, Provider>();
    let balance = 0;
    for (const op of transaction.ops) {
      if (op.opcode === 32) {
        if (this.providers.has(declarationId(op))) return "DuplicateDeclaration";
        if (!this.notes.has(op.payload[noteField()] ?? "")) return "InvalidNote";
        providers.set(declarationId(op), provider(op, epoch));
        continue;
      }
      if (op.opcode === 33) {
        const { declaration_id: id, nonce } = op.payload;
        const before = this.providers.get(id);
        if (before?.withdraw_at !== null || nonce <= before.nonce) return "InvalidWithdrawal";
        providers.set(id, { ...before, nonce, withdraw_at: epoch + DELAY_EPOCHS });
        continue;
      }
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
    for (const [id, one] of providers) this.providers.set(id, one);
    return null;
  }
}
