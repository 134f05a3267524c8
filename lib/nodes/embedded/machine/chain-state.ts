import { Map as ImmutableMap, Set as ImmutableSet } from "immutable";
import { genesisLedger } from "../../../model/chain/genesis.ts";
import type { LedgerState } from "../../../model/chain/ledger.ts";
import type { Block, Genesis, HeaderId, TxHash } from "../../../model/chain/types.ts";
import { type Place, txFacts } from "./tx-facts.ts";

/**
 * The state of a chain at one of its blocks: the ledger, plus the history that the ledger doesn't keep. It is
 * immutable, so consecutive states share most of their memory.
 */
export interface ChainState {
  readonly ledger: LedgerState;
  /** The notes and channel positions that this chain has already used. They can't be used again. */
  readonly taken: ImmutableSet<Place>;
  /** The block that contains each transaction. */
  readonly included: ImmutableMap<TxHash, HeaderId>;
}

export function genesisState(genesis: Genesis): ChainState {
  return { ledger: genesisLedger(genesis), taken: ImmutableSet(), included: ImmutableMap() };
}

/** Returns the state after a block. `ledger` is the ledger after applying it. */
export function extendState(parent: ChainState, block: Block, ledger: LedgerState): ChainState {
  if (block.txs.length === 0) return { ...parent, ledger };
  const facts = block.txs.map(txFacts);
  return {
    ledger,
    taken: parent.taken.withMutations((taken) => {
      for (const { takes } of facts) for (const place of takes) taken.add(place);
    }),
    included: parent.included.withMutations((included) => {
      for (const { hash } of facts) included.set(hash, block.id);
    }),
  };
}
