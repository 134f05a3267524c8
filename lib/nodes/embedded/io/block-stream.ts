import { once } from "node:events";
import type { HeaderId } from "../../../model/chain/types.ts";
import type { Machine } from "../machine/machine.ts";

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

/** A block that can no longer be reverted. */
export interface FinalBlock {
  readonly id: HeaderId;
  readonly height: number;
}

/** Returns the blocks after `old` up to `lib`, oldest first. */
export function finalSince(machine: Machine, old: FinalBlock, lib: HeaderId): FinalBlock[] {
  const ids: HeaderId[] = [];
  for (let id: HeaderId | undefined = lib; id !== undefined && id !== old.id; ) {
    ids.push(id);
    id = machine.block(id)?.header.parent;
  }
  return ids.reverse().map((id, i) => ({ id, height: old.height + 1 + i }));
}
