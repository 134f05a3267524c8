import { outputNotes } from "../chain/ledger.ts";
import type { NoteId, SignedTx } from "../chain/types.ts";
import { must } from "../core/errors.ts";
import type { SealedTx } from "../model/ledger.ts";
import { domainHash } from "./logos/transaction.ts";
import { elementFromHex, elementHex, elementOf } from "./real/keys.ts";
import { FIELD, poseidon2 } from "./real/poseidon2.ts";
import { encodeLedgerTx, type JsonLedgerTx } from "./real/transaction.ts";

/** Returns the id that a transaction's last output will have, so that another can spend it before it is in a block. */
export function lastOutputId(nodeKind: string, { body }: SealedTx): NoteId {
  if (nodeKind !== "logos") return must(outputNotes((body as SignedTx).tx.ledger).at(-1), "the last output").id;
  const { ops } = (body as { mantle_tx: { ops: readonly { payload: JsonLedgerTx }[] } }).mantle_tx;
  // The last operation is the transfer that has all outputs.
  const { payload } = must(ops.at(-1), "the last transfer");
  const index = payload.outputs.length - 1;
  const { value, pk } = must(payload.outputs[index], "the last output");
  const operation = elementFromHex(domainHash("OPERATION_ID_V1", encodeLedgerTx(payload))) % FIELD;
  return elementHex(poseidon2([elementOf("NOTE_ID_V1"), operation, BigInt(index), BigInt(value), elementFromHex(pk)]));
}
