import { bytesToHex, concatBytes, hexToBytes } from "../../../core/bytes.ts";
import { must } from "../../../core/errors.ts";
import { blake2b256 } from "../../../model/chain/blake2b.ts";
import type { Hex32, MessageId, NoteId, TxHash } from "../../../model/chain/types.ts";
import type { NewNote } from "../../../model/node/chain-ledger.ts";
import { elementFromHex, elementHex, elementOf } from "../../real/keys.ts";
import { FIELD, poseidon2 } from "../../real/poseidon2.ts";
import {
  encodeInscription,
  encodeLedgerTx,
  type Inscription,
  type JsonLedgerTx,
  type JsonNote,
} from "../../real/transaction.ts";

interface TransferOp {
  readonly opcode: 0;
  readonly payload: JsonLedgerTx;
}

/** Writes a message, given in hex, to a channel. */
export interface InscribeOp {
  readonly opcode: 17;
  readonly payload: Inscription<string>;
}

/** An operation that a node funds, in its JSON format. */
export type LogosOp = TransferOp | InscribeOp;

/** Returns the BLAKE2b-256 hash of a domain separator followed by the bytes. */
export function domainHash(domain: string, ...bytes: readonly Uint8Array[]): Hex32 {
  return bytesToHex(blake2b256(concatBytes(new TextEncoder().encode(domain), ...bytes)));
}

/** Encodes an operation without its opcode. */
function encodePayload({ opcode, payload }: LogosOp): Uint8Array {
  if (opcode === 0) return encodeLedgerTx(payload);
  return encodeInscription({ ...payload, inscription: hexToBytes(payload.inscription) });
}

/** A transaction without its proofs, in the node's JSON format. */
export interface MantleTx {
  /** Binds the transaction to the rules of one era. Releases up to 0.3.6 have none. */
  readonly fork_digest?: Hex32 | undefined;
  readonly ops: readonly LogosOp[];
}

/** Returns the size of the fields before a transaction's operations: the fork digest and the operation count. */
export function headBytes({ fork_digest }: Pick<MantleTx, "fork_digest">): number {
  return fork_digest === undefined ? 1 : 33;
}

/** Returns a transaction's id, which is also the message that its signatures sign. */
export function idOfTransaction(
  { fork_digest = "" }: Pick<MantleTx, "fork_digest">,
  ops: readonly { readonly opcode: number; readonly bytes: Uint8Array }[],
): TxHash {
  const encoded = ops.flatMap(({ opcode, bytes }) => [Uint8Array.of(opcode), bytes]);
  return domainHash("MANTLE_TXHASH_V1", hexToBytes(fork_digest), Uint8Array.of(ops.length), ...encoded);
}

export function transactionHash(tx: MantleTx): TxHash {
  const ops = tx.ops.map((op) => ({ opcode: op.opcode, bytes: encodePayload(op) }));
  return idOfTransaction(tx, ops);
}

/** Returns the id of a message. The channel's next message uses it as its parent. */
export function inscriptionId(op: InscribeOp): MessageId {
  return bytesToHex(blake2b256(encodePayload(op)));
}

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
