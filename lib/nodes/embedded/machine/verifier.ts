import { getOrMake } from "../../../core/get-or-make.ts";
import { electorateOf, verifyBlock } from "../../../model/chain/leadership.ts";
import { type Applied, applyBlock } from "../../../model/chain/ledger.ts";
import type { Block, Check, ConsensusParams, Genesis, SignedTx } from "../../../model/chain/types.ts";
import { type TxCheck, verifyTx } from "../../../model/chain/verify-tx.ts";
import { type ChainState, extendState, genesisState } from "./chain-state.ts";
import { LEDGER_RULES, type LedgerRules } from "./ledger-rules.ts";
import type { Origin, SharedMemo } from "./shared-memo.ts";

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
