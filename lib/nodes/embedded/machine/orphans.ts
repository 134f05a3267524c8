import { BoundedMap } from "../../../core/bounded-map.ts";
import { getOrMake } from "../../../core/get-or-make.ts";
import type { Block, HeaderId } from "../../../model/chain/types.ts";

/** The maximum number of orphans. The oldest are dropped first. */
const CAPACITY = 512;

/** A block from another node. */
export interface Arrival {
  readonly block: Block;
  readonly from: string;
  /** Whether to forward the block to neighbours if it is valid. True for gossip, false for blocks fetched by sync. */
  readonly relay: boolean;
  /** True if the block had to wait, during which time other blocks with the same id were ignored. */
  readonly waited?: boolean;
}

/** Blocks whose parent is not in the tree yet. */
export class Orphans {
  readonly #blocks = new BoundedMap<HeaderId, Arrival>(CAPACITY, ({ block }) => this.#unlink(block));
  readonly #children = new Map<HeaderId, Set<HeaderId>>();

  get size(): number {
    return this.#blocks.size;
  }

  has(id: HeaderId): boolean {
    return this.#blocks.has(id);
  }

  *blocks(): Iterable<Block> {
    for (const { block } of this.#blocks.values()) yield block;
  }

  add(arrival: Arrival): void {
    const { id, header } = arrival.block;
    getOrMake(this.#children, header.parent, () => new Set<HeaderId>()).add(id);
    this.#blocks.set(id, arrival);
  }

  #unlink(block: Block): void {
    const siblings = this.#children.get(block.header.parent);
    siblings?.delete(block.id);
    if (siblings?.size === 0) this.#children.delete(block.header.parent);
  }

  /** Returns the id of an orphan's nearest ancestor that hasn't arrived yet. */
  missingBelow(id: HeaderId): HeaderId {
    let missing = id;
    for (let orphan = this.#blocks.get(id); orphan; orphan = this.#blocks.get(missing)) {
      missing = orphan.block.header.parent;
    }
    return missing;
  }

  /** Removes and returns the blocks that wait for this parent. */
  takeChildren(parent: HeaderId): Arrival[] {
    const taken: Arrival[] = [];
    for (const id of this.#children.get(parent) ?? []) {
      const orphan = this.#blocks.get(id);
      if (orphan) taken.push(orphan);
      this.#blocks.delete(id);
    }
    this.#children.delete(parent);
    return taken;
  }

  /** Returns the length of the longest chain of orphans on top of a block. */
  depthAbove(parent: HeaderId): number {
    let depth = 0;
    let row = [...(this.#children.get(parent) ?? [])];
    while (row.length > 0) {
      depth++;
      row = row.flatMap((id) => [...(this.#children.get(id) ?? [])]);
    }
    return depth;
  }
}
