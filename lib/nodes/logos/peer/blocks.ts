/** The parts of the node's blocks that the test peer changes. It treats proofs and transactions as opaque bytes. */

import { bytesToHex, concatBytes } from "../../../core/bytes.ts";
import { decode } from "../../../model/chain/binary.ts";
import { Writer } from "../../../model/chain/encoding.ts";
import type { HeaderId, TxHash } from "../../../model/chain/types.ts";
import type { Offer, TrueBlock } from "../../../model/peer.ts";
import { domainHash } from "../transactions/transaction.ts";

/** The offsets of a header's fields. */
export const AT = {
  version: 0,
  parent: 1,
  slot: 33,
  root: 41,
  proof: 73,
  entropy: 201,
  key: 233,
  voucher: 265,
} as const;
const HEADER_BYTES = 297;
const SIGNATURE_BYTES = 64;

export interface SignedHeader {
  readonly header: Uint8Array;
  readonly signature: Uint8Array;
}

export interface BlockParts extends SignedHeader {
  readonly uncles: readonly SignedHeader[];
  readonly txs: readonly Uint8Array[];
}

export interface EncodedTx {
  readonly id: TxHash;
  readonly bytes: Uint8Array;
}

/** @throws CodedError NR-CHAIN-DECODE if the block has another format */
export function partsOf({ bytes }: Pick<TrueBlock, "bytes">): BlockParts {
  return decode(Buffer.from(bytes, "hex"), "block", (input) => {
    const signed = () => ({ header: input.bytes(HEADER_BYTES), signature: input.bytes(SIGNATURE_BYTES) });
    // The count is untrusted, so don't preallocate: the list grows only as items are read.
    const list = <Item>(read: () => Item) => {
      const items: Item[] = [];
      for (const count = input.safeInteger(); items.length < count; ) items.push(read());
      return items;
    };
    return { ...signed(), uncles: list(signed), txs: list(() => input.bytes(input.safeInteger())) };
  });
}

export function idOf(header: Uint8Array): HeaderId {
  return domainHash(
    "BLOCK_ID_V1",
    header.subarray(0, AT.proof),
    header.subarray(AT.voucher),
    header.subarray(AT.entropy, AT.key),
    header.subarray(AT.proof, AT.entropy),
    header.subarray(AT.key, AT.voucher),
  );
}

const joined = (uncles: readonly SignedHeader[]) =>
  concatBytes(...uncles.flatMap(({ header, signature }) => [header, signature]));

/** Returns the root of a body with at most two transactions. */
export function bodyRoot(uncles: readonly SignedHeader[], txs: readonly EncodedTx[]): string {
  const leaves = txs.map(({ id }) => Buffer.from(id, "hex"));
  const [first = new Uint8Array(32)] = leaves;
  const root = leaves.length > 1 ? Buffer.from(domainHash("", ...leaves), "hex") : first;
  return domainHash("BODY_ROOT_V1", Uint8Array.of(uncles.length), joined(uncles), root);
}

/** Encodes a block. Only an empty one has a gossip form: a proposal just names transactions that the node may lack. */
export function encoded({ header, signature, uncles, txs }: BlockParts): Offer {
  const block = new Writer().bytes(header).bytes(signature).u64(uncles.length).bytes(joined(uncles)).u64(txs.length);
  for (const tx of txs) block.u64(tx.length).bytes(tx);
  const download = bytesToHex(block.finish());
  if (txs.length > 0) return { id: idOf(header), download };
  const proposal = new Writer().bytes(header).u8(uncles.length).bytes(joined(uncles)).u16(0).bytes(signature);
  return { id: idOf(header), download, gossip: bytesToHex(proposal.finish()) };
}
