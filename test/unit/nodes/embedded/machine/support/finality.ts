import assert from "node:assert/strict";
import type { VirtualNetwork } from "../../../../../../lib/deployers/simulation/virtual-network.ts";
import type { HeaderId } from "../../../../../../lib/model/chain/types.ts";
import { type Divergence, findDivergence } from "../../../../../../lib/model/evidence/folds/finality.ts";
import type { Machine } from "../../../../../../lib/nodes/embedded/machine/machine.ts";

/**
 * Watches each node's final chain across restarts. Asserts that it never reverts and that the total value stays the
 * same.
 */
export class FinalityWatch {
  readonly #network: VirtualNetwork;
  readonly #supply: bigint;
  readonly #genesis: HeaderId;
  readonly #chains = new Map<string, Map<number, HeaderId>>();
  readonly #valueChecked = new Set<HeaderId>();

  constructor(network: VirtualNetwork, genesis: HeaderId, supply: bigint) {
    this.#network = network;
    this.#genesis = genesis;
    this.#supply = supply;
  }

  /** Checks every running node. */
  look(): void {
    for (const [name, machine] of this.#network.running()) this.#lookAt(name, machine);
  }

  #lookAt(name: string, machine: Machine): void {
    const { lib } = machine.info();
    const chain = this.#chains.get(name) ?? new Map<number, HeaderId>([[0, this.#genesis]]);
    this.#chains.set(name, chain);
    const known = chain.size - 1;
    if (chain.get(known) === lib) return;
    const fresh: HeaderId[] = [];
    for (let id = lib; id !== chain.get(known); ) {
      const block = machine.block(id);
      assert.ok(block, `${name}: the LIB ${lib} does not descend from the previous one, ${chain.get(known)}`);
      fresh.push(id);
      id = block.header.parent;
    }
    fresh.reverse().forEach((id, i) => chain.set(known + 1 + i, id));
    if (this.#valueChecked.has(lib)) return;
    this.#valueChecked.add(lib);
    assert.equal(machine.totalValue(), this.#supply, `${name}: value at LIB ${lib}`);
  }

  /** Returns the first difference between the final chains of two nodes, if any. */
  divergence(): Divergence | null {
    return findDivergence([...this.#chains].map(([node, blocks]) => ({ node, blocks })));
  }

  /** Returns the heights of the lowest and the highest LIB. */
  heights(): { least: number; most: number } {
    const heights = [...this.#chains.values()].map((chain) => chain.size - 1);
    return { least: Math.min(...heights), most: Math.max(...heights) };
  }
}
