import { bytesToHex, equalBytes } from "../../core/bytes.ts";
import { CodedError } from "../../core/errors.ts";
import {
  HEADER_PREFIX,
  MAX_BLOCK_TXS,
  OPCODE,
  Writer,
  writeCommitments,
  writeHeader,
  writeMantleTx,
} from "./encoding.ts";
import { blobId, headerId } from "./suite.ts";
import type { Block, Commitments, Header, Hex32, LedgerTx, MantleTx, Op, OpProof, Share, SignedTx } from "./types.ts";

/**
 * The binary formats that nodes exchange and store. Decoders are strict: whatever they accept encodes to the same bytes
 * again. All errors are CodedError NR-CHAIN-DECODE with the position.
 */

/** Reads little-endian values from a byte string. Throws CodedError NR-CHAIN-DECODE if there are too few bytes. */
export class Reader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #what: string;
  #at = 0;

  /** @param what name of the value being read, for errors */
  constructor(bytes: Uint8Array, what = "message") {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.#what = what;
  }

  u8(): number {
    return this.#view.getUint8(this.#take(1));
  }

  u16(): number {
    return this.#view.getUint16(this.#take(2), true);
  }

  u32(): number {
    return this.#view.getUint32(this.#take(4), true);
  }

  u64(): bigint {
    return this.#view.getBigUint64(this.#take(8), true);
  }

  /** Reads a u64, and rejects values that a JavaScript number can't represent exactly. */
  safeInteger(): number {
    const value = this.u64();
    if (value > BigInt(Number.MAX_SAFE_INTEGER)) throw this.malformed(`${value} exceeds 2^53`);
    return Number(value);
  }

  /** Returns a copy, so the decoded value doesn't keep the whole buffer in memory. */
  bytes(length: number): Uint8Array {
    const at = this.#take(length);
    return new Uint8Array(this.#bytes.subarray(at, at + length));
  }

  id(): Hex32 {
    const at = this.#take(32);
    return bytesToHex(this.#bytes.subarray(at, at + 32));
  }

  list<T>(count: number, item: () => T): T[] {
    return Array.from({ length: count }, item);
  }

  /** The number of bytes that haven't been read yet. */
  get left(): number {
    return this.#bytes.length - this.#at;
  }

  /** Creates a decoding error that includes the current position. */
  malformed(what: string): CodedError {
    return new CodedError("NR-CHAIN-DECODE", `can't decode a ${this.#what}: ${what} at byte ${this.#at}`, {
      hint: "Either the sender uses a different format, or the data was truncated or corrupted in transit.",
    });
  }

  #take(length: number): number {
    const at = this.#at;
    if (length > this.left) throw this.malformed(`expected ${length} bytes but found ${this.left}`);
    this.#at = at + length;
    return at;
  }
}

/** Decodes a value with `read`, which must consume all of the bytes. */
export function decode<T>(bytes: Uint8Array, what: string, read: (input: Reader) => T): T {
  const input = new Reader(bytes, what);
  const value = read(input);
  if (input.left > 0) throw input.malformed(`unexpected trailing data (length ${input.left})`);
  return value;
}

/** @throws CodedError NR-CHAIN-ENCODE for the genesis transaction, which has no proofs */
export function encodeSignedTx(signed: SignedTx): Uint8Array {
  return writeSignedTx(new Writer(), signed).finish();
}

export function decodeSignedTx(bytes: Uint8Array): SignedTx {
  return decode(bytes, "signed transaction", readSignedTx);
}

/** Encodes a block: header, signature, u16 count and the signed transactions. */
export function encodeBlock(block: Block): Uint8Array {
  const out = writeHeader(new Writer(), block.header).bytes(block.signature, 64).u16(block.txs.length);
  for (const signed of block.txs) writeSignedTx(out, signed);
  return out.finish();
}

/** Decodes a block and computes its id. */
export function decodeBlock(bytes: Uint8Array): Block {
  return decode(bytes, "block", (input) => {
    const header = readHeader(input);
    const signature = input.bytes(64);
    const count = input.u16();
    if (count > MAX_BLOCK_TXS) throw input.malformed(`too many transactions (${count}; the limit is ${MAX_BLOCK_TXS})`);
    return { id: headerId(header), header, signature, txs: input.list(count, () => readSignedTx(input)) };
  });
}

/** Encodes a share: commitments, index, path and column. */
export function encodeShare(share: Share): Uint8Array {
  const out = writeCommitments(new Writer(), share.commitments).u16(share.index).u8(share.path.length);
  for (const node of share.path) out.id(node);
  return out.u32(share.column.length).bytes(share.column).finish();
}

/** Decodes a share and computes its blob id. Use `verifyShare` to check that it really belongs to that blob. */
export function decodeShare(bytes: Uint8Array): Share {
  return decode(bytes, "share", (input) => {
    const commitments = readCommitments(input);
    const index = input.u16();
    const path = input.list(input.u8(), () => input.id());
    return { blob: blobId(commitments), index, column: input.bytes(input.u32()), path, commitments };
  });
}

function writeSignedTx(out: Writer, { tx, opProofs, ledgerProof }: SignedTx): Writer {
  writeMantleTx(out, tx);
  if (opProofs.length !== tx.ops.length)
    throw unencodableProofs(`there are ${opProofs.length} proofs for ${tx.ops.length} operations`);
  for (const proof of opProofs) {
    if (proof.type !== "ed25519")
      throw unencodableProofs("an operation has no proof, which only the genesis transaction allows");
    out.bytes(proof.signature, 64);
  }
  return out.bytes(ledgerProof, 128);
}

function unencodableProofs(what: string): CodedError {
  return new CodedError("NR-CHAIN-ENCODE", `can't encode the operations' proofs: ${what}`, {
    hint: "Sign every operation. The genesis transaction is sent as JSON, in the nodes' configuration.",
  });
}

function readSignedTx(input: Reader): SignedTx {
  const tx = readMantleTx(input);
  const opProofs = tx.ops.map((): OpProof => ({ type: "ed25519", signature: input.bytes(64) }));
  return { tx, opProofs, ledgerProof: input.bytes(128) };
}

function readMantleTx(input: Reader): MantleTx {
  const ops = input.list(input.u8(), () => readOp(input));
  const ledger = readLedgerTx(input);
  return { ops, ledger, executionGasPrice: input.u64(), storageGasPrice: input.u64() };
}

function readOp(input: Reader): Op {
  const opcode = input.u8();
  if (opcode === OPCODE.inscribe) {
    const channel = input.id();
    const inscription = input.bytes(input.u32());
    return { type: "inscribe", channel, inscription, parent: input.id(), signer: input.id() };
  }
  if (opcode === OPCODE.blob) {
    return {
      type: "blob",
      channel: input.id(),
      session: input.u64(),
      blob: input.id(),
      blobSize: input.u64(),
      storageGasPrice: input.u64(),
      parent: input.id(),
      signer: input.id(),
    };
  }
  throw input.malformed(`unknown opcode ${opcode}`);
}

function readLedgerTx(input: Reader): LedgerTx {
  const inputs = input.list(input.u8(), () => input.id());
  const outputs = input.list(input.u8(), () => ({ value: input.u64(), pk: input.id() }));
  return { inputs, outputs };
}

function readHeader(input: Reader): Header {
  const prefix = input.bytes(HEADER_PREFIX.length);
  if (!equalBytes(prefix, HEADER_PREFIX)) throw input.malformed("this is not a Bedrock header");
  const parent = input.id();
  const slot = input.safeInteger();
  const blockRoot = input.id();
  const voucher = input.id();
  const entropy = input.id();
  const proof = input.bytes(128);
  return { parent, slot, blockRoot, leadership: { proof, entropy, leaderKey: input.id(), voucher } };
}

function readCommitments(input: Reader): Commitments {
  return { root: input.id(), shares: input.u16(), needed: input.u16(), size: input.u32() };
}
