import { isChanged } from "../command/formats.ts";
import { hash } from "../crypto/bytes.ts";
import { type Channel, newChannel } from "./channel.ts";
import { Draft, Invalid } from "./draft.ts";
import { chargesFees, leastFeeOf } from "./fees.ts";
import { fork } from "./fork.ts";
import { declarationId, noteIds, payloadBytes } from "./hashes.ts";
import { newProvider, type Provider } from "./provider.ts";
import type { Note, Transaction } from "./types.ts";

/** The notes and channels after a block. */
export class Ledger {
  readonly notes: Map<string, Note>;
  readonly channels: Map<string, Channel>;
  readonly providers: Map<string, Provider>;

  constructor(notes: Map<string, Note>, channels: Map<string, Channel>, providers: Map<string, Provider>) {
    this.providers = providers;
    this.notes = notes;
    this.channels = channels;
  }

  static genesis(transaction: Transaction): Ledger {
    const transfer = transaction.ops.find((op) => op.opcode === 0);
    const declared = isChanged("no-genesis-providers") ? [] : transaction.ops.filter((op) => op.opcode === 32);
    const providers = new Map(declared.map((op) => [declarationId(op), newProvider(op, 0)]));
    const channels = new Map<string, Channel>();
    for (const op of transaction.ops.filter((one) => one.opcode === 17)) {
      const { channel_id, signer } = op.payload;
      channels.set(channel_id, { ...newChannel([signer], 0), message: hash(payloadBytes(op)) });
    }
    const notes = transfer && noteIds(transfer).map((id, at) => [id, transfer.payload.outputs[at] as Note] as const);
    return new Ledger(new Map(notes), channels, providers);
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
    const draft = new Draft(this, transaction.hash, slot, epoch);
    try {
      for (const [index, op] of transaction.ops.entries()) draft.add(op, transaction.proofs[index]);
    } catch (error) {
      if (error instanceof Invalid) return error.message;
      throw error;
    }
    if (draft.paid < (chargesFees() ? leastFeeOf(transaction, storagePrice) : 0)) return "InsufficientBalance";
    draft.commit();
    return null;
  }
}
