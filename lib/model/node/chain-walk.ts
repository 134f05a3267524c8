import { CodedError } from "../../core/errors.ts";
import type { HeaderId } from "../chain/types.ts";

/** A healthy node's tip is never more than this many blocks away from a block that the run knows. */
const MOST_BLOCKS = 100_000;

/** Thrown if following a node's parent links never reaches a known block. */
export class EndlessChain extends CodedError {
  constructor(how: string) {
    super("NR-NODE-ANSWER", `the node's chain has no beginning: ${how}`);
  }
}

/** Limits a walk from a block to its ancestors, so that a faulty node can't make it endless. */
export class ChainWalk {
  readonly #visited = new Set<HeaderId>();

  /** Call it before each block is read. @throws EndlessChain */
  visit(id: HeaderId): void {
    if (this.#visited.has(id)) throw new EndlessChain(`block ${id} is its own ancestor`);
    if (this.#visited.add(id).size > MOST_BLOCKS)
      throw new EndlessChain(`it goes on below ${MOST_BLOCKS} unknown blocks`);
  }
}
