import { isSince, RECORDED } from "../command/version.ts";
import type { Entry } from "./entry.ts";
import { BLOCK_REWARD } from "./fees.ts";
import { noteIds, operationId } from "./hashes.ts";
import type { Output } from "./types.ts";

/** Returns the events of a block. Only deposits and claims produce an event. */
export function eventsOf({ block, parent }: Entry): object[] {
  const ops = block.transactions.flatMap(({ hash, ops }) => ops.map((op) => ({ hash, op })));
  if (!ops.some(({ op }) => op.opcode === 18 || op.opcode === 48)) return [];
  // A deposit may spend a note that was made earlier in its block.
  const known = new Map<string, Output>(parent?.ledger.notes);
  return ops.flatMap(({ hash, op }): object | object[] => {
    if (op.opcode === 48) {
      const { voucher_nullifier, pk } = op.payload;
      const utxo = { op_id: [...operationId(op)], output_index: 0, note: { value: BLOCK_REWARD, pk } };
      return {
        Tx: { tx_hash: hash, op_id: utxo.op_id, payload: { LeaderRewardClaimed: { voucher_nullifier, utxo } } },
      };
    }
    const listed = "outputs" in op.payload ? op.payload.outputs : [];
    const outputs = op.opcode === 18 ? op.payload.inputs.map((id) => known.get(id) as Output) : listed;
    const made = noteIds(op, outputs).map((note_id, at) => {
      const { value, pk } = outputs[at] as Output;
      return { note_id, value, pk };
    });
    for (const note of made) known.set(note.note_id, note);
    if (op.opcode !== 18) return [];
    const { channel_id, metadata } = op.payload;
    const amount = made.reduce((sum, { value }) => sum + value, 0);
    const notes = isSince(RECORDED) ? made : made.map(({ note_id }) => note_id);
    const Deposit = { channel_id, amount, metadata, ...(isSince("0.2.1") && { notes }) };
    return { Tx: { tx_hash: hash, op_id: [...operationId(op)], payload: { Deposit } } };
  });
}
