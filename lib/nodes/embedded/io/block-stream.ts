import { once } from "node:events";

/** Publishes blocks to subscribers. */
export class BlockStream<Block> {
  readonly #listeners = new Set<(block: Block) => void>();

  publish(blocks: readonly Block[]): void {
    for (const block of blocks) for (const listener of this.#listeners) listener(block);
  }

  /** Calls the listener for each block that is published from now on, until the signal aborts. */
  async follow(listener: (block: Block) => void, signal: AbortSignal): Promise<void> {
    this.#listeners.add(listener);
    if (!signal.aborted) await once(signal, "abort");
    this.#listeners.delete(listener);
  }
}
