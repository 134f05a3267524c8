import { must } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import type { ChainInfo, HeaderId, MessageId, TxHash } from "../../model/chain/types.ts";
import type { EventData } from "../../model/events/events.ts";
import type { HeadChange, SeenBlock } from "../../model/feed.ts";

/** Every block seen on any branch, and the canonical chain through them. */
export class BlockTree {
  readonly #blocks = new Map<HeaderId, SeenBlock>();
  readonly #root: SeenBlock;
  /** Ids of the canonical blocks, indexed by their height above the root. */
  readonly #canonical: HeaderId[];
  readonly #txs = new Map<TxHash, SeenBlock[]>();
  readonly #messages = new Map<MessageId, SeenBlock[]>();

  /** @param root ancestor of all blocks: genesis, or another block that no reorganisation can remove */
  constructor(root: SeenBlock) {
    this.#root = root;
    this.#blocks.set(root.id, root);
    this.#canonical = [root.id];
  }

  has(id: HeaderId): boolean {
    return this.#blocks.has(id);
  }

  get(id: HeaderId): SeenBlock | undefined {
    return this.#blocks.get(id);
  }

  head(): SeenBlock {
    return must(this.#blocks.get(must(this.#canonical.at(-1), "canonical head")), "canonical head");
  }

  isCanonical(id: HeaderId): boolean {
    const block = this.#blocks.get(id);
    return block !== undefined && this.#canonical[block.height - this.#root.height] === id;
  }

  /** Returns the ancestor of `id` at `height`; undefined if `height` is above that block. */
  ancestorAt(id: HeaderId, height: number): HeaderId | undefined {
    let block = this.#blocks.get(id);
    while (block && block.height > height && !this.isCanonical(block.id)) block = this.#blocks.get(block.parent);
    if (!block || block.height < height) return undefined;
    return block.height === height ? block.id : this.#canonical[height - this.#root.height];
  }

  /** Adds a block whose parent is in the tree. */
  add(block: SeenBlock): void {
    this.#blocks.set(block.id, block);
    for (const tx of block.txs) getOrMake(this.#txs, tx, () => []).push(block);
    for (const message of block.messages) getOrMake(this.#messages, message.id, () => []).push(block);
  }

  txDepth(tx: TxHash): number | undefined {
    return this.#depth(this.#txs.get(tx));
  }

  messageDepth(message: MessageId): number | undefined {
    return this.#depth(this.#messages.get(message));
  }

  /** Makes the chain that ends in `tip` the canonical one. Returns undefined if it already is. */
  moveHead(tip: HeaderId): HeadChange | undefined {
    if (this.head().id === tip) return undefined;
    const added: SeenBlock[] = [];
    let cursor = must(this.#blocks.get(tip), `block ${tip}`);
    while (!this.isCanonical(cursor.id)) {
      added.push(cursor);
      cursor = must(this.#blocks.get(cursor.parent), `parent of block ${cursor.id}`);
    }
    const removed = this.#canonical
      .splice(cursor.height - this.#root.height + 1)
      .map((id) => must(this.#blocks.get(id), `block ${id}`));
    added.reverse();
    removed.reverse();
    for (const block of added) this.#canonical.push(block.id);
    return { removed, added };
  }

  #depth(blocks: readonly SeenBlock[] | undefined): number | undefined {
    const block = blocks?.find(({ id }) => this.isCanonical(id));
    return block && this.head().height - block.height;
  }
}

type Contradiction = Pick<EventData<"node.contradiction">, "about" | "said" | "seen">;

/** Finds contradictions between what a node reports about its tip and the blocks in the tree. */
export function contradictions({ tip: tipId, height, slot, lib }: ChainInfo, tree: BlockTree): Contradiction[] {
  const tip = tree.get(tipId);
  if (!tip) return [];
  const found: Contradiction[] = [];
  if (tip.height !== height) found.push({ about: "height", said: String(height), seen: String(tip.height) });
  if (tip.slot !== slot) found.push({ about: "slot", said: String(slot), seen: String(tip.slot) });
  const final = tree.get(lib);
  // If the node's last irreversible block isn't in the tree yet, a later poll checks it.
  if (final && tree.ancestorAt(tipId, final.height) !== lib) {
    found.push({ about: "lib", said: lib, seen: `${tree.ancestorAt(tipId, final.height)} at height ${final.height}` });
  }
  return found;
}
