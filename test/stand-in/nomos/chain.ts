import { fromHex, hash, text, u8, u64, ZERO } from "../crypto/bytes.ts";
import { Ledger } from "./ledger.ts";
import { hashOf, type Transaction } from "./transaction.ts";

/** All nodes sign with the all-zero key. */
const LEADER = "3b6a27bcceb6a42d62a3a8d02a6f0d73653215771de243a63ac048a18b59da29";
const zeros = (length: number): number[] => Array.from({ length }, () => 0);

const headerId = (parent: string, slot: number, root: string, leader: string): string =>
  hash(
    text("BLOCK_ID_V1"),
    u8(1),
    fromHex(parent),
    u64(slot),
    fromHex(root + ZERO + ZERO),
    Buffer.alloc(128),
    fromHex(leader),
  );

function merkleRoot(hashes: string[]): string {
  const size = 2 ** Math.ceil(Math.log2(Math.max(1, hashes.length)));
  let row = Array.from({ length: size }, (_, index) => hash(fromHex(hashes[index] ?? ZERO)));
  while (row.length > 1) {
    row = row.filter((_, index) => index % 2 === 0).map((left, index) => hash(fromHex(left + row[2 * index + 1])));
  }
  return row[0] as string;
}

export interface Block {
  id: string;
  parent: string;
  slot: number;
  height: number;
  txs: Transaction[];
}

/** One node's view of the chain. The longest chain wins; on a tie, the one seen first does. */
export class Chain {
  readonly blocks = new Map<string, Block>();
  readonly mempool = new Map<string, Transaction>();
  readonly #genesis: Transaction;
  readonly #k: number;
  tip: Block;

  constructor(genesis: Transaction, k: number) {
    const id = headerId(ZERO, 0, hashOf(genesis), ZERO);
    this.tip = { id, parent: ZERO, slot: 0, height: 0, txs: [] };
    this.blocks.set(id, this.tip);
    this.#genesis = genesis;
    this.#k = k;
  }

  /** Returns the blocks from the tip back to the first one. */
  path(): Block[] {
    const path: Block[] = [];
    for (let block: Block | undefined = this.tip; block; block = this.blocks.get(block.parent)) path.push(block);
    return path;
  }

  get lib(): Block {
    return this.path()[Math.min(this.#k, this.tip.height)] as Block;
  }

  add(block: Block): void {
    this.blocks.set(block.id, block);
    if (block.height <= this.tip.height) return;
    this.tip = block;
    for (const tx of block.txs) this.mempool.delete(hashOf(tx));
  }

  /** Builds a block from all valid transactions. Invalid ones are silently dropped from the mempool. */
  propose(slot: number): void {
    const ledger = new Ledger(this.#genesis);
    for (const { txs } of this.path().reverse()) for (const tx of txs) ledger.apply(tx);
    const txs = [...this.mempool.values()].filter((tx) => ledger.apply(tx));
    this.mempool.clear();
    const { id: parent, height } = this.tip;
    this.add({
      id: headerId(parent, slot, merkleRoot(txs.map(hashOf)), LEADER),
      parent,
      slot,
      height: height + 1,
      txs,
    });
    // The real node colours its log even in a file, and writes an id as a list of bytes.
    const head = `\x1b[2m${new Date().toISOString()}\x1b[0m \x1b[32m INFO\x1b[0m \x1b[2mchain_leader\x1b[0m\x1b[2m:\x1b[0m`;
    const id = `HeaderId([${[...fromHex(this.tip.id)].join(", ")}])`;
    console.log(`${head} proposed block with id ${id} containing ${txs.length} transactions (0 removed)`);
  }
}

/** Returns a block in the node's JSON format, which doesn't include its id. */
export function blockJson({ parent, slot, txs }: Block): unknown {
  const proof_of_leadership = { proof: zeros(128), entropy_contribution: ZERO, leader_key: LEADER, voucher_cm: ZERO };
  const block_root = merkleRoot(txs.map(hashOf));
  const header = { version: "Bedrock", parent_block: parent, slot, block_root, proof_of_leadership };
  return { header, signature: zeros(64), transactions: txs };
}
