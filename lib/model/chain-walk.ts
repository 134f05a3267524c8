import type { HeaderId } from "../chain/types.ts";
import { CodedError } from "../core/errors.ts";

/** A healthy node is never this far from the blocks that a run knows. */
const MOST_BLOCKS = 100_000;

/** The parents that a node names lead to no known block. */
export class EndlessChain extends CodedError {
  constructor(how: string) {
    super("NR-NODE-ANSWER", `the node's chain has no beginning: ${how}`);
  }
}

/** Guards a walk from a block to its ancestors, whose end would otherwise be up to the node. */
export class ChainWalk {
  readonly #visited = new Set<HeaderId>();

  /** Call it before each block is read. @throws EndlessChain */
  visit(id: HeaderId): void {
    if (this.#visited.has(id)) throw new EndlessChain(`block ${id} is its own ancestor`);
    if (this.#visited.add(id).size > MOST_BLOCKS)
      throw new EndlessChain(`it goes on below ${MOST_BLOCKS} unknown blocks`);
  }
}
