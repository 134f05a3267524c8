import type { NoteId } from "../../chain/types.ts";
import { must } from "../../core/errors.ts";
import { elementFromHex, elementHex, elementOf } from "../real/keys.ts";
import { FIELD, poseidon2 } from "../real/poseidon2.ts";
import { encodeLedgerTx, type JsonLedgerTx } from "../real/transaction.ts";
import { domainHash } from "./transaction.ts";

/** Returns the id of one of a transfer's outputs. */
export function noteId(transfer: JsonLedgerTx, index: number): NoteId {
  const { value, pk } = must(transfer.outputs[index], `output ${index} of a transfer`);
  const operation = elementFromHex(domainHash("OPERATION_ID_V1", encodeLedgerTx(transfer))) % FIELD;
  return elementHex(poseidon2([elementOf("NOTE_ID_V1"), operation, BigInt(index), BigInt(value), elementFromHex(pk)]));
}
