import { BoundedMap } from "../../../core/bounded-map.ts";
import { getOrMake } from "../../../core/get-or-make.ts";
import { type Electorate, electorateOf, verifyBlock } from "../../../model/chain/leadership.ts";
import { type Applied, applyBlock, applyTx, type LedgerState } from "../../../model/chain/ledger.ts";
import type { Block, Check, ConsensusParams, Genesis, SignedTx } from "../../../model/chain/types.ts";
import { type TxCheck, verifyTx } from "../../../model/chain/verify-tx.ts";
import { type ChainState, extendState, genesisState } from "./chain-state.ts";
import type { Place } from "./tx-facts.ts";

/** The rules that transactions must meet, in the mempool and in blocks. */
export interface LedgerRules {
  /**
   * Applies a transaction whose form and signatures are verified.
   * @param taken the notes and channel positions that the chain has already used
   */
  apply(state: LedgerState, taken: ChainState["taken"], signed: SignedTx): Applied;
  /** Returns the first of a transaction's inputs or channel positions that a final block has already used. */
  ruledOut(takes: readonly Place[], lib: ChainState): Place | undefined;
  /** Changes the list of transactions that a leader has chosen for its block. */
  arrange?(txs: readonly SignedTx[]): readonly SignedTx[];
}

/** The rules that honest nodes follow. */
export const LEDGER_RULES: LedgerRules = {
  apply: (state, _taken, signed) => applyTx(state, signed),
  ruledOut: (takes, lib) => takes.find((place) => lib.taken.has(place)),
};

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

/** Checks blocks and transactions against the chain's rules, and caches the results. */
export class Verifier {
  readonly origin: Origin;
  readonly rules: LedgerRules;
  readonly #params: ConsensusParams;
  readonly #memo: SharedMemo;

  constructor(genesis: Genesis, params: ConsensusParams, memo: SharedMemo, rules: LedgerRules = LEDGER_RULES) {
    this.rules = rules;
    this.origin = getOrMake(memo.origins, genesis, () => ({
      state: genesisState(genesis),
      electorate: electorateOf(genesis),
    }));
    this.#params = params;
    this.#memo = memo;
  }

  /**
   * Checks everything about a block that doesn't depend on the chain: id, root, signature, leadership, and its
   * transactions' signatures.
   */
  block(block: Block, trusted: (signed: SignedTx) => boolean): Check {
    return getOrMake(this.#memo.blocks, block, () => this.#checkBlock(block, trusted));
  }

  #checkBlock(block: Block, trusted: (signed: SignedTx) => boolean): Check {
    const verdict = verifyBlock(block, this.origin.electorate, this.#params);
    if (!verdict.ok) return verdict;
    for (const [index, signed] of block.txs.entries()) {
      if (trusted(signed)) continue;
      const check = this.tx(signed);
      if (!check.ok) return { ok: false, reason: `transaction ${index}: ${check.reason}` };
    }
    return verdict;
  }

  /** Checks a transaction's form and signatures. */
  tx(signed: SignedTx): TxCheck {
    return getOrMake(this.#memo.txs, signed, verifyTx);
  }

  /** Returns the state after applying a verified block to `parent`, or the reason why it doesn't apply. */
  apply(parent: ChainState, block: Block): ChainState | Extract<Applied, { ok: false }> {
    const known = this.#memo.states.get(block);
    if (known) return known;
    const { ledger, taken } = parent;
    const applied = applyBlock(ledger, block.txs, (state, signed) => this.rules.apply(state, taken, signed));
    if (!applied.ok) return applied;
    const state = extendState(parent, block, applied.state);
    this.#memo.states.set(block, state);
    return state;
  }
}
