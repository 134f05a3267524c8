import type { Block } from "../../../model/chain/types.ts";
import type { BlockTree, HeadMove, TreeNode } from "./block-tree.ts";
import type { ChainState } from "./chain-state.ts";
import type { Mempool } from "./mempool.ts";
import type { Outbox } from "./outbox.ts";

const LOG = "cryptarchia::service";

/** Adds blocks to the tree and updates the mempool when the canonical chain changes. */
export class Chain {
  readonly tree: BlockTree;
  readonly #mempool: Mempool;
  readonly #outbox: Outbox;
  /** Counters for metrics, since the node started. */
  added = 0;
  addedTxs = 0;
  reorgs = 0;

  constructor(tree: BlockTree, mempool: Mempool, outbox: Outbox) {
    this.tree = tree;
    this.#mempool = mempool;
    this.#outbox = outbox;
  }

  /** Persists a valid block, adds it to its live parent, and moves the tip if the fork choice prefers the new chain. */
  add(block: Block, state: ChainState): TreeNode {
    const node = this.tree.add(block, state);
    this.added++;
    this.addedTxs += block.txs.length;
    this.#outbox.persist({ type: "block", block, height: node.height });
    const move = this.tree.consider(node);
    if (move) this.#follow(move);
    this.#outbox.applied({ block: block.id, parent: block.header.parent, tip: this.tree.tip.id });
    return node;
  }

  #follow(move: HeadMove): void {
    const { tip, lib } = this.tree;
    this.#outbox.persist({ type: "tip", tip: tip.id, lib: lib.id });
    this.#mempool.follow(move, this.tree.stateOf(tip), this.tree.stateOf(lib));
    const { removed, added, finalised } = move;
    if (removed.length > 0) {
      this.reorgs++;
      const text = `chain reorganised to block 0x${tip.id} at height ${tip.height}: ${removed.length} blocks removed, ${added.length} added`;
      this.#outbox.log("INFO", LOG, text);
    }
    for (const node of finalised) {
      this.#outbox.log("INFO", LOG, `block 0x${node.id} at height ${node.height} is final`);
    }
  }
}
