import { must } from "../../core/errors.ts";
import { Turns } from "../../core/turns.ts";
import type { HeaderId } from "../../model/chain/types.ts";
import type { DecodedBlock } from "../../model/node/chain-ledger.ts";
import { ChainWalk } from "../../model/node/chain-walk.ts";
import { type Replayed, replayBlock } from "./rules.ts";
import type { ModelState } from "./state.ts";

/** Blocks are fetched in groups of this size, so that a long chain is never in memory at once. */
const GROUP = 8;

/** Gives the blocks of one node's chain. */
export interface BlockSource {
  /** Returns a block's parent if that is known without asking the node. */
  parentOf(id: HeaderId): HeaderId | undefined;
  read(id: HeaderId): Promise<DecodedBlock>;
  /** Called for each block that wasn't replayed before. */
  replayed(result: Replayed): void;
}

/** The model's states after the newest blocks of all branches. All nodes share them, so a block is replayed once. */
export class Replay {
  readonly genesis: ModelState;
  /** The number of blocks below a tip whose states are kept. */
  readonly depth: number;
  readonly #states = new Map<HeaderId, ModelState>();
  /** The blocks that were already replayed. A lagging node makes the model replay them again, but they count once. */
  readonly #seen = new Set<HeaderId>();
  readonly #replays = new Turns();

  constructor(genesis: ModelState, depth: number) {
    this.genesis = genesis;
    this.depth = depth;
  }

  known(id: HeaderId): ModelState | undefined {
    return id === this.genesis.block.id ? this.genesis : this.#states.get(id);
  }

  /** Returns this state and those of its ancestors that are still kept, newest first. */
  lineOf(state: ModelState): ModelState[] {
    const line: ModelState[] = [];
    for (let at: ModelState | undefined = state; at; at = at.parent === null ? undefined : this.known(at.parent)) {
      line.push(at);
    }
    return line;
  }

  /** Returns the state after a block. Callers take turns, so that no two fetch the same blocks. */
  async at(tip: HeaderId, source: BlockSource): Promise<ModelState> {
    const known = this.known(tip);
    if (known) return known;
    return await this.#replays.take(() => this.#replay(tip, source));
  }

  async #replay(tip: HeaderId, source: BlockSource): Promise<ModelState> {
    const missing: HeaderId[] = [];
    const fetched = new Map<HeaderId, DecodedBlock>();
    let id = tip;
    const walk = new ChainWalk();
    while (!this.known(id)) {
      missing.push(id);
      const parent = source.parentOf(id);
      if (parent === undefined) {
        walk.visit(id);
        fetched.set(id, await source.read(id));
      }
      id = parent ?? must(fetched.get(id), `block ${id}`).parent;
    }
    let state = must(this.known(id), `the state after block ${id}`);
    while (missing.length > 0) {
      const group = missing.splice(-GROUP).reverse();
      for (const block of await Promise.all(group.map(async (next) => fetched.get(next) ?? source.read(next)))) {
        const result = replayBlock(state, block);
        ({ state } = result);
        this.#states.set(block.id, state);
        if (!this.#seen.has(block.id)) source.replayed(result);
        this.#seen.add(block.id);
      }
      this.#forgetBelow(state.block.height - this.depth);
    }
    return state;
  }

  #forgetBelow(height: number): void {
    for (const [id, { block }] of this.#states) if (block.height < height) this.#states.delete(id);
  }
}
