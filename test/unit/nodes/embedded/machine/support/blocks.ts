import { electorateOf, type Leader, leaderOf, leads, sealBlock } from "../../../../../../lib/model/chain/leadership.ts";
import type { Block, HeaderId, SignedTx } from "../../../../../../lib/model/chain/types.ts";
import type { Fixture } from "./network.ts";

/** Creates arbitrary blocks, as a dishonest leader could. */
export class Forge {
  readonly #fixture: Fixture;
  readonly #leaders: ReadonlyMap<string, Leader>;

  constructor(fixture: Fixture) {
    this.#fixture = fixture;
    this.#leaders = new Map(fixture.names.map((name) => [name, leaderOf(fixture.config(name).identity.leaderSecret)]));
  }

  leader(name: string): Leader {
    const leader = this.#leaders.get(name);
    if (!leader) throw new Error(`no leader ${name}`);
    return leader;
  }

  leads(name: string, slot: number): boolean {
    const { genesis, config } = this.#fixture;
    return leads(this.leader(name), electorateOf(genesis), config(name).consensus, slot);
  }

  /** Returns the first slot from `from` on that has a leader, and that leader. */
  winner(from: number): { name: string; slot: number } {
    for (let slot = from; ; slot++) {
      const name = this.#fixture.names.find((one) => this.leads(one, slot));
      if (name) return { name, slot };
    }
  }

  /** Returns a node that doesn't lead the slot. */
  loser(slot: number): string {
    const name = this.#fixture.names.find((one) => !this.leads(one, slot));
    if (!name) throw new Error(`every node leads slot ${slot}`);
    return name;
  }

  block(name: string, slot: number, parent: HeaderId = this.#fixture.genesis.id, txs: readonly SignedTx[] = []): Block {
    return sealBlock(this.leader(name), electorateOf(this.#fixture.genesis), parent, slot, txs);
  }
}
