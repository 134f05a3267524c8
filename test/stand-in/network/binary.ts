/** The binary forms of blocks, in which the test peer sends and gets them. They differ between the releases. */

import { leaderSecret } from "../chain/build.ts";
import { headerId, transactionHash } from "../chain/hashes.ts";
import type { Block, Header, Operation, Transaction } from "../chain/types.ts";
import { isChanged } from "../command/formats.ts";
import { hasForks, isSince, RECORDED } from "../command/version.ts";
import { fromHex, text, u8, u16, u64 } from "../crypto/bytes.ts";
import { ed25519Sign } from "../crypto/keys.ts";

export interface Signed {
  header: Header;
  /** The bytes that the leader has signed. */
  bytes: Buffer;
  signature: string;
}

export interface Received extends Signed {
  uncles: Signed[];
  transactions: Transaction[];
  transactionBytes: number;
}

const hasVersion = () => !isSince("0.3.0");
/**
 * The stand-in has no binary form of most operations. The test peer forwards transactions without parsing them, so JSON
 * is enough.
 */
const JSON_START = '{"hash"';

export class Input {
  private rest: Buffer;

  constructor(bytes: Buffer) {
    this.rest = bytes;
  }

  get left(): Buffer {
    return this.rest;
  }

  bytes(count: number): Buffer {
    if (count > this.rest.length) throw new Error("unexpected end of input");
    const taken = this.rest.subarray(0, count);
    this.rest = this.rest.subarray(count);
    return taken;
  }

  hex(count = 32): string {
    return this.bytes(count).toString("hex");
  }

  number(width: number): number {
    return this.bytes(width).reduceRight((sum, byte) => sum * 256 + byte, 0);
  }

  list<Item>(width: number, read: () => Item): Item[] {
    const items: Item[] = [];
    for (const count = this.number(width); items.length < count; ) items.push(read());
    return items;
  }
}

function headerBytes({ parent_block, slot, body_root, proof_of_leadership }: Header): Buffer {
  const { proof, entropy_contribution, leader_key, voucher_cm } = proof_of_leadership;
  const start = hasVersion() ? [u8(1), fromHex(parent_block), u64(slot)] : [u64(slot), fromHex(parent_block)];
  const fields = [...start, fromHex(body_root + proof + entropy_contribution + leader_key + voucher_cm)];
  return Buffer.concat(isChanged("header-order") ? fields.reverse() : fields);
}

export function encodeBlock({ header, transactions }: Block): Buffer {
  const bytes = headerBytes(header);
  const secret = leaderSecret(header.proof_of_leadership.entropy_contribution);
  const signature = fromHex(ed25519Sign(secret, bytes.toString("hex")));
  const txs = transactions.map(({ hash, ...rest }) => text(`${JSON.stringify({ hash, ...rest })}\n`));
  if (hasForks()) return Buffer.concat([bytes, u8(0), u16(txs.length), ...txs, signature]);
  const uncles = isSince(RECORDED) ? [u64(0)] : [];
  return Buffer.concat([bytes, signature, ...uncles, u64(txs.length), ...txs.flatMap((tx) => [u64(tx.length), tx])]);
}

function readHeader(input: Input): Omit<Signed, "signature"> {
  if (hasVersion() && input.number(1) !== 1) throw new Error("unknown version");
  const start = hasVersion()
    ? { parent_block: input.hex(), slot: input.number(8) }
    : { slot: input.number(8), parent_block: input.hex() };
  const body_root = input.hex();
  const [proof, entropy_contribution, leader_key, voucher_cm] = [input.hex(128), input.hex(), input.hex(), input.hex()];
  const fields = { ...start, body_root, proof_of_leadership: { proof, entropy_contribution, leader_key, voucher_cm } };
  const header = { id: headerId(fields), ...fields };
  return { header, bytes: headerBytes(header) };
}

const readSigned = (input: Input): Signed => ({ ...readHeader(input), signature: input.hex(64) });

/** Reads a stand-in's transaction, or one with a single inscription, which is all that the test peer makes. */
function readTransaction(input: Input): Transaction {
  if (input.left.subarray(0, JSON_START.length).toString() === JSON_START)
    return JSON.parse(input.bytes(input.left.indexOf("\n") + 1).toString());
  const digest = input.hex(hasForks() ? 32 : 0);
  if (input.hex(2) !== "0111") throw new Error("unknown operation");
  const [channel_id, inscription] = [input.hex(), input.hex(input.number(4))];
  const ops: Operation[] = [
    { opcode: 17, payload: { channel_id, inscription, parent: input.hex(), signer: input.hex() } },
  ];
  return { hash: transactionHash(ops, digest), ops, proofs: [{ Ed25519Sig: input.hex(64) }] };
}

/** Reads a proposal or a downloaded block. A proposal has the layout of the canonical blocks of 0.4. */
export function decodeBlock(bytes: Buffer, isProposal: boolean): Received {
  const input = new Input(bytes);
  const isCanonical = isProposal || hasForks();
  const start = isCanonical ? readHeader(input) : readSigned(input);
  const uncles = input.list(isCanonical ? 1 : 8, () => readSigned(input));
  const before = input.left.length;
  const transactions = input.list(isCanonical ? 2 : 8, () =>
    readTransaction(isCanonical ? input : new Input(input.bytes(input.number(8)))),
  );
  const transactionBytes = before - input.left.length;
  const signature = "signature" in start ? String(start.signature) : input.hex(64);
  if (input.left.length > 0) throw new Error("trailing bytes");
  return { ...start, signature, uncles, transactions, transactionBytes };
}
