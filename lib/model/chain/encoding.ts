import { CodedError } from "../../core/errors.ts";
import { sumBy } from "../../core/statistics/sum.ts";
import type { Commitments, Header, Hex32, MantleTx, NoteId, NotePublicKey, Op, SignedTx } from "./types.ts";

/**
 * The binary formats that are hashed. All are little-endian and the same as the real node's.
 * `binary.ts` decodes them and adds the formats that are sent but never hashed.
 */

/** The maximum number of operations, inputs or outputs in a transaction: each count is encoded as one byte. */
export const MAX_COUNT = 255;
/** The maximum number of transactions in a block. */
export const MAX_BLOCK_TXS = 1_024;

/** Opcodes of the operations that the embedded node supports. */
export const OPCODE = { inscribe: 0x00, blob: 0x01 } as const;

export const U64_END = 2n ** 64n;
const LOWER_HEX = /^[0-9a-f]*$/;

/** Appends little-endian values to a growing buffer. */
export class Writer {
  #bytes = Buffer.allocUnsafe(256);
  #length = 0;

  u8(value: number): this {
    this.#checkRange(value, 0xff, "u8");
    const at = this.#grow(1);
    this.#bytes[at] = value;
    return this;
  }

  u16(value: number): this {
    this.#checkRange(value, 0xffff, "u16");
    const at = this.#grow(2);
    this.#bytes.writeUInt16LE(value, at);
    return this;
  }

  u32(value: number): this {
    this.#checkRange(value, 0xffff_ffff, "u32");
    const at = this.#grow(4);
    this.#bytes.writeUInt32LE(value, at);
    return this;
  }

  u64(value: bigint | number): this {
    if (typeof value === "number") this.#checkRange(value, Number.MAX_SAFE_INTEGER, "u64");
    if (value < 0 || value >= U64_END) throw unencodable(`${value} is not a u64`);
    if (value <= 0xffff_ffff) return this.u32(Number(value)).u32(0);
    const at = this.#grow(8);
    this.#bytes.writeBigUInt64LE(BigInt(value), at);
    return this;
  }

  bytes(bytes: Uint8Array, length: number = bytes.length): this {
    if (bytes.length !== length) throw unencodable(`${bytes.length} bytes instead of ${length}`);
    const at = this.#grow(length);
    this.#bytes.set(bytes, at);
    return this;
  }

  /** Writes 32 bytes, given in hex. */
  id(hex: Hex32): this {
    if (hex.length !== 64) throw unencodable(`"${hex}" is not 64 hex digits`);
    if (!LOWER_HEX.test(hex)) throw unencodable(`"${hex}" is not lower-case hex`);
    const at = this.#grow(32);
    this.#bytes.write(hex, at, 32, "hex");
    return this;
  }

  /** Writes the length of a list as one byte. */
  count(length: number, what: string): this {
    if (length > MAX_COUNT) throw unencodable(`${length} ${what}, but a transaction holds at most ${MAX_COUNT}`);
    return this.u8(length);
  }

  /** Empties the writer but keeps its buffer. */
  reset(): this {
    this.#length = 0;
    return this;
  }

  /** Fills in the u32 length prefix reserved at `from` with the number of bytes written after it. */
  lengthAt(from: number): this {
    this.#bytes.writeUInt32LE(this.#length - from - 4, from);
    return this;
  }

  get length(): number {
    return this.#length;
  }

  /** Returns the written bytes without copying them. They are only valid until the next write. */
  written(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  finish(): Uint8Array {
    return new Uint8Array(this.written());
  }

  #checkRange(value: number, max: number, what: string): void {
    if (!Number.isSafeInteger(value) || value < 0 || value > max) throw unencodable(`${value} is not a ${what}`);
  }

  /** Reserves `by` bytes and returns their position. This may reallocate the buffer, so call it first. */
  #grow(by: number): number {
    const at = this.#length;
    this.#length += by;
    if (this.#length > this.#bytes.length) {
      const larger = Buffer.alloc(Math.max(this.#length, 2 * this.#bytes.length));
      larger.set(this.#bytes);
      this.#bytes = larger;
    }
    return at;
  }
}

function unencodable(what: string): CodedError {
  return new CodedError("NR-CHAIN-ENCODE", `can't encode: ${what}`, {
    hint: "Create the value with the functions in lib/model/chain, which respect the limits of the format.",
  });
}

/** The integer type of list counts. Only the genesis transaction needs more than a byte. */
type CountWidth = "u8" | "u32";

function writeCount(out: Writer, length: number, what: string, width: CountWidth): Writer {
  return width === "u8" ? out.count(length, what) : out.u32(length);
}

/** Writes an operation without its opcode. A message id is the hash of these bytes. */
export function writeOpPayload(out: Writer, op: Op): Writer {
  out.id(op.channel);
  if (op.type === "inscribe") {
    out.u32(op.inscription.length).bytes(op.inscription);
  } else {
    out.u64(op.session).id(op.blob).u64(op.blobSize).u64(op.storageGasPrice);
  }
  return out.id(op.parent).id(op.signer);
}

/** The notes that a transaction spends and creates. In the JSON of real nodes, values are numbers. */
export interface Transfer {
  readonly inputs: readonly NoteId[];
  readonly outputs: readonly { readonly value: bigint | number; readonly pk: NotePublicKey }[];
}

export function writeLedgerTx(out: Writer, ledger: Transfer, width: CountWidth = "u8"): Writer {
  writeCount(out, ledger.inputs.length, "inputs", width);
  for (const input of ledger.inputs) out.id(input);
  writeCount(out, ledger.outputs.length, "outputs", width);
  for (const note of ledger.outputs) out.u64(note.value).id(note.pk);
  return out;
}

export function writeMantleTx(out: Writer, tx: MantleTx, width: CountWidth = "u8"): Writer {
  writeCount(out, tx.ops.length, "operations", width);
  for (const op of tx.ops) writeOpPayload(out.u8(OPCODE[op.type]), op);
  return writeLedgerTx(out, tx.ledger, width).u64(tx.executionGasPrice).u64(tx.storageGasPrice);
}

/** Returns the length of a transaction's encoding with its proofs, in bytes. */
export function signedTxBytes({ tx, opProofs, ledgerProof }: SignedTx): number {
  const { ops, ledger } = tx;
  const opsBytes = sumBy(ops, (op) => (op.type === "inscribe" ? 101 + op.inscription.length : 153));
  const ledgerBytes = 32 * ledger.inputs.length + 40 * ledger.outputs.length;
  return 3 + opsBytes + ledgerBytes + 16 + 64 * opProofs.length + ledgerProof.length;
}

/** The start of a header's encoding: domain and version 1, "Bedrock". */
export const HEADER_PREFIX = Uint8Array.of(...new TextEncoder().encode("BLOCK_ID_V1"), 0x01);

/** Writes a header's fields in the order in which they are hashed and sent. */
export function writeHeader(out: Writer, header: Header): Writer {
  const { proof, entropy, leaderKey, voucher } = header.leadership;
  return out
    .bytes(HEADER_PREFIX)
    .id(header.parent)
    .u64(header.slot)
    .id(header.blockRoot)
    .id(voucher)
    .id(entropy)
    .bytes(proof, 128)
    .id(leaderKey);
}

/** Writes a blob's commitments. The blob's id is the hash of these bytes. */
export function writeCommitments(out: Writer, commitments: Commitments): Writer {
  return out.id(commitments.root).u16(commitments.shares).u16(commitments.needed).u32(commitments.size);
}
