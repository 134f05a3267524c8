/** Decodes the blocks of `logos-blockchain-node` into the operations that the model of the ledger knows. */

import * as v from "valibot";
import { bytesToHex } from "../../../core/bytes.ts";
import { sumBy } from "../../../core/statistics/sum.ts";
import { Writer } from "../../../model/chain/encoding.ts";
import { bytesSchema, hex32Schema, u64Schema } from "../../../model/chain/json.ts";
import { type TxHash, ZERO_ID } from "../../../model/chain/types.ts";
import {
  type DecodedBlock,
  type DecodedTx,
  LEDGER_PARTS,
  type NewNote,
  type Operation,
} from "../../../model/node/chain-ledger.ts";
import type { LedgerEvent } from "../../../model/node/node-services.ts";
import { get } from "../../real/client.ts";
import { encodeLedgerTx } from "../../real/transaction.ts";
import { idOfDeclaration, knownIdsOf } from "../declarations.ts";
import { encodePayOut } from "../transactions/act-encoding.ts";
import { bytesOf, gasOf } from "../transactions/costs.ts";
import { inscribeSchema, type RawOp, transactionsSchema } from "../transactions/operations.ts";
import { createdNotes, headBytes, inscriptionId, operationId, outputId } from "../transactions/transaction.ts";

/** A block below these totals has room for one more payment. They are about half of the node's limits. */
const ROOMY = { gas: 1_500_000, bytes: 1_000_000, txs: 500 };

/** Amounts in a genesis file may be too large for a number. The file's reader wraps those as text in an object. */
const amount = v.union([
  u64Schema,
  v.pipe(
    v.record(v.string(), v.pipe(v.string(), v.digits())),
    v.transform((large) => BigInt(Object.values(large).join(""))),
  ),
]);
const ids = v.array(hex32Schema);
const noteSchema = v.object({ value: amount, pk: hex32Schema });
const transferSchema = v.object({ inputs: ids, outputs: v.array(noteSchema) });
const depositSchema = v.object({
  channel_id: v.fallback(hex32Schema, ZERO_ID),
  inputs: ids,
  // These fields have fallbacks, so that a build that formats them differently can still be decoded. Only the deposited
  // note's id inside the channel then comes out wrong.
  metadata: v.fallback(bytesSchema(), new Uint8Array()),
});
const payOutSchema = v.object({ channel_id: hex32Schema, outputs: v.array(noteSchema), withdraw_nonce: u64Schema });
export const providerSchema = v.object({
  service_type: v.literal("BN"),
  locators: v.strictTuple([v.pipe(v.string(), v.regex(/^\/ip4\/[\d.]+\/udp\/\d+\/quic-v1$/))]),
  provider_id: hex32Schema,
  zk_id: hex32Schema,
});
export const declareSchema = v.object({
  ...providerSchema.entries,
  locked_note_id: v.optional(hex32Schema),
  service_note_id: v.optional(hex32Schema),
});
const renewSchema = v.object({ declaration_id: hex32Schema, nonce: u64Schema });
const rewardSchema = v.object({
  utxo: v.object({
    op_id: v.union([
      hex32Schema,
      v.pipe(
        bytesSchema(32),
        v.transform((bytes) => bytesToHex(bytes)),
      ),
    ]),
    output_index: u64Schema,
    note: noteSchema,
  }),
});

function reading<T>(schema: v.GenericSchema<unknown, T>, read: (payload: T) => Operation | null) {
  return (payload: unknown): Operation | null => {
    const parsed = v.safeParse(schema, payload);
    return parsed.success ? read(parsed.output) : null;
  };
}

const renewal = (type: "activity" | "withdraw") =>
  reading(renewSchema, ({ declaration_id: declaration, nonce }) => ({ type, declaration, nonce }));

const READERS: Readonly<Record<number, (payload: unknown) => Operation | null>> = {
  0: reading(transferSchema, (transfer) => ({
    type: "transfer",
    inputs: transfer.inputs,
    outputs: createdNotes(transfer),
  })),
  16: reading(v.object({ channel: hex32Schema }), ({ channel }) => ({ type: "configure", channel })),
  17: reading(inscribeSchema, (payload) => {
    const { channel_id: channel, parent, signer } = payload;
    return { type: "message", channel, id: inscriptionId({ opcode: 17, payload }), parent, signer };
  }),
  18: reading(depositSchema, ({ channel_id, inputs, metadata }) => {
    const out = new Writer().id(channel_id).count(inputs.length, "inputs");
    for (const input of inputs) out.id(input);
    const origin = operationId(out.u32(metadata.length).bytes(metadata).finish());
    const heldAs = (index: number, { value, owner }: NewNote) => outputId(origin, index, { value, pk: owner });
    return { type: "deposit", inputs, heldAs };
  }),
  19: reading(v.union([v.object({ inputs: ids }), payOutSchema]), (taken) => {
    if ("inputs" in taken) return { type: "release", inputs: taken.inputs };
    const outputs = createdNotes({ inputs: [], outputs: taken.outputs }, operationId(encodePayOut(taken)));
    return { type: "pay-out", outputs };
  }),
  20: reading(v.object({ channel_id: hex32Schema, ...transferSchema.entries }), (move) => {
    const origin = operationId(new Writer().id(move.channel_id).bytes(encodeLedgerTx(move)).finish());
    return { type: "move", inputs: move.inputs, outputs: createdNotes(move, origin) };
  }),
  32: reading(declareSchema, (declared) => {
    const note = declared.locked_note_id ?? declared.service_note_id;
    const named = { declaration: idOfDeclaration(declared), aliases: knownIdsOf(declared) };
    return note === undefined ? null : { type: "declare", ...named, note };
  }),
  33: renewal("withdraw"),
  34: renewal("activity"),
};

/** The opcodes that claim a reward. Only an event shows which note such an operation creates. */
const CLAIMS = new Set([48, 64]);
/** The types of block event that only repeat what the block's operations already say. */
const REDUNDANT_EVENTS = new Set(["Deposit", "SdpNoteUnlocked"]);

function decodeOp({ opcode, payload }: RawOp): Operation {
  const touches = [32, 33, 34].includes(opcode) ? (["declarations"] as const) : LEDGER_PARTS;
  const name = `${opcode in READERS ? "this form of " : ""}opcode ${opcode}`;
  return READERS[opcode]?.(payload) ?? { type: "unknown", name, touches };
}

/** Returns what the genesis transaction does. Its transfer has no inputs. */
export function decodeGenesis(ops: readonly RawOp[]): Operation[] {
  return ops.map((op) => {
    const operation = decodeOp(op);
    return operation.type === "transfer" ? { type: "mint", outputs: operation.outputs } : operation;
  });
}

/**
 * Returns the rewards of a transaction, or of the header if `tx` is null. Their amounts are taken from the node
 * unchecked.
 */
export function rewardsOf(events: readonly LedgerEvent[], tx: TxHash | null): Operation[] {
  return events
    .filter((event) => event.tx === tx && !REDUNDANT_EVENTS.has(event.type))
    .map(({ type, fields }): Operation => {
      const parsed = v.safeParse(rewardSchema, fields);
      if (!parsed.success) return { type: "unknown", name: `the event ${type}`, touches: ["notes", "declarations"] };
      const { op_id, output_index, note } = parsed.output.utxo;
      const reward: NewNote = { id: outputId(op_id, output_index, note), owner: note.pk, value: BigInt(note.value) };
      return { type: "mint", outputs: [reward] };
    });
}

export const blockSchema = v.object({
  header: v.object({ id: hex32Schema, parent_block: hex32Schema }),
  transactions: transactionsSchema,
});
export const WHOLE_BLOCK = get("/cryptarchia/blocks/{id}", blockSchema);

/** @param prices absent if unknown; a transaction then only has to cover its outputs */
export function decodeBlock(
  { header, transactions }: v.InferOutput<typeof blockSchema>,
  events: readonly LedgerEvent[],
  prices: DecodedBlock["prices"],
): DecodedBlock {
  const used = { gas: 0, bytes: 0 };
  const txs = transactions.map(({ mantle_tx: { hash, ops, ...fork } }): DecodedTx => {
    const rewards = rewardsOf(events, hash);
    const decoded = ops.map((op): Operation => {
      if (!CLAIMS.has(op.opcode)) return decodeOp(op);
      return rewards.shift() ?? { type: "unknown", name: "a claim without an event", touches: ["notes"] };
    });
    // Leave out operations of unknown size. That is safe, because the computed fee is only used as a lower bound.
    const sized = ops.filter((op) => bytesOf(op) !== null);
    const gas = sumBy(sized, ({ opcode }) => gasOf(opcode) ?? 0);
    const bytes = sized.reduce((sum, op) => sum + (bytesOf(op) ?? 0), headBytes(fork));
    used.gas += gas;
    used.bytes += bytes;
    const least = BigInt(gas) * BigInt(prices?.execution ?? 0) + BigInt(bytes) * BigInt(prices?.storage ?? 0);
    return { id: hash, operations: [...decoded, ...rewards], fee: { least, isExact: false } };
  });
  const mayBeFull = used.gas > ROOMY.gas || used.bytes > ROOMY.bytes || txs.length > ROOMY.txs;
  const { id, parent_block: parent } = header;
  return {
    id,
    parent,
    effects: rewardsOf(events, null),
    txs,
    ...(prices && { prices }),
    ...(mayBeFull && { mayBeFull }),
  };
}
