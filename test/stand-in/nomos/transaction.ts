import { fromHex, hash, text, u8, u32, u64 } from "../crypto/bytes.ts";
import { ed25519Verify, fromLittleEndian, toLittleEndianHex } from "../crypto/keys.ts";
import { absorb, EMPTY, FIELD, sponge } from "../crypto/poseidon2.ts";
import { isProof } from "./proof.ts";

interface Zk {
  pi_a: number[];
}

export interface Note {
  value: number;
  pk: string;
}

export interface Inscription {
  opcode: 0;
  payload: { channel_id: string; inscription: number[]; parent: string; signer: string };
}

export interface Blob {
  opcode: 1;
  payload: {
    channel: string;
    session: number;
    blob: number[];
    blob_size: number;
    da_storage_gas_price: number;
    parent: string;
    signer: string;
  };
}

interface Declaration {
  opcode: 32;
  payload: {
    service_type: "BN" | "DA";
    locators: string[];
    provider_id: string;
    zk_id: string;
    locked_note_id: string;
  };
}

export interface Transaction {
  mantle_tx: {
    ops: (Inscription | Blob | Declaration)[];
    ledger_tx: { inputs: string[]; outputs: Note[] };
    execution_gas_price: number;
    storage_gas_price: number;
  };
  ops_proofs: ("NoProof" | { Ed25519Sig: number[] } | { zk_sig: Zk; ed25519_sig: number[] })[];
  ledger_tx_proof: Zk;
}

function address(locator: string): Buffer {
  const [, , host = "", , port = ""] = locator.split("/");
  const place = Buffer.from([...host.split(".").map(Number), 0x91, 2, Number(port) >> 8, Number(port) & 255]);
  return Buffer.concat([u8(4), place, u8(0xcd), u8(3)]);
}

function payloadBytes(op: Inscription | Blob | Declaration): Buffer {
  if (op.opcode === 0) {
    const { channel_id, inscription, parent, signer } = op.payload;
    return Buffer.concat([
      fromHex(channel_id),
      u32(inscription.length),
      Buffer.from(inscription),
      fromHex(parent + signer),
    ]);
  }
  if (op.opcode === 1) {
    const { channel, session, blob, blob_size, da_storage_gas_price, parent, signer } = op.payload;
    const numbers = [u64(session), Buffer.from(blob), u64(blob_size), u64(da_storage_gas_price)];
    return Buffer.concat([fromHex(channel), ...numbers, fromHex(parent + signer)]);
  }
  const { service_type, locators, provider_id, zk_id, locked_note_id } = op.payload;
  const places = locators.map(address).flatMap((place) => [u8(place.length), u8(0), place]);
  const ids = fromHex(provider_id + zk_id + locked_note_id);
  return Buffer.concat([u8(service_type === "DA" ? 1 : 0), u8(locators.length), ...places, ids]);
}

function ledgerBytes({ inputs, outputs }: Transaction["mantle_tx"]["ledger_tx"]): Buffer {
  const notes = outputs.flatMap(({ value, pk }) => [u64(value), fromHex(pk)]);
  return Buffer.concat([u8(inputs.length), fromHex(inputs.join("")), u8(outputs.length), ...notes]);
}

/** This hash is slow and nodes see each transaction many times, so it is cached. */
const digests = new Map<string, bigint>();

function digest(tag: string, bytes: Buffer): bigint {
  const key = tag + bytes.toString("hex");
  const known = digests.get(key);
  if (known !== undefined) return known;
  const chunks: bigint[] = [];
  for (let at = 0; at < bytes.length; at += 31) chunks.push(fromLittleEndian(bytes.subarray(at, at + 31)));
  const made = sponge([fromLittleEndian(text(tag)), ...chunks]);
  digests.set(key, made);
  return made;
}

const noteIds = new Map<string, string>();

function noteId(ledger: bigint, index: number, { value, pk }: Note): string {
  const key = `${ledger} ${index}`;
  const known = noteIds.get(key);
  if (known !== undefined) return known;
  const parts = [fromLittleEndian(text("NOMOS_NOTE_ID_V1")), ledger, BigInt(index), BigInt(value), numberOf(pk)];
  const made = toLittleEndianHex(parts.reduce(absorb, EMPTY)[0]);
  noteIds.set(key, made);
  return made;
}

export function hashOf({ mantle_tx: tx }: Transaction): string {
  const ops = tx.ops.flatMap((op) => [u8(op.opcode), payloadBytes(op)]);
  const prices = [u64(tx.execution_gas_price), u64(tx.storage_gas_price)];
  const bytes = Buffer.concat([u8(ops.length / 2), ...ops, ledgerBytes(tx.ledger_tx), ...prices]);
  return toLittleEndianHex(digest("NOMOS_MANTLE_TXHASH_V1", bytes));
}

export const messageId = (op: Inscription | Blob): string => hash(payloadBytes(op));

export const littleEndianBytes = (value: bigint): number[] => [...fromHex(toLittleEndianHex(value))];
export const numberOf = (hex: string): bigint => fromLittleEndian(fromHex(hex));
export const signedText = (tx: string): string => toLittleEndianHex((numberOf(tx) << 256n) % FIELD);
const toHex = (bytes: number[]): string => Buffer.from(bytes).toString("hex");

/** Returns the notes that a transaction creates, by their ids. */
export function notesOf({ ledger_tx }: Transaction["mantle_tx"]): Map<string, Note> {
  const ledger = digest("NOMOS_LEDGER_TXHASH_V1", ledgerBytes(ledger_tx));
  return new Map(ledger_tx.outputs.map((note, index) => [noteId(ledger, index, note), note]));
}

/** Returns the index of the first operation with an invalid Ed25519 signature; -1 if all are valid. */
export function badSignature(tx: Transaction): number {
  const message = signedText(hashOf(tx));
  return tx.mantle_tx.ops.findIndex((op, index) => {
    const proof = tx.ops_proofs[index];
    if (op.opcode === 32 || typeof proof !== "object" || !("Ed25519Sig" in proof)) return true;
    return !ed25519Verify(op.payload.signer, message, toHex(proof.Ed25519Sig));
  });
}

/** Returns true if the owners of all inputs have signed. A transaction without inputs still needs a proof. */
export const isProven = (tx: Transaction, spent: Note[]): boolean =>
  isProof(
    tx.ledger_tx_proof,
    spent.map(({ pk }) => numberOf(pk)),
    numberOf(hashOf(tx)),
  );

/** Validates the genesis transaction. Returns the problem, or null if nodes would accept it. */
export function genesisFault(tx: Transaction): string | null {
  const { ops } = tx.mantle_tx;
  const hash = hashOf(tx);
  const notes = notesOf(tx.mantle_tx);
  for (const [index, op] of ops.entries()) {
    const proof = tx.ops_proofs[index];
    if (op.opcode !== 32) continue;
    if (typeof proof !== "object" || !("zk_sig" in proof)) return `declaration ${index} has no proof`;
    const { locked_note_id, provider_id, zk_id } = op.payload;
    const owner = notes.get(locked_note_id)?.pk;
    if (owner === undefined) return `declaration ${index} locks an unknown note`;
    if (!isProof(proof.zk_sig, [numberOf(owner), numberOf(zk_id)], numberOf(hash))) return `proof ${index} is wrong`;
    if (!ed25519Verify(provider_id, signedText(hash), toHex(proof.ed25519_sig))) return `signature ${index} is wrong`;
  }
  return ops.some((op) => op.opcode === 32 && op.payload.service_type === "BN") ? null : "EmptyKeySet";
}
