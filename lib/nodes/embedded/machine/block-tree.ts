import { must } from "../../../core/errors.ts";
import type { Block, ConsensusParams, Genesis, HeaderId } from "../../../model/chain/types.ts";
import type { ChainState } from "./chain-state.ts";

/** The maximum number of ids in a response about headers, as in the real node. */
const MAX_HEADERS = 512;

export interface TreeNode {
  readonly id: HeaderId;
  readonly parent: HeaderId | null;
  readonly height: number;
  readonly slot: number;
  /** Null for the genesis, which has no block. */
  readonly block: Block | null;
  readonly children: TreeNode[];
  /** The state after this block. It is null below the LIB, where no more blocks can be added. */
  state: ChainState | null;
}

/** A change of the canonical chain. */
export interface HeadMove {
  /** Blocks that left the canonical chain, newest first. */
  readonly removed: readonly TreeNode[];
  /** Blocks that joined the canonical chain, oldest first. */
  readonly added: readonly TreeNode[];
  /** Blocks that became final, oldest first. */
  readonly finalised: readonly TreeNode[];
}

/**
 * All blocks with a known path to genesis, the canonical tip, and the last irreversible block (LIB). The LIB is the
 * tip's k-th ancestor and never moves back. Forks from below the LIB are cut off: stored, but no longer in the tree.
 */
export class BlockTree {
  readonly #params: Pick<ConsensusParams, "k" | "tieBreak">;
  /** Final blocks and the live tree above them. */
  readonly #nodes = new Map<HeaderId, TreeNode>();
  /** Blocks of forks that finality cut off. */
  readonly #stored = new Map<HeaderId, Block>();
  /** Final ids by height. */
  readonly #final: HeaderId[] = [];
  #tip: TreeNode;
  #lib: TreeNode;

  constructor(genesis: Genesis, state: ChainState, params: Pick<ConsensusParams, "k" | "tieBreak">) {
    this.#params = params;
    const root: TreeNode = { id: genesis.id, parent: null, height: 0, slot: 0, block: null, children: [], state };
    this.#nodes.set(root.id, root);
    this.#final.push(root.id);
    this.#tip = root;
    this.#lib = root;
  }

  get tip(): TreeNode {
    return this.#tip;
  }

  get lib(): TreeNode {
    return this.#lib;
  }

  /** Looks up a block in the tree, whether or not it is final. */
  get(id: HeaderId): TreeNode | undefined {
    return this.#nodes.get(id);
  }

  /** True if the block is in the tree or stored. */
  has(id: HeaderId): boolean {
    return this.#nodes.has(id) || this.#stored.has(id);
  }

  /** Returns a block of any fork; null for unknown ids and genesis. */
  block(id: HeaderId): Block | null {
    return this.#nodes.get(id)?.block ?? this.#stored.get(id) ?? null;
  }

  /** True if new blocks can still be built on this block. */
  isLive(id: HeaderId): boolean {
    return this.#nodes.get(id)?.state != null;
  }

  /** Returns the id of the final block at a height, if there is one yet. */
  finalAt(height: number): HeaderId | undefined {
    return this.#final[height];
  }

  stateOf(node: TreeNode): ChainState {
    return must(node.state, `the state of live block ${node.id}`);
  }

  parentOf(node: TreeNode): TreeNode {
    return must(this.#nodes.get(node.parent ?? ""), `the parent of block ${node.id}`);
  }

  /** Returns the live blocks without children. */
  branchTips(): HeaderId[] {
    const tips: HeaderId[] = [];
    const open = [this.#lib];
    for (let node = open.pop(); node; node = open.pop()) {
      if (node.children.length === 0) tips.push(node.id);
      open.push(...node.children);
    }
    return tips;
  }

  /** Returns the ids from `from` back to `to` or the LIB, newest first. */
  headers(from: HeaderId = this.#tip.id, to?: HeaderId): readonly HeaderId[] {
    const ids: HeaderId[] = [];
    let node = this.#nodes.get(from);
    while (node?.state && ids.length < MAX_HEADERS) {
      ids.push(node.id);
      if (node.id === to || node === this.#lib) break;
      node = this.parentOf(node);
    }
    return ids;
  }

  /** Adds a block on a live parent. Only {@link consider} moves the tip. */
  add(block: Block, state: ChainState): TreeNode {
    const parent = must(this.#nodes.get(block.header.parent), `the parent of block ${block.id}`);
    const { id, header } = block;
    const place = { parent: parent.id, height: parent.height + 1, slot: header.slot };
    const node: TreeNode = { id, ...place, block, children: [], state };
    parent.children.push(node);
    this.#nodes.set(node.id, node);
    return node;
  }

  /** Stores a block from a fork that finality has cut off. */
  store(block: Block): void {
    this.#stored.set(block.id, block);
  }

  /** Makes `node` the tip if the fork choice prefers its chain. Returns null if it doesn't. */
  consider(node: TreeNode): HeadMove | null {
    return this.#prefers(node) ? this.moveTo(node) : null;
  }

  #prefers(node: TreeNode): boolean {
    const tip = this.#tip;
    if (node.height !== tip.height) return node.height > tip.height;
    return this.#params.tieBreak === "smaller-id" && node.id < tip.id;
  }

  /** Makes a live block the tip and its k-th ancestor final. */
  moveTo(node: TreeNode): HeadMove {
    const removed: TreeNode[] = [];
    const added: TreeNode[] = [];
    let left = this.#tip;
    let joined = node;
    while (left !== joined) {
      if (left.height >= joined.height) {
        removed.push(left);
        left = this.parentOf(left);
      } else {
        added.push(joined);
        joined = this.parentOf(joined);
      }
    }
    this.#tip = node;
    return { removed, added: added.reverse(), finalised: this.finalise(node.height - this.#params.k) };
  }

  /**
   * Makes the tip's ancestor at `height` the LIB, unless the LIB is already that high. Returns the newly final blocks.
   */
  finalise(height: number): TreeNode[] {
    const path: TreeNode[] = [];
    let node = this.#tip;
    while (node.height > this.#lib.height) {
      if (node.height <= height) path.push(node);
      node = this.parentOf(node);
    }
    for (const next of path.reverse()) {
      for (const sibling of this.#lib.children) if (sibling !== next) this.#cutOff(sibling);
      this.#lib.children.splice(0, this.#lib.children.length, next);
      this.#lib.state = null;
      this.#lib = next;
      this.#final.push(next.id);
    }
    return path;
  }

  #cutOff(root: TreeNode): void {
    const open = [root];
    for (let node = open.pop(); node; node = open.pop()) {
      this.#nodes.delete(node.id);
      node.state = null;
      if (node.block) this.#stored.set(node.id, node.block);
      open.push(...node.children);
    }
  }

  /** True if `ancestor` is `node` or lies between genesis and `node`. Both must be in the tree. */
  isAncestor(ancestor: TreeNode, node: TreeNode): boolean {
    return this.#ancestorAt(node, ancestor.height) === ancestor.id;
  }

  /** Returns the id of the ancestor at `height`; undefined above `node`. */
  #ancestorAt(node: TreeNode, height: number): HeaderId | undefined {
    if (height > node.height) return undefined;
    if (height < this.#final.length) return this.#final[height];
    let at = node;
    while (at.height > height) at = this.parentOf(at);
    return at.id;
  }

  /** Returns the first `limit` nodes on the path from `ancestor`, which is excluded, to `node`, oldest first. */
  pathFrom(ancestor: TreeNode, node: TreeNode, limit: number): TreeNode[] {
    const end = Math.min(node.height, ancestor.height + limit);
    const live: TreeNode[] = [];
    const lowestLive = Math.max(ancestor.height + 1, this.#final.length);
    for (let at = node; at.height >= lowestLive; at = this.parentOf(at)) if (at.height <= end) live.push(at);
    const path: TreeNode[] = [];
    for (let height = ancestor.height + 1; height <= end && height < this.#final.length; height++) {
      path.push(must(this.#nodes.get(this.#final[height] as HeaderId), `the final block at height ${height}`));
    }
    return [...path, ...live.reverse()];
  }
}
