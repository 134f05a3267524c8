/** Decodes the transactions of private notes into the operations that the model of the ledger knows. */
import * as v from "valibot";
import { hexToBytes } from "../../../../core/bytes.ts";
import { hex32Schema, u64Schema } from "../../../../model/chain/json.ts";
import { type Hex32, ZERO_ID } from "../../../../model/chain/types.ts";
import { LEDGER_PARTS, type NewNote, type Operation, type SpentRoot } from "../../../../model/node/chain-ledger.ts";
import type { LedgerEvent } from "../../../../model/node/node-services.ts";
import { providerSchema } from "../../api/decode.ts";
import { idOfDeclaration, knownIdsOf } from "../../declarations.ts";
import { inscribeSchema, type RawOp } from "../../transactions/operations.ts";
import { CONFIGURE, costOf, encodeMessage, messageId } from "./encoding.ts";
import type { Miner, Notebook } from "./notebook.ts";

const ids = v.array(hex32Schema);

export const messageSchema = v.pipe(
  v.object({ ...inscribeSchema.entries, mini_blocks: v.strictTuple([]) }),
  v.transform(({ channel_id: channel, inscription, parent, signer }) => ({
    channel,
    inscription: hexToBytes(inscription),
    parent,
    signer,
  })),
);
export const transferSchema = v.object({
  inputs: ids,
  outputs: ids,
  commitment_merkle_root: hex32Schema,
  excess_value: u64Schema,
});
export const openingSchema = v.object({
  value: u64Schema,
  nonce: hex32Schema,
  public_key: hex32Schema,
  stake_public_key: hex32Schema,
});
const openedSchema = v.object({ parent: v.literal(ZERO_ID), keys: v.strictTuple([hex32Schema]) });
/** This opcode meant the claim of a leader in earlier generations. */
export const MINED_CLAIM = 48;

const renewalSchema = v.object({ declaration_id: hex32Schema, nonce: v.optional(u64Schema) });
const stakeSchema = v.object({ inputs: ids, commitment_merkle_root: hex32Schema, amount: u64Schema });

export function declaredIn(payload: unknown): Operation | undefined {
  if (!v.is(providerSchema, payload)) return undefined;
  return { type: "declare", declaration: idOfDeclaration(payload), aliases: knownIdsOf(payload) };
}

const opensChannel = ({ opcode, payload }: RawOp) => opcode === CONFIGURE && v.is(openedSchema, payload);

export function messagesIn(ops: readonly RawOp[]): v.InferOutput<typeof messageSchema>[] {
  return ops.flatMap(({ opcode, payload }) => {
    const read = opcode === 17 && v.safeParse(messageSchema, payload);
    return read && read.success ? read.output : [];
  });
}

/** Returns the gas and bytes of a transaction of messages and one transfer; null for any other. */
export function costIn(ops: readonly RawOp[]): ReturnType<typeof costOf> | null {
  const messages = messagesIn(ops);
  const [transfer] = ops.flatMap(({ opcode, payload }) =>
    opcode === 0 && v.is(transferSchema, payload) ? payload : [],
  );
  if (!transfer || messages.length + 1 !== ops.filter((op) => !opensChannel(op)).length) return null;
  return costOf({ inputs: transfer.inputs.length, outputs: transfer.outputs.length, messages });
}

/** Returns the notes that the events of a transaction or a header reveal. */
export function revealedIn(events: readonly LedgerEvent[], tx: string | null, book: Notebook): Operation[] {
  return events.flatMap((event) =>
    event.tx === tx && v.is(openingSchema, event.fields["note"])
      ? { type: "mint", outputs: [book.open(event.fields["note"], "all")] }
      : [],
  );
}

export interface Reading {
  readonly book: Notebook;
  readonly messageDomain: string;
  /** Finds a root in the chain of the block's parent. */
  readonly findRoot: (root: Hex32) => SpentRoot;
}

/** Returns what an operation does, and the value that it says it leaves for the fee. */
export function decodeOp({ opcode, payload }: RawOp, reading: Reading): { operations: Operation[]; excess?: number } {
  const { book, messageDomain, findRoot } = reading;
  // The model reports a nullifier that belongs to no note as the spend of an unknown note.
  const spent = (nullifiers: readonly Hex32[]) => nullifiers.map((one) => book.spentBy(one)?.id ?? one);
  if (opcode === 0 && v.is(transferSchema, payload)) {
    const outputs = outputsOf(payload, book);
    const root = findRoot(payload.commitment_merkle_root);
    const transfer = { type: "transfer", inputs: spent(payload.inputs), outputs: outputs ?? [], root } as const;
    const hidden = {
      type: "unknown",
      name: "a transfer whose outputs only another wallet can open",
      touches: ["notes"],
    } as const;
    // Judge the inputs before the notes become unknown, unless a nullifier may be that of a key which the run lacks.
    const unopened = book.hasForeignNotes ? [hidden, transfer] : [transfer, hidden];
    return { operations: outputs ? [transfer] : unopened, excess: payload.excess_value };
  }
  const message = opcode === 17 && v.safeParse(messageSchema, payload);
  if (message && message.success) {
    const { channel, parent, signer } = message.output;
    return {
      operations: [
        { type: "message", channel, parent, signer, id: messageId(messageDomain, encodeMessage(message.output)) },
      ],
    };
  }
  const declared = opcode === 32 && declaredIn(payload);
  // A provider's stake leaves its wallet, like a deposit.
  if (declared && v.is(stakeSchema, payload))
    return { operations: [{ type: "deposit", inputs: spent(payload.inputs) }, declared] };
  // A withdrawal changes the wallets' notes only some epochs later, with an event that the run doesn't read.
  if ((opcode === 33 || opcode === 34) && v.is(renewalSchema, payload)) {
    const { declaration_id: declaration, nonce } = payload;
    return { operations: [{ type: opcode === 33 ? "withdraw" : "activity", declaration, nonce }] };
  }
  // The note of a mined reward comes from the transaction's event, and the model opens a channel with its first message.
  if (opcode === MINED_CLAIM || opensChannel({ opcode, payload })) return { operations: [] };
  return { operations: [{ type: "unknown", name: `opcode ${opcode}`, touches: LEDGER_PARTS }] };
}

/**
 * Decodes a transfer with which a miner pays out the rewards that the same transaction claims. Only the miner has the
 * keys of these notes, so their order tells which of them a transfer spends. Null for any other operation.
 * @param rewards those that no earlier transfer has spent. The call removes the ones that this transfer spends.
 */
export function decodePayout({ opcode, payload }: RawOp, rewards: NewNote[], { node, payee }: Miner, book: Notebook) {
  if (opcode !== 0 || !v.is(transferSchema, payload) || payload.outputs.length !== 1) return null;
  const spent = rewards.splice(0, payload.inputs.length);
  const outputs = payload.outputs.map((id) =>
    book.infer({ id, owner: payee, value: restOf(spent, [], payload) }, node),
  );
  const transfer: Operation = { type: "transfer", inputs: spent.map(({ id }) => id), outputs };
  return { operations: [transfer], excess: payload.excess_value };
}

/** Returns the value of a transfer's last unknown output. If nothing is left, the model finds that it creates value. */
function restOf(
  spent: readonly NewNote[],
  known: readonly NewNote[],
  { excess_value }: { excess_value: number },
): bigint {
  const sum = (notes: readonly NewNote[]) => notes.reduce((total, { value }) => total + value, 0n);
  const rest = sum(spent) - sum(known) - BigInt(excess_value);
  return rest < 0n ? 0n : rest;
}

/**
 * Returns the notes that a transfer makes; null if they can't be told. A single unknown note is the change that a
 * node's wallet has added, so it has the rest of the value, and the owner of the first input.
 */
function outputsOf(
  { inputs, outputs, excess_value }: v.InferOutput<typeof transferSchema>,
  book: Notebook,
): NewNote[] | null {
  const known = outputs.flatMap((id) => book.get(id) ?? []);
  if (known.length === outputs.length) return known;
  const spent = inputs.flatMap((nullifier) => book.spentBy(nullifier) ?? []);
  const [payer] = spent;
  if (!payer || spent.length < inputs.length || known.length < outputs.length - 1) return null;
  const value = restOf(spent, known, { excess_value });
  return outputs.map((id) => book.get(id) ?? book.infer({ id, owner: payer.owner, value }));
}
