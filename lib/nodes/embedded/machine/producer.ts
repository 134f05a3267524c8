import { type Leader, leaderOf, leads, sealBlock } from "../../../model/chain/leadership.ts";
import { extendState } from "./chain-state.ts";
import type { MachineParts } from "./parts.ts";

const LOG = "cryptarchia::service";

/**
 * Enters each slot's lottery and proposes a block if it wins. It never proposes twice in a slot, even across restarts.
 */
export class Producer {
  readonly #parts: MachineParts;
  readonly #leader: Leader;
  #lastProposed: number;
  proposed = 0;

  /** @param lastProposed the latest slot in which the node proposed before it restarted */
  constructor(parts: MachineParts, lastProposed: number) {
    this.#parts = parts;
    this.#leader = leaderOf(parts.config.identity.leaderSecret);
    this.#lastProposed = lastProposed;
  }

  /** Proposes a block if this node leads the slot and hasn't proposed in it yet. */
  enterSlot(slot: number): void {
    const { chain, verifier, config } = this.#parts;
    if (slot <= this.#lastProposed || slot <= chain.tree.tip.slot) return;
    if (config.everyFifthSlot === "leads" && slot % 5 !== 0) return;
    if (leads(this.#leader, verifier.origin.electorate, config.consensus, slot)) this.#propose(slot);
  }

  #propose(slot: number): void {
    const { chain, config, mempool, sampler, verifier, outbox } = this.#parts;
    this.#lastProposed = slot;
    this.proposed++;
    outbox.persist({ type: "proposed", slot });
    const { tip, lib } = chain.tree;
    const stepsBack = config.everyFifthSlot === "builds-on-parent" && slot % 5 === 0 && tip !== lib;
    const parent = stepsBack ? chain.tree.parentOf(tip) : tip;
    const state = chain.tree.stateOf(parent);
    const { txs, ledger, removed } = mempool.select(state, (blob) => {
      sampler.request(blob);
      return sampler.isSampled(blob);
    });
    const block = sealBlock(this.#leader, verifier.origin.electorate, parent.id, slot, txs);
    const count = `${txs.length} transactions (${removed} removed)`;
    outbox.log("INFO", LOG, `proposed block with id 0x${block.id} containing ${count}`);
    // Don't put this state into the cache that the nodes of a simulation share. Otherwise the other nodes would accept
    // the block without checking it.
    chain.add(block, extendState(state, block, ledger));
    outbox.flood({ type: "block", block });
  }
}
