import { BoundedMap } from "../../../core/bounded-map.ts";
import type { Electorate } from "../../../model/chain/leadership.ts";
import type { Block, Check, Genesis, SignedTx } from "../../../model/chain/types.ts";
import type { TxCheck } from "../../../model/chain/verify-tx.ts";
import type { ChainState } from "./chain-state.ts";

/** The number of cached states. An evicted state is recomputed from its parent's. */
const CACHED_STATES = 2_048;

/** The initial chain state and the possible leaders, which depend only on the genesis. */
export interface Origin {
  readonly state: ChainState;
  readonly electorate: Electorate;
}

/**
 * A cache of verification results. Machines in one process can share it to verify each block and transaction only once,
 * and their behaviour stays the same. Entries are keyed by object, because an id doesn't cover the signatures.
 */
export interface SharedMemo {
  readonly origins: WeakMap<Genesis, Origin>;
  readonly blocks: WeakMap<Block, Check>;
  readonly txs: WeakMap<SignedTx, TxCheck>;
  /** The states after valid blocks. */
  readonly states: BoundedMap<Block, ChainState>;
}

/** Creates an empty memo for machines with the same genesis and parameters. */
export function createSharedMemo(): SharedMemo {
  return {
    origins: new WeakMap(),
    blocks: new WeakMap(),
    txs: new WeakMap(),
    states: new BoundedMap(CACHED_STATES),
  };
}
