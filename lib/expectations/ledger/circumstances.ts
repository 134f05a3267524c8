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

/** What the run's events say about the things that can explain a node's answers: faults, forks and submissions. */
export class Circumstances {
  readonly accepted = new BoundedMap<TxHash, Accepted>(REMEMBERED_TXS);
  /** Nodes whose state came from a node with other keys. */
  readonly withForeignWallet = new Set<string>();
  readonly #blocks = new BoundedMap<number, EventOf<"block.seen">[]>(REMEMBERED_HEIGHTS);
  /** The nodes that showed each block as their tip. */
  readonly #tips = new BoundedMap<HeaderId, Set<string>>(REMEMBERED_HEIGHTS);
  /** The faults that are in force, with the nodes that they name. */
  readonly #faults = new Map<string, readonly string[]>();
  #recovered: Set<string> | null = null;
  #disturbedAt = Number.NEGATIVE_INFINITY;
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
      case "window.opened":
        // The first start of a node is no fault.
        this.#recovered = null;
        return;
      case "fault.started":
        return this.#set(event, event.fault, event.targets ?? []);
      case "fault.healed":
      case "fault.unhealed":
        return this.#set(event, event.fault, null);
      case "node.paused":
        return this.#set(event, `pause of ${event.node}`, event.paused ? [event.node] : null);
      case "node.clock":
        return this.#set(event, `clock of ${event.node}`, event.offsetMs === 0 ? null : [event.node]);
      case "links.set":
        return this.#set(event, "links", event.conditions.length > 0 ? event.conditions.map(({ to }) => to) : null);
      case "node.answered":
        (this.#recovered ??= new Set()).add(event.node);
        this.#disturbedAt = event.t;
        return;
      case "node.ended":
      case "node.reachable":
      case "machine.stalled":
        this.#disturbedAt = event.t;
    }
  }

  /** @param nodes null if the fault is over */
  #set({ t }: RunEvent, fault: string, nodes: readonly string[] | null): void {
    const before = this.#faults.get(fault);
    if (nodes) this.#faults.set(fault, nodes);
    else if (before) {
      this.#faults.delete(fault);
      this.#recovered = new Set([...(this.#recovered ?? []), ...before]);
    }
    if (nodes ?? before) this.#disturbedAt = t;
  }

  /** Returns the nodes of the faults that have ended since the last call; null if none has. */
  takeRecovered(): ReadonlySet<string> | null {
    const recovered = this.#recovered;
    this.#recovered = null;
    return recovered;
  }

  isCalmSince(t: number): boolean {
    return this.#faults.size === 0 && this.#disturbedAt < t;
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
