import { Map as ImmutableMap, Set as ImmutableSet } from "immutable";
import { BoundedMap } from "../../core/bounded-map.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { sumBy } from "../../core/statistics/sum.ts";
import { MAX_BLOCK_TXS, signedTxBytes } from "./encoding.ts";
import { gasCost } from "./gas.ts";
import { ledgerHash, messageId, noteId, notePk } from "./suite.ts";
import {
  type ChannelId,
  type Hex32,
  type LedgerTx,
  type MessageId,
  type Note,
  type NoteId,
  type Op,
  type SignedTx,
  ZERO_ID,
} from "./types.ts";
import { ledgerKey } from "./verify-tx.ts";

/** A channel's latest message and the only key that may write to it. */
export interface Channel {
  readonly tip: MessageId;
  readonly signer: Hex32;
}

/** The state that transactions change. Immutable: a new state shares all unchanged parts with the previous one. */
export interface LedgerState {
  readonly notes: ImmutableMap<NoteId, Note>;
  readonly channels: ImmutableMap<ChannelId, Channel>;
  /** Notes that take part in the lottery and can't be spent. */
  readonly leaderNotes: ImmutableSet<NoteId>;
}

/**
 * The maximum size of a block's transactions, including proofs. It is large enough for any transaction that HTTP
 * accepts (10 MiB of JSON hold 2.9 MB), and small enough for any block to fit into one frame between peers.
 */
export const MAX_BLOCK_BYTES = 4 * 2 ** 20;

export type Applied =
  | { readonly ok: true; readonly state: LedgerState }
  | {
      readonly ok: false;
      readonly reason: string;
      /**
       * True if the transaction can't become valid in any later state. A missing input or another channel tip doesn't
       * count: the state has no history, so it can't distinguish "not yet" from "no longer".
       */
      readonly permanent: boolean;
      /** True if the same transaction could be valid with different proofs, which aren't part of its id. */
      readonly byProofs: boolean;
    };

/** Caches `notePk`, because a few wallets send many transactions. */
const owners = new BoundedMap<Hex32, Hex32>(1_024);

function refuse(reason: string, permanent: boolean, byProofs = false): Applied {
  return { ok: false, reason, permanent, byProofs };
}

/**
 * Applies a transaction to the state. `verifyTx` must have checked its form and signatures before. This function only
 * checks the rules that need the state: inputs exist, belong to the proof's key and are not leader notes; inputs minus
 * outputs are exactly the gas cost; and channel messages follow their channel's tip.
 */
export function applyTx(state: LedgerState, signed: SignedTx): Applied {
  const { ledger } = signed.tx;
  const owner = ledger.inputs.length > 0 ? getOrMake(owners, ledgerKey(signed), notePk) : undefined;
  let incoming = 0n;
  for (const input of ledger.inputs) {
    const note = state.notes.get(input);
    if (!note) return refuse(`input ${input} does not exist or is spent`, false);
    if (state.leaderNotes.has(input)) return refuse(`input ${input} is a leader note`, true);
    if (note.pk !== owner) return refuse(`input ${input} belongs to another key`, true, true);
    incoming += note.value;
  }
  const outgoing = ledger.outputs.reduce((sum, note) => sum + note.value, 0n);
  const cost = gasCost(signed.tx);
  if (incoming - outgoing !== cost) {
    return refuse(`inputs ${incoming} minus outputs ${outgoing} is not the gas cost ${cost}`, true);
  }
  let { channels } = state;
  for (const op of signed.tx.ops) {
    const channel = channels.get(op.channel) ?? { tip: ZERO_ID, signer: op.signer };
    if (channel.signer !== op.signer) return refuse(`channel ${op.channel} does not belong to ${op.signer}`, true);
    if (channel.tip !== op.parent) {
      return refuse(`parent ${op.parent} is not the tip ${channel.tip} of channel ${op.channel}`, false);
    }
    channels = channels.set(op.channel, channelAfter(op));
  }
  return new AppliedTx({ ...state, channels }, ledger);
}

/**
 * The result of a valid transaction. It computes the new set of notes only on demand, because a mempool only needs to
 * know whether the transaction is valid.
 */
class AppliedTx {
  readonly ok = true;
  readonly #before: LedgerState;
  readonly #ledger: LedgerTx;

  constructor(before: LedgerState, ledger: LedgerTx) {
    this.#before = before;
    this.#ledger = ledger;
  }

  get state(): LedgerState {
    return { ...this.#before, notes: moveNotes(this.#before.notes, this.#ledger) };
  }
}

/** Removes the notes that a transaction spends, and adds those that it creates. */
export function moveNotes(notes: LedgerState["notes"], ledger: LedgerTx): LedgerState["notes"] {
  if (ledger.inputs.length === 0 && ledger.outputs.length === 0) return notes;
  return notes.withMutations((draft) => {
    for (const input of ledger.inputs) draft.delete(input);
    for (const { id, note } of outputNotes(ledger)) draft.set(id, note);
  });
}

/** Returns the notes that a ledger transaction creates, with their ids. */
export function outputNotes(ledger: LedgerTx): { readonly id: NoteId; readonly note: Note }[] {
  const hash = ledgerHash(ledger);
  return ledger.outputs.map((note, index) => ({ id: noteId(hash, index, note.value, note.pk), note }));
}

/**
 * Applies a block's transactions in order. Refuses the block at the first one that doesn't apply.
 * @param apply applies one transaction; defaults to the chain's rules
 */
export function applyBlock(
  state: LedgerState,
  txs: readonly SignedTx[],
  apply: (state: LedgerState, signed: SignedTx) => Applied = applyTx,
): Applied {
  if (txs.length > MAX_BLOCK_TXS)
    return refuse(`${txs.length} transactions, at most ${MAX_BLOCK_TXS} are allowed`, true);
  const bytes = sumBy(txs, (signed) => signedTxBytes(signed));
  if (bytes > MAX_BLOCK_BYTES) {
    return refuse(`${bytes} bytes of transactions, at most ${MAX_BLOCK_BYTES} are allowed`, true, true);
  }
  let current = state;
  for (const [index, signed] of txs.entries()) {
    const applied = apply(current, signed);
    if (!applied.ok) return { ...applied, reason: `transaction ${index}: ${applied.reason}` };
    current = applied.state;
  }
  return { ok: true, state: current };
}

/** Returns the sum of all notes' values. No block may change it while gas is free. */
export function totalValue(state: LedgerState): bigint {
  return state.notes.reduce((sum, note) => sum + note.value, 0n);
}

/** Returns the sum of an owner's notes, including leader notes. Reads every note. */
export function balanceOf(state: LedgerState, pk: Hex32): bigint {
  return state.notes.reduce((sum, note) => (note.pk === pk ? sum + note.value : sum), 0n);
}

export function channelAfter(op: Op): Channel {
  return { tip: messageId(op), signer: op.signer };
}
