import { type Applied, applyTx, type LedgerState } from "../../../model/chain/ledger.ts";
import type { SignedTx } from "../../../model/chain/types.ts";
import type { ChainState } from "./chain-state.ts";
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
