import { blake2b256 } from "../../chain/blake2b.ts";
import { Writer } from "../../chain/encoding.ts";
import type { ChannelId, Hex32, MessageId, NoteId, TxHash } from "../../chain/types.ts";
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

/** Moves notes into a channel. */
interface DepositOp {
  readonly opcode: 18;
  readonly payload: {
    readonly channel_id: ChannelId;
    readonly inputs: readonly NoteId[];
    readonly metadata: readonly [];
  };
}

/** An operation in the node's JSON format. */
export type LogosOp = TransferOp | InscribeOp | DepositOp;

/** Returns the BLAKE2b-256 hash of a domain separator followed by the bytes. */
export function domainHash(domain: string, ...bytes: readonly Uint8Array[]): Hex32 {
  return bytesToHex(blake2b256(concatBytes(new TextEncoder().encode(domain), ...bytes)));
}

/** Encodes an operation without its opcode. */
function encodePayload({ opcode, payload }: LogosOp): Uint8Array {
  if (opcode === 0) return encodeLedgerTx(payload);
  if (opcode === 18) {
    const out = new Writer().id(payload.channel_id).count(payload.inputs.length, "inputs");
    for (const input of payload.inputs) out.id(input);
    return out.u32(payload.metadata.length).finish();
  }
  return encodeInscription({ ...payload, inscription: hexToBytes(payload.inscription) });
}

/** A transaction without its proofs, in the node's JSON format. */
export interface MantleTx {
  /** Binds the transaction to the rules of one era. Releases up to 0.3.6 have none. */
  readonly fork_digest?: Hex32 | undefined;
  readonly ops: readonly LogosOp[];
}

/** Returns the size of what stands before a transaction's operations: its fork digest, and their count. */
export function headBytes({ fork_digest }: Pick<MantleTx, "fork_digest">): number {
  return fork_digest === undefined ? 1 : 33;
}

/** Returns a transaction's id, which is also the message that its signatures sign. */
export function transactionHash({ fork_digest = "", ops }: MantleTx): TxHash {
  const encoded = ops.flatMap((op) => [Uint8Array.of(op.opcode), encodePayload(op)]);
  return domainHash("MANTLE_TXHASH_V1", hexToBytes(fork_digest), Uint8Array.of(ops.length), ...encoded);
}

/** Returns the id of a message. The channel's next message uses it as its parent. */
export function inscriptionId(op: InscribeOp): MessageId {
  return bytesToHex(blake2b256(encodePayload(op)));
}
