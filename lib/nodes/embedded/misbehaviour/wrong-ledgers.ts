import { applyTx, outputNotes } from "../../../model/chain/ledger.ts";
import { txHash } from "../../../model/chain/suite.ts";
import type {
  Block,
  ChannelId,
  HeaderId,
  MessageId,
  NoteId,
  NotePublicKey,
  TxHash,
  TxStatus,
} from "../../../model/chain/types.ts";
import type { Step } from "../machine/types.ts";
import { LEDGER_RULES, type LedgerRules } from "../machine/verifier.ts";
import { Disguise } from "./disguise.ts";
import type { Misbehaviour, MisbehaviourOf } from "./misbehaviour.ts";

/**
 * Misbehaving nodes that build a valid chain and keep up with it, but whose ledgers are wrong. Only a comparison with
 * an independent model of the ledger detects them.
 */

/** A node whose answers depend on the blocks since its first misbehaving slot. */
abstract class ReadsItsChain<M extends Misbehaviour & { readonly fromSlot: number }> extends Disguise<M> {
  /** Yields the blocks from `tip` back to the first misbehaving slot, newest first. */
  protected *blocks(tip: HeaderId = super.info().tip): Iterable<Block> {
    for (let block = super.block(tip); block && block.header.slot >= this.settings.fromSlot; ) {
      yield block;
      block = super.block(block.header.parent);
    }
  }
}

/** A node that adds 1 to the balance of every key that has received a note. */
export class MiscountsBalances extends ReadsItsChain<MisbehaviourOf<"miscount-balances">> {
  override balance(pk: NotePublicKey, tip?: HeaderId): bigint | null {
    const balance = super.balance(pk, tip);
    const pays = ({ txs }: Block) => txs.some(({ tx }) => tx.ledger.outputs.some((note) => note.pk === pk));
    return balance !== null && [...this.blocks(tip)].some(pays) ? balance + 1n : balance;
  }
}

/** A node whose wallet adds the notes that blocks create, and never removes them. */
export class KeepsSpentNotes extends ReadsItsChain<MisbehaviourOf<"keep-spent-notes">> {
  override notes(pk: NotePublicKey, tip?: HeaderId): ReadonlyMap<NoteId, bigint> | null {
    const unspent = super.notes(pk, tip);
    const ledgers = [...this.blocks(tip)].flatMap(({ txs }) => txs.map(({ tx }) => tx.ledger));
    const made = ledgers.filter(({ outputs }) => outputs.some((note) => note.pk === pk)).flatMap(outputNotes);
    const kept = made.filter(({ note }) => note.pk === pk).map(({ id, note }) => [id, note.value] as const);
    return unspent && new Map([...unspent, ...kept]);
  }

  override balance(pk: NotePublicKey, tip?: HeaderId): bigint | null {
    const notes = this.notes(pk, tip);
    return notes && [...notes.values()].reduce((sum, value) => sum + value, 0n);
  }
}

/** A node whose mempool keeps the transactions of a block until that block is final. */
export class KeepsIncluded extends ReadsItsChain<MisbehaviourOf<"keep-included">> {
  override pending(): readonly TxHash[] {
    const { lib } = super.info();
    const kept = [...super.pending()];
    for (const { id, txs } of this.blocks()) {
      if (id === lib) break;
      kept.push(...txs.map(({ tx }) => txHash(tx)));
    }
    return kept;
  }
}

/** A node that doesn't rebuild its index of transactions when it starts from its disk. */
export class ForgetsStatuses extends Disguise<MisbehaviourOf<"forget-statuses">> {
  #lastStoredSlot = -1;

  override start(now: number): Step {
    const { height, slot } = super.info();
    if (height > 0) this.#lastStoredSlot = slot;
    return super.start(now);
  }

  override txStatus(hashes: readonly TxHash[]): readonly TxStatus[] {
    return super.txStatus(hashes).map((status) => {
      const block = status.type === "in-block" ? super.block(status.block) : null;
      return block && block.header.slot <= this.#lastStoredSlot ? { type: "unknown" } : status;
    });
  }
}

/** A node that gives the parent of a channel's last message as its tip. */
export class LagsChannelTips extends ReadsItsChain<MisbehaviourOf<"lag-channel-tips">> {
  override channelTip(channel: ChannelId): MessageId {
    for (const { txs } of this.blocks()) {
      const last = txs.flatMap(({ tx }) => tx.ops).findLast((op) => op.channel === channel);
      if (last) return last.parent;
    }
    return super.channelTip(channel);
  }
}

/** A node that gives the status `unknown` for the transactions in its mempool. */
export class HidesPending extends Disguise<MisbehaviourOf<"hide-pending">> {
  override txStatus(hashes: readonly TxHash[]): readonly TxStatus[] {
    const statuses = super.txStatus(hashes);
    return statuses.map((status) => (this.active && status.type === "pending" ? { type: "unknown" } : status));
  }
}

/** A node whose handler for the status of transactions throws. */
export class FailsStatuses extends Disguise<MisbehaviourOf<"fail-statuses">> {
  override txStatus(hashes: readonly TxHash[]): readonly TxStatus[] {
    if (this.active) throw new Error("the index of transactions is closed");
    return super.txStatus(hashes);
  }
}

/** A node that answers each request for a balance with an error, as if its wallet couldn't find the ledger. */
export class FailsBalances extends Disguise<MisbehaviourOf<"fail-balances">> {
  override balance(pk: NotePublicKey, tip?: HeaderId): bigint | null {
    return this.active ? null : super.balance(pk, tip);
  }
}

/** A node that counts one more transaction than its mempool has. */
export class MiscountsPending extends Disguise<MisbehaviourOf<"miscount-pending">> {
  override mempoolMetrics() {
    const metrics = super.mempoolMetrics();
    return this.active ? { ...metrics, pendingItems: metrics.pendingItems + 1 } : metrics;
  }
}

/** A node that answers from the ledger of its tip, whichever block is asked for. */
export class IgnoresNamedBlock extends Disguise<MisbehaviourOf<"ignore-named-block">> {
  override notes(pk: NotePublicKey, tip?: HeaderId): ReadonlyMap<NoteId, bigint> | null {
    return super.notes(pk, this.#heeded(tip));
  }

  override balance(pk: NotePublicKey, tip?: HeaderId): bigint | null {
    return super.balance(pk, this.#heeded(tip));
  }

  #heeded(tip: HeaderId | undefined): HeaderId | undefined {
    const { slots } = this.settings;
    const age = super.info().slot - ((tip && super.block(tip)?.header.slot) || 0);
    return this.active && (slots === undefined || age >= slots) ? undefined : tip;
  }
}

/** Ledger rules under which each payment also raises the first leader note by 1. */
export const MINTING: LedgerRules = {
  ...LEDGER_RULES,
  apply(state, _taken, signed) {
    const applied = applyTx(state, signed);
    const stake = state.leaderNotes.min();
    if (!applied.ok || stake === undefined || signed.tx.ledger.inputs.length === 0) return applied;
    const after = applied.state;
    const notes = after.notes.update(stake, (note) => note && { ...note, value: note.value + 1n });
    return { ok: true, state: { ...after, notes } };
  },
};

/** Ledger rules under which a leader puts each payment into its block twice, and the second one changes nothing. */
export const REPEATING: LedgerRules = {
  ...LEDGER_RULES,
  apply(state, _taken, signed) {
    const [made] = outputNotes(signed.tx.ledger);
    const isRepeat = made !== undefined && state.notes.has(made.id) && signed.tx.ops.length === 0;
    return isRepeat ? { ok: true, state } : applyTx(state, signed);
  },
  arrange: (txs) => txs.flatMap((signed) => (signed.tx.ops.length === 0 ? [signed, signed] : [signed])),
};
