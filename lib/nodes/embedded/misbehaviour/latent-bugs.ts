import type { Input, Output, Step } from "../machine/types.ts";
import { Disguise } from "./disguise.ts";
import type { Misbehaviour, MisbehaviourOf } from "./misbehaviour.ts";

/*
 * Deliberate bugs that do no harm until particular faults hit the node. They test whether a search for bugs finds those
 * faults.
 */

/** A node was frozen if its timer fires this many slots late. A clock that jumps ahead looks the same. */
const FROZEN_SLOTS = 2;
/**
 * A node with an empty chain counts as downloading if a neighbour's chain has at least this many blocks. If a node
 * starts together with the network, its neighbours have fewer.
 */
const BULK_BLOCKS = 5;

/** A node that notices when it was frozen. */
abstract class WatchesTimer<M extends Misbehaviour> extends Disguise<M> {
  #due = Number.POSITIVE_INFINITY;

  protected abstract thawed(): void;

  override handle(input: Input, now: number): Step {
    if (now - this.#due >= FROZEN_SLOTS * this.config.consensus.slotMs) this.thawed();
    const step = super.handle(input, now);
    this.#due = step.wake;
    return step;
  }
}

/** A node that blames its peers for the silence during its own pause, and ignores them from then on. */
export class BansPeersAfterPause extends WatchesTimer<MisbehaviourOf<"ban-peers-after-pause">> {
  #banned = false;

  protected override thawed(): void {
    // This random choice depends on the time, so outside a simulation it varies between runs, like a race condition.
    if (this.#banned || !this.affects(this.now)) return;
    this.#banned = true;
    this.warn("bans all its peers, because they were silent for too long");
  }

  protected override filterInput(input: Input): { readonly input: Input | null } {
    return { input: this.#banned && input.type === "message" ? null : input };
  }
}

/** A node that doesn't store the blocks that it downloads to an empty disk. Its next start finds a gap in the chain. */
export class SkipsStoringDownload extends Disguise<MisbehaviourOf<"skip-storing-download">> {
  #downloadHeight = 0;

  protected override filterInput(input: Input): { readonly input: Input } {
    const hello = input.type === "message" && input.message.type === "hello" ? input.message : null;
    if (hello && hello.height >= BULK_BLOCKS && super.info().height === 0) this.#downloadHeight = hello.height;
    return { input };
  }

  protected override filterOutputs(outputs: readonly Output[]): readonly Output[] {
    return outputs.filter(
      (output) =>
        output.type !== "persist" || output.record.type !== "block" || output.record.height > this.#downloadHeight,
    );
  }
}

const LEAKS = ["a start from its disk", "a pause", "the loss of most peers"] as const;
type Leak = (typeof LEAKS)[number];

/**
 * A node that imports blocks with three workers. It leaks one worker when it restarts, one when it is paused and one
 * when it loses most peers, and imports nothing once all three are gone.
 */
export class LeaksImportWorkers extends WatchesTimer<MisbehaviourOf<"leak-import-workers">> {
  readonly #leaks = new Set<Leak>();
  #mostPeers = 0;
  #cutOffSince: number | null = null;

  override start(now: number): Step {
    if (super.info().height > 0) this.#leak("a start from its disk");
    return super.start(now);
  }

  protected override thawed(): void {
    this.#leak("a pause");
  }

  protected override filterInput(input: Input): { readonly input: Input | null } {
    this.#watchPeers();
    const hasBlocks = input.type === "message" && ["block", "sync-reply"].includes(input.message.type);
    return { input: hasBlocks && this.#leaks.size === LEAKS.length ? null : input };
  }

  /**
   * Leaks a worker if the node has lost most of its peers. The loss must last for a slot, so that a neighbour's quick
   * restart doesn't count.
   */
  #watchPeers(): void {
    const peers = super.peers().length;
    this.#mostPeers = Math.max(this.#mostPeers, peers);
    this.#cutOffSince = peers < this.#mostPeers / 2 ? (this.#cutOffSince ?? this.now) : null;
    const cutOffMs = this.now - (this.#cutOffSince ?? this.now);
    if (cutOffMs >= this.config.consensus.slotMs) this.#leak("the loss of most peers");
  }

  #leak(cause: Leak): void {
    if (this.#leaks.has(cause)) return;
    this.#leaks.add(cause);
    this.warn(`lost an import worker after ${cause}; ${LEAKS.length - this.#leaks.size} left`);
  }
}
