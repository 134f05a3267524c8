import { getOrMake } from "../../core/get-or-make.ts";
import { type Random, randomStream } from "../../core/random.ts";
import type { SentUnder } from "../../model/conditions.ts";

/** The delay and loss of a link. Messages may overtake each other because of its jitter. */
export type LinkModel = Omit<SentUnder, "blocked">;

/** The links from one node to its peers. */
interface Outgoing {
  readonly random: Map<string, Random>;
  /** The injected faults of each link, which apply on top of the delay and loss that all links have. */
  imposed: ReadonlyMap<string, SentUnder>;
  /** The arrival time of the last message on each link that has an injected fault. Later messages never overtake it. */
  readonly lastArrival: Map<string, number>;
}

/** The links of a network, with their conditions. Each direction has its own random stream. */
export class VirtualLinks {
  /** The delay and loss that apply to every link. */
  common: LinkModel;
  readonly #seed: string;
  readonly #outgoing = new Map<string, Outgoing>();
  readonly #impaired = new Map<string, { delayed: number; dropped: number }>();

  constructor(seed: string, common: LinkModel) {
    this.#seed = seed;
    this.common = common;
  }

  #from(node: string): Outgoing {
    return getOrMake(this.#outgoing, node, () => ({ random: new Map(), imposed: new Map(), lastArrival: new Map() }));
  }

  /** Replaces the conditions on a node's outgoing links, by peer. Links to unlisted peers return to normal. */
  impose(from: string, conditions: Readonly<Record<string, SentUnder>>): void {
    const links = this.#from(from);
    links.imposed = new Map(Object.entries(conditions));
    links.lastArrival.clear();
  }

  /** Returns the conditions on a node's outgoing links, by peer. */
  imposedOn(from: string): Readonly<Record<string, SentUnder>> {
    return Object.fromEntries(this.#from(from).imposed);
  }

  /** Returns true if neither node blocks the other. */
  isOpen(a: string, b: string): boolean {
    return !this.#from(a).imposed.get(b)?.blocked && !this.#from(b).imposed.get(a)?.blocked;
  }

  /** Counts the messages that injected faults have delayed or dropped on a link. */
  impaired(from: string, to: string) {
    return getOrMake(this.#impaired, `${from}>${to}`, () => ({ delayed: 0, dropped: 0 }));
  }

  /** Returns when a message sent at `now` arrives, or undefined if it is lost. */
  arrival(from: string, to: string, now: number): number | undefined {
    const links = this.#from(from);
    const imposed = links.imposed.get(to);
    const travel = this.#travel(from, to, imposed ? worse(this.common, imposed) : this.common);
    if (travel === undefined && imposed?.loss) this.impaired(from, to).dropped++;
    if (travel === undefined) return undefined;
    if (imposed && imposed.delayMs + imposed.jitterMs > 0) this.impaired(from, to).delayed++;
    if (imposed === undefined) return now + travel;
    const arrival = Math.max(now + travel, links.lastArrival.get(to) ?? 0);
    links.lastArrival.set(to, arrival);
    return arrival;
  }

  #travel(from: string, to: string, { delayMs, jitterMs, loss }: LinkModel): number | undefined {
    if (loss === 0 && jitterMs === 0) return delayMs;
    const random = getOrMake(this.#from(from).random, to, () => randomStream(this.#seed, "link", from, to));
    const lost = loss > 0 && random.float() < loss;
    const delay = delayMs + random.float() * jitterMs;
    return lost ? undefined : delay;
  }
}

/** Combines two link models: their delays add up, and a message is lost if either model drops it. */
function worse(a: LinkModel, b: LinkModel): LinkModel {
  return {
    delayMs: a.delayMs + b.delayMs,
    jitterMs: a.jitterMs + b.jitterMs,
    loss: 1 - (1 - a.loss) * (1 - b.loss),
  };
}
