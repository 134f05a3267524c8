/** The parts of the node's blocks that the test peer changes. It treats proofs and transactions as opaque bytes. */

import { bytesToHex, concatBytes } from "../../../core/bytes.ts";
import { must } from "../../../core/errors.ts";
import { attempt } from "../../../host/files/attempt.ts";
import { decode, type Reader } from "../../../model/chain/binary.ts";
import { Writer } from "../../../model/chain/encoding.ts";
import { verifySignature } from "../../../model/chain/keys.ts";
import type { HeaderId, TxHash } from "../../../model/chain/types.ts";
import type { Offer, TrueBlock } from "../../../model/peer.ts";
import { domainHash } from "../transactions/transaction.ts";

const FIELD_BYTES = {
  version: 1,
  parent: 32,
  slot: 8,
  fingerprint: 2,
  root: 32,
  proof: 128,
  entropy: 32,
  key: 32,
  voucher: 32,
  reward: 8,
};
type Field = keyof typeof FIELD_BYTES;
const SIGNATURE_BYTES = 64;

/** The fields of a header. A field that the build's headers lack is empty. */
export type Header = Readonly<Record<Field, Uint8Array>>;

export interface SignedHeader {
  readonly header: Header;
  readonly signature: Uint8Array;
}

export interface BlockParts extends SignedHeader {
  readonly format: Format;
  readonly uncles: readonly SignedHeader[];
  readonly txs: readonly Uint8Array[];
}

export interface EncodedTx {
  readonly id: TxHash;
  readonly bytes: Uint8Array;
}

/** How a build encodes the blocks of a download. */
interface Format {
  /** The order of a header's fields. */
  readonly fields: readonly Field[];
  readonly encoding: "bincode" | "canonical";
}

const LAST_FIELDS = ["root", "proof", "entropy", "key", "voucher"] as const;
/** With private notes, a header has no key, and the commitment of the leader's reward stands in place of the voucher. */
const UNSIGNED_FIELDS = ["root", "proof", "entropy", "voucher", "reward"] as const;
/** The formats of August 2026, of releases 0.3, 0.4 and 0.5.0-rc.1, and of master. A block shows which one its build has. */
const FORMATS: readonly Format[] = [
  { fields: ["version", "parent", "slot", ...LAST_FIELDS], encoding: "bincode" },
  { fields: ["slot", "parent", ...LAST_FIELDS], encoding: "bincode" },
  { fields: ["slot", "parent", ...LAST_FIELDS], encoding: "canonical" },
  { fields: ["version", "parent", "slot", ...UNSIGNED_FIELDS], encoding: "canonical" },
  { fields: ["slot", "fingerprint", "parent", ...UNSIGNED_FIELDS], encoding: "canonical" },
];

export const isSigned = ({ fields }: Format) => fields.includes("key");

function read(bytes: Uint8Array, format: Format): BlockParts {
  const signatureBytes = isSigned(format) ? SIGNATURE_BYTES : 0;
  return decode(bytes, "block", (input) => {
    const signed = () => ({ header: readHeader(input, format), signature: input.bytes(signatureBytes) });
    // The count is untrusted, so don't preallocate: the list grows only as items are read.
    const list = <Item>(count: number, readItem: (index: number) => Item) => {
      const items: Item[] = [];
      while (items.length < count) items.push(readItem(items.length));
      return items;
    };
    if (format.encoding === "bincode") {
      const start = { format, ...signed(), uncles: list(input.safeInteger(), signed) };
      return { ...start, txs: list(input.safeInteger(), () => input.bytes(input.safeInteger())) };
    }
    const start = { format, header: readHeader(input, format), uncles: list(input.u8(), signed) };
    // In this format, transactions have no length prefix, so they can't be told apart. The test peer only passes them
    // on, so it stores the bytes of all of them as the first one.
    const txs = list(input.u16(), () => input.bytes(Math.max(0, input.left - signatureBytes)));
    return { ...start, txs, signature: input.bytes(signatureBytes) };
  });
}

function readHeader(input: Reader, { fields }: Format): Header {
  const entries = fields.map((field) => [field, input.bytes(FIELD_BYTES[field])]);
  return Object.fromEntries([...Object.keys(FIELD_BYTES).map((field) => [field, new Uint8Array()]), ...entries]);
}

/**
 * Decodes a block by trying each known format, and picks the one that gives the expected id and a valid signature.
 * Returns null if no format does.
 */
export function readBlock({ id, bytes }: Pick<TrueBlock, "id" | "bytes">): BlockParts | null {
  for (const format of FORMATS) {
    const parts = attempt(() => read(Buffer.from(bytes, "hex"), format), ["NR-CHAIN-DECODE"]);
    if (!parts || idOf(parts.header) !== id) continue;
    if (
      !isSigned(format) ||
      verifySignature(bytesToHex(parts.header.key), headerBytes(parts.header, format), parts.signature)
    )
      return parts;
  }
  return null;
}

export const partsOf = (block: TrueBlock): BlockParts => must(readBlock(block), `the format of block ${block.id}`);

/** Returns the bytes that a leader signs. */
export function headerBytes(header: Header, { fields }: Format): Uint8Array {
  return concatBytes(...fields.map((field) => header[field]));
}

/** The id of an unsigned header leaves out the proof, because the proof is bound to the id. */
function idOf({ version, parent, slot, fingerprint, root, voucher, reward, entropy, proof, key }: Header): HeaderId {
  const signed = key.length > 0 ? [proof, key] : [];
  return domainHash("BLOCK_ID_V1", version, parent, slot, fingerprint, root, voucher, reward, entropy, ...signed);
}

const joined = (uncles: readonly SignedHeader[], format: Format) =>
  concatBytes(...uncles.flatMap(({ header, signature }) => [headerBytes(header, format), signature]));

/** Returns the root of a body with at most two transactions. */
export function bodyRoot(uncles: readonly SignedHeader[], txs: readonly EncodedTx[], format: Format): string {
  const leaves = txs.map(({ id }) => Buffer.from(id, "hex"));
  const [first = new Uint8Array(32)] = leaves;
  const root = leaves.length > 1 ? Buffer.from(domainHash("", ...leaves), "hex") : first;
  return domainHash("BODY_ROOT_V1", Uint8Array.of(uncles.length), joined(uncles, format), root);
}

/**
 * Encodes a block for download and for gossip. Only an empty block gets a gossip form, because a gossiped proposal only
 * names its transactions, and the node may not have them.
 */
export function encoded({ format, header, signature, uncles, txs }: BlockParts): Offer {
  const [head, others] = [headerBytes(header, format), joined(uncles, format)];
  // In every format, the gossiped proposal for an empty block is the same as the block's canonical encoding.
  const canonical = new Writer().bytes(head).u8(uncles.length).bytes(others).u16(txs.length);
  const bincode = new Writer().bytes(head).bytes(signature).u64(uncles.length).bytes(others).u64(txs.length);
  for (const tx of txs) {
    canonical.bytes(tx);
    bincode.u64(tx.length).bytes(tx);
  }
  const forms = { canonical: canonical.bytes(signature).finish(), bincode: bincode.finish() };
  const download = bytesToHex(forms[format.encoding]);
  return { id: idOf(header), download, ...(txs.length === 0 && { gossip: bytesToHex(forms.canonical) }) };
}
