import { must } from "../../../../lib/core/errors.ts";
import type { BlockFeed, HeadChange } from "../../../../lib/model/feed.ts";
import { BlockTree } from "../../../../lib/runner/feed/block-tree.ts";

/** A chain that a test grows block by block. */
export class ScriptedChain {
  readonly #tree = new BlockTree({ id: "0", parent: "", height: 0, slot: 0, txs: [], messages: [] });
  /** The ids of the canonical blocks, by height. */
  readonly #ids = ["0"];
  #made = 0;
  readonly feed = { head: () => this.#tree.head(), txDepth: (tx: string) => this.#tree.txDepth(tx) } as BlockFeed;

  /** Adds blocks with these transactions. */
  grow(...blocks: readonly (readonly { readonly tx: string }[])[]): HeadChange {
    for (const txs of blocks) {
      const [id, height] = [`${++this.#made}`, this.#ids.length];
      const parent = must(this.#ids.at(-1), "a parent");
      this.#tree.add({ id, parent, height, slot: height, txs: txs.map(({ tx }) => tx), messages: [] });
      this.#ids.push(id);
    }
    return must(this.#tree.moveHead(`${this.#made}`), "a new head");
  }

  /** Lets the next blocks build on the block at this height. */
  forkAt(height: number): this {
    this.#ids.length = height + 1;
    return this;
  }
}
