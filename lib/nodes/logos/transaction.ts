import { blake2b256 } from "../../chain/blake2b.ts";
import type { Hex32, MessageId, TxHash } from "../../chain/types.ts";
import { bytesToHex, concatBytes, hexToBytes } from "../../core/bytes.ts";
import { encodeInscription, encodeLedgerTx, type Inscription, type JsonLedgerTx } from "../real/transaction.ts";

interface TransferOp {
  readonly opcode: 0;
  readonly payload: JsonLedgerTx;
}

/** Writes a message, given in hex, to a channel. */
export interface InscribeOp {
  readonly opcode: 17;
  readonly payload: Inscription<string>;
}

/** An operation in the node's JSON format. */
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

/** Returns a transaction's id, which is also the message that its signatures sign. */
export function transactionHash(ops: readonly LogosOp[]): TxHash {
  const encoded = ops.flatMap((op) => [Uint8Array.of(op.opcode), encodePayload(op)]);
  return domainHash("MANTLE_TXHASH_V1", Uint8Array.of(ops.length), ...encoded);
}

/** Returns the id of a message. The channel's next message uses it as its parent. */
export function inscriptionId(op: InscribeOp): MessageId {
  return bytesToHex(blake2b256(encodePayload(op)));
}
