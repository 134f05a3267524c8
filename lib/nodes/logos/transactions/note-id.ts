import { must } from "../../../core/errors.ts";
import type { Hex32, NoteId } from "../../../model/chain/types.ts";
import type { NewNote } from "../../../model/node/chain-ledger.ts";
import { elementFromHex, elementHex, elementOf } from "../../real/keys.ts";
import { FIELD, poseidon2 } from "../../real/poseidon2.ts";
import { encodeLedgerTx, type JsonLedgerTx, type JsonNote } from "../../real/transaction.ts";
import { domainHash } from "./transaction.ts";

/** Returns the id of an operation from its bytes, without the opcode. */
export function operationId(payload: Uint8Array): Hex32 {
  return domainHash("OPERATION_ID_V1", payload);
}

/** Returns the id of a note that the operation with this id creates. */
export function outputId(operation: Hex32, index: number, { value, pk }: JsonNote): NoteId {
  const origin = elementFromHex(operation) % FIELD;
  return elementHex(poseidon2([elementOf("NOTE_ID_V1"), origin, BigInt(index), BigInt(value), elementFromHex(pk)]));
}

/** Returns the id of one of a transfer's outputs. */
export function noteId(transfer: JsonLedgerTx, index: number): NoteId {
  return outputId(
    operationId(encodeLedgerTx(transfer)),
    index,
    must(transfer.outputs[index], `output ${index} of a transfer`),
  );
}

export function createdNotes(transfer: JsonLedgerTx, operation = operationId(encodeLedgerTx(transfer))): NewNote[] {
  return transfer.outputs.map((note, index) => ({
    id: outputId(operation, index, note),
    owner: note.pk,
    value: BigInt(note.value),
  }));
}
