import { bytesToHex } from "../../core/bytes.ts";
import { CodedError } from "../../core/errors.ts";
import { blake2b256 } from "../../model/chain/blake2b.ts";
import { Writer } from "../../model/chain/encoding.ts";
import { fromLittleEndian, toLittleEndian } from "../../model/chain/scalars.ts";
import type { ChannelId, Hex32, MessageId, NoteId, TxHash } from "../../model/chain/types.ts";
import { elementFromHex, elementHex, elementOf } from "../real/keys.ts";
import { absorb, FIELD, poseidon2 } from "../real/poseidon2.ts";
import { encodeInscription, encodeLedgerTx, type Inscription, type JsonLedgerTx } from "../real/transaction.ts";

/** Writes a message to a channel. */
export interface InscribeOp {
  readonly opcode: 0;
  readonly payload: Inscription<readonly number[]>;
}

/** Publishes the id of a dispersed blob on a channel. */
export interface BlobOp {
  readonly opcode: 1;
  readonly payload: {
    readonly channel: ChannelId;
    readonly session: number;
    readonly blob: readonly number[];
    readonly blob_size: number;
    readonly da_storage_gas_price: number;
    readonly parent: MessageId;
    readonly signer: Hex32;
  };
}

/** Replaces the keys that may write to a channel. */
export interface ChannelKeysOp {
  readonly opcode: 2;
  readonly payload: { readonly channel: ChannelId; readonly keys: readonly Hex32[] };
}

/** Declares that a node provides a service: `BN` mixes messages, `DA` holds blobs. */
export interface DeclareOp {
  readonly opcode: 32;
  readonly payload: {
    readonly service_type: "BN" | "DA";
    /** Addresses such as `/ip4/127.0.0.1/udp/3300/quic-v1`. */
    readonly locators: readonly string[];
    readonly provider_id: Hex32;
    readonly zk_id: Hex32;
    readonly locked_note_id: NoteId;
  };
}

export type NomosOp = InscribeOp | BlobOp | ChannelKeysOp | DeclareOp;

/** A transaction in the node's JSON format. */
export interface JsonMantleTx {
  readonly ops: readonly NomosOp[];
  readonly ledger_tx: JsonLedgerTx;
  readonly execution_gas_price: number;
  readonly storage_gas_price: number;
}

/** Encodes an operation without its opcode. */
export function encodePayload(op: NomosOp): Uint8Array {
  const out = new Writer();
  switch (op.opcode) {
    case 0:
      return encodeInscription({ ...op.payload, inscription: Uint8Array.from(op.payload.inscription) });
    case 1: {
      const { channel, session, blob, blob_size, da_storage_gas_price, parent, signer } = op.payload;
      out.id(channel).u64(session).bytes(Uint8Array.from(blob), 32).u64(blob_size).u64(da_storage_gas_price);
      out.id(parent).id(signer);
      break;
    }
    case 2: {
      const { channel, keys } = op.payload;
      out.id(channel).count(keys.length, "keys");
      for (const key of keys) out.id(key);
      break;
    }
    case 32: {
      const { service_type, locators, provider_id, zk_id, locked_note_id } = op.payload;
      out.u8(service_type === "DA" ? 1 : 0).count(locators.length, "addresses");
      for (const address of locators.map(encodeAddress)) out.u16(address.length).bytes(address);
      out.id(provider_id).id(zk_id).id(locked_note_id);
    }
  }
  return out.finish();
}

const ADDRESS = /^\/ip4\/(\d+)\.(\d+)\.(\d+)\.(\d+)\/udp\/(\d+)\/quic-v1$/;

/** Encodes a libp2p multiaddress as a sequence of protocol codes and values. */
function encodeAddress(address: string): Uint8Array {
  const [, a, b, c, d, port] = (ADDRESS.exec(address) ?? []).map(Number);
  if (a === undefined || b === undefined || c === undefined || d === undefined || port === undefined) {
    throw new CodedError("NR-CORE-INTERNAL", `${address} is not an address such as /ip4/127.0.0.1/udp/3000/quic-v1`);
  }
  return Uint8Array.of(0x04, a, b, c, d, 0x91, 0x02, port >> 8, port & 255, 0xcd, 0x03);
}

export function encodeTransaction(tx: JsonMantleTx): Uint8Array {
  const out = new Writer().count(tx.ops.length, "operations");
  for (const op of tx.ops) out.u8(op.opcode).bytes(encodePayload(op));
  return out.bytes(encodeLedgerTx(tx.ledger_tx)).u64(tx.execution_gas_price).u64(tx.storage_gas_price).finish();
}

/** Any 31 bytes fit into a field element. */
const CHUNK = 31;

function hashBytes(domain: string, bytes: Uint8Array): bigint {
  const chunks = Array.from({ length: Math.ceil(bytes.length / CHUNK) }, (_, index) =>
    fromLittleEndian(bytes.subarray(CHUNK * index, CHUNK * (index + 1))),
  );
  return poseidon2([elementOf(domain), ...chunks]);
}

export function transactionHash(tx: JsonMantleTx): TxHash {
  return elementHex(hashBytes("NOMOS_MANTLE_TXHASH_V1", encodeTransaction(tx)));
}

/**
 * Returns the message that a transaction's Ed25519 signatures sign: its hash in the node's in-memory (Montgomery) form.
 */
export function signedBytes(tx: TxHash): Uint8Array {
  return toLittleEndian((elementFromHex(tx) << 256n) % FIELD);
}

const NOTE_ID = elementOf("NOMOS_NOTE_ID_V1");

/** Returns the ids of the notes that a transaction creates. */
export function noteIds(ledger: JsonLedgerTx): readonly NoteId[] {
  const hash = hashBytes("NOMOS_LEDGER_TXHASH_V1", encodeLedgerTx(ledger));
  return ledger.outputs.map(({ value, pk }, index) =>
    elementHex(absorb([NOTE_ID, hash, BigInt(index), BigInt(value), elementFromHex(pk)])),
  );
}

/** Returns the id of a message. The channel's next message uses it as its parent. */
export function messageId(op: InscribeOp | BlobOp): MessageId {
  return bytesToHex(blake2b256(encodePayload(op)));
}
