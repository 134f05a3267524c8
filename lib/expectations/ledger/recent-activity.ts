import { BoundedMap } from "../../core/bounded-map.ts";
import type { HeaderId, TxHash } from "../../model/chain/types.ts";
import type { EventOf, RunEvent } from "../../model/events/events.ts";
import type { BlockPlace } from "./state.ts";

const REMEMBERED_TXS = 5_000;
const REMEMBERED_HEIGHTS = 500;

/** When and where a workload's transaction was last accepted. */
interface Accepted {
  readonly node: string;
  readonly t: number;
  readonly isRepeated: boolean;
}

/** The recent forks and submissions, which can explain a node's answers. */
export class RecentActivity {
  readonly accepted = new BoundedMap<TxHash, Accepted>(REMEMBERED_TXS);
  /** Nodes whose state came from a node with other keys. */
  readonly withForeignWallet = new Set<string>();
  readonly #blocks = new BoundedMap<number, EventOf<"block.seen">[]>(REMEMBERED_HEIGHTS);
  /** The nodes that showed each block as their tip. */
  readonly #tips = new BoundedMap<HeaderId, Set<string>>(REMEMBERED_HEIGHTS);
  #read = 0;

  /** Reads the events that are new since the last call. */
  update(events: readonly RunEvent[]): void {
    for (const event of events.slice(this.#read)) this.#take(event);
    this.#read = events.length;
  }

  #take(event: RunEvent): void {
    switch (event.type) {
      case "tx.accepted": {
        const tx = event.made ?? event.tx;
        this.accepted.set(tx, { node: event.node, t: event.t, isRepeated: this.accepted.has(tx) });
        return;
      }
      case "block.seen":
        this.#blocks.set(event.height, [...(this.#blocks.get(event.height) ?? []), event]);
        return;
      case "chain.view":
        this.#tips.set(event.tip, (this.#tips.get(event.tip) ?? new Set<string>()).add(event.node));
        return;
      case "node.restored":
        if (event.walletOf !== undefined) this.withForeignWallet.add(event.node);
        return;
    }
  }

  /** Returns the other blocks that were seen at the height of this one. */
  rivalsOf({ id, height }: BlockPlace): readonly EventOf<"block.seen">[] {
    return (this.#blocks.get(height) ?? []).filter(({ block }) => block !== id);
  }

  /** Returns true if a node had this block as its tip, and no competing branch grew longer. */
  stayedOn(node: string, { id, height }: BlockPlace): boolean {
    const above = this.#blocks.get(height + 1) ?? [];
    return this.#tips.get(id)?.has(node) === true && above.every(({ parent }) => parent === id);
  }

  seenAt({ id, height }: BlockPlace): number | undefined {
    return this.#blocks.get(height)?.find(({ block }) => block === id)?.t;
  }
}
