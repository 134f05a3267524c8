import { bytesToHex, hexToBytes } from "../../core/bytes.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import { blake2b256 } from "./blake2b.ts";
import { Writer, writeCommitments, writeHeader, writeLedgerTx, writeMantleTx, writeOpPayload } from "./encoding.ts";
import { merkleRoot } from "./merkle.ts";
import type {
  BlobId,
  Commitments,
  Header,
  HeaderId,
  Hex32,
  LedgerTx,
  MantleTx,
  MessageId,
  NoteId,
  NotePublicKey,
  Op,
  TxHash,
} from "./types.ts";

/*
 * The embedded cryptographic suite: the only place that defines which hash replaces which one of the real node.
 * BLAKE2b-256 with the top three bits cleared replaces Poseidon2 over BN254. BLAKE2b-256 stays the same. Signatures are
 * in `keys.ts`, the lottery's VRF is in `vrf.ts`.
 */
const text = new TextEncoder();

/**
 * Converts a 32-byte digest to a field element: little-endian, with the top three bits cleared to stay below BN254's
 * order.
 */
export function digestToField(digest: Uint8Array): Hex32 {
  return inField(digest.slice(0, 32));
}

function inField(bytes: Uint8Array): Hex32 {
  bytes[31] = (bytes[31] as number) & 0x1f;
  return bytesToHex(bytes);
}

/** Caches the prefix that each domain adds to the hashed bytes: its length, then its name. */
const domains = new Map<string, Uint8Array>();

function domainHead(domain: string): Uint8Array {
  return getOrMake(domains, domain, () => {
    const name = text.encode(domain);
    return new Writer().u32(name.length).bytes(name).finish();
  });
}

/**
 * Hashes a domain and parts to a field element. Replaces the Poseidon2 sponge by BLAKE2b-256. Each part is preceded by
 * its length (u32), so different lists of parts never have the same encoding.
 */
export function hashToField(domain: string, ...parts: readonly Uint8Array[]): Hex32 {
  const out = new Writer().bytes(domainHead(domain));
  for (const part of parts) out.u32(part.length).bytes(part);
  return inField(blake2b256(out.written()));
}

/** A buffer that all hashes reuse. This is safe because hashing is synchronous and never nested. */
const scratch = new Writer();

/** Returns {@link hashToField} of the single part that `write` writes. */
function hashWritten(domain: string, write: (out: Writer) => void): Hex32 {
  const out = scratch.reset().bytes(domainHead(domain));
  const from = out.length;
  write(out.u32(0));
  return inField(blake2b256(out.lengthAt(from).written()));
}

const txHashes = new WeakMap<MantleTx, TxHash>();

/** Returns a transaction's hash: its id in mempool and block root, which its signatures cover. Cached per object. */
export function txHash(tx: MantleTx): TxHash {
  return getOrMake(txHashes, tx, freshTxHash);
}

/** Returns {@link txHash} without caching it. Use it for one-off hashes, because caching costs as much as hashing. */
export function freshTxHash(tx: MantleTx): TxHash {
  return hashWritten("NOMOS_MANTLE_TXHASH_V1", (out) => writeMantleTx(out, tx));
}

/** Returns the hash of the ledger part alone, from which note ids are derived. */
export function ledgerHash(ledger: LedgerTx): Hex32 {
  return hashWritten("NOMOS_LEDGER_TXHASH_V1", (out) => writeLedgerTx(out, ledger));
}

/**
 * Returns the hashes of the genesis transaction, which have their own domains. It can have more than 255 outputs, so
 * its counts are u32. The hash `tx` also covers how many of the first outputs are leader notes.
 */
export function genesisHashes(tx: MantleTx, leaders: number): { tx: TxHash; ledger: Hex32 } {
  const count = new Writer().u32(leaders).finish();
  return {
    tx: hashToField("NOMOS_RUN_GENESIS_TXHASH_V1", count, writeMantleTx(new Writer(), tx, "u32").finish()),
    ledger: hashToField("NOMOS_RUN_GENESIS_LEDGER_TXHASH_V1", writeLedgerTx(new Writer(), tx.ledger, "u32").finish()),
  };
}

/** Returns the id of the note at output `index` of the ledger transaction with hash `ledger`. */
export function noteId(ledger: Hex32, index: number, value: bigint, pk: NotePublicKey): NoteId {
  const out = scratch.reset().bytes(domainHead("NOMOS_NOTE_ID_V1"));
  out.u32(32).id(ledger).u32(16).u64(index).u64(value).u32(32).id(pk);
  return inField(blake2b256(out.written()));
}

/** Returns the note owner's public key for an Ed25519 public key. */
export function notePk(key: Hex32): NotePublicKey {
  return hashToField("NOMOS_KDF", hexToBytes(key));
}

const messageIds = new WeakMap<Op, MessageId>();

/** Returns the id of a channel message: BLAKE2b-256 of the operation's payload, without the opcode. Cached per object. */
export function messageId(op: Op): MessageId {
  return getOrMake(messageIds, op, () => bytesToHex(blake2b256(writeOpPayload(scratch.reset(), op).written())));
}

export function blobId(commitments: Commitments): BlobId {
  return bytesToHex(blake2b256(writeCommitments(scratch.reset(), commitments).written()));
}

export function headerId(header: Header): HeaderId {
  return bytesToHex(blake2b256(writeHeader(scratch.reset(), header).written()));
}

/** Returns the Merkle root of a block's transaction hashes. */
export function blockRoot(hashes: readonly TxHash[]): Hex32 {
  return bytesToHex(merkleRoot(hashes.map((hash) => hexToBytes(hash))));
}
