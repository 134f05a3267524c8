import type { HeaderId } from "../../model/chain/types.ts";
import { BlockStream, type FinalBlock, finalSince } from "../../nodes/embedded/io/block-stream.ts";
import type { Machine } from "../../nodes/embedded/machine/machine.ts";

/** The stream of a simulated node's final blocks. They are tracked only once it has a subscriber, which is rare. */
export class SimulatedFinalBlocks extends BlockStream<FinalBlock> {
  readonly #machine: () => Machine;
  #last: FinalBlock | undefined;

  constructor(machine: () => Machine) {
    super();
    this.#machine = machine;
  }

  override follow(listener: (block: FinalBlock) => void, signal: AbortSignal): Promise<void> {
    const machine = this.#machine();
    const { lib } = machine.info();
    let height = 0;
    for (let block = machine.block(lib); block; block = machine.block(block.header.parent)) height++;
    this.#last ??= { id: lib, height };
    return super.follow(listener, signal);
  }

  /** Publishes the blocks that have become final, up to and including `lib`. */
  advance(lib: HeaderId): void {
    if (!this.#last) return;
    const blocks = finalSince(this.#machine(), this.#last, lib);
    this.#last = blocks.at(-1) ?? this.#last;
    this.publish(blocks);
  }
}
