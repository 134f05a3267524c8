import { CodedError } from "../../core/errors.ts";
import type { HeaderId } from "../../model/chain/types.ts";
import type { BlockOutline } from "../../model/feed.ts";
import type { NodeClient } from "../../model/node/node-client.ts";

/** Number of blocks that are requested at a time. The node may serve other people too. */
const AT_ONCE = 8;
/** At most this many block ids are used from one answer. The rest are requested again if they are needed. */
const MOST_LISTED = 2_048;

/**
 * Reads the blocks between a node's tip and its final block. A block names only its parent, so following 1,000 of them
 * takes 1,000 round trips. A node also lists up to 512 ids in one answer, and those blocks are fetched side by side.
 */
export class RecentBlocks {
  readonly blocks = new Map<HeaderId, BlockOutline>();
  readonly #signal: AbortSignal;
  /** Nodes that returned no list of block ids, for instance because a proxy in front of them blocks that route. */
  readonly #withoutLists = new Set<NodeClient>();

  constructor(signal: AbortSignal) {
    this.#signal = signal;
  }

  /** Returns a block, or null if the node doesn't have it. Also prefetches the block's nearest non-final ancestors. */
  async read(client: NodeClient, id: HeaderId, lib: HeaderId): Promise<BlockOutline | null> {
    if (!this.blocks.has(id)) {
      const ids = new Set([id, ...(await this.#ancestors(client, id, lib))]);
      await this.#fetch(
        client,
        [...ids].filter((each) => each !== lib && !this.blocks.has(each)),
      );
    }
    return this.blocks.get(id) ?? null;
  }

  async #ancestors(client: NodeClient, from: HeaderId, to: HeaderId): Promise<readonly HeaderId[]> {
    if (this.#withoutLists.has(client)) return [];
    try {
      return (await client.headers({ from, to }, { signal: this.#signal })).slice(0, MOST_LISTED);
    } catch (thrown) {
      if (this.#signal.aborted || !(thrown instanceof CodedError)) throw thrown;
      this.#withoutLists.add(client);
      return [];
    }
  }

  async #fetch(client: NodeClient, ids: readonly HeaderId[]): Promise<void> {
    const waiting = [...ids];
    const work = async () => {
      for (let id = waiting.shift(); id !== undefined; id = waiting.shift()) {
        const block = await client.outline(id, { signal: this.#signal });
        if (block) this.blocks.set(id, block);
      }
    };
    // If one download fails, empty the queue so that the other workers stop too.
    await Promise.all(Array.from({ length: AT_ONCE }, work)).finally(() => waiting.splice(0));
  }
}
