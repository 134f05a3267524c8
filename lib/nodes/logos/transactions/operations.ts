import * as v from "valibot";
import { hexToBytes } from "../../../core/bytes.ts";
import { hex32Schema, u64Schema } from "../../../model/chain/json.ts";
import type { TxHash } from "../../../model/chain/types.ts";
import type { Inscribed, Output } from "../../../model/node/ledger.ts";
import { get } from "../../real/client.ts";

/** An operation as a node writes it in JSON. */
export const opSchema = v.object({ opcode: v.number(), payload: v.optional(v.unknown()) });
export type RawOp = v.InferOutput<typeof opSchema>;
export const noteSchema = v.object({ value: u64Schema, pk: hex32Schema });
export const transferSchema = v.object({ inputs: v.array(hex32Schema), outputs: v.array(noteSchema) });
export const inscribeSchema = v.object({
  channel_id: hex32Schema,
  inscription: v.string(),
  parent: hex32Schema,
  signer: hex32Schema,
});

type Operation = RawOp & { readonly tx: TxHash };

const mantleSchema = v.object({
  hash: hex32Schema,
  fork_digest: v.optional(hex32Schema),
  ops: v.array(opSchema),
});
export const transactionsSchema = v.array(v.object({ mantle_tx: mantleSchema }));

/** Reads a block as the list of its transactions' operations. */
export const BLOCK_OPERATIONS = get<readonly Operation[]>(
  "/cryptarchia/blocks/{id}",
  v.pipe(
    v.object({ transactions: transactionsSchema }),
    v.transform(({ transactions }) =>
      transactions.flatMap(({ mantle_tx: { hash, ops } }) => ops.map((op) => ({ ...op, tx: hash }))),
    ),
  ),
);

export function inscriptionsOf(operations: readonly Operation[]): Inscribed[] {
  return operations.flatMap(({ tx, opcode, payload }) =>
    opcode === 17 && v.is(inscribeSchema, payload)
      ? [{ tx, channel: payload.channel_id, bytes: hexToBytes(payload.inscription) }]
      : [],
  );
}

export function outputsOf(operations: readonly Operation[]): Output[] {
  return operations.flatMap(({ opcode, payload }) =>
    opcode === 0 && v.is(transferSchema, payload) ? payload.outputs : [],
  );
}
