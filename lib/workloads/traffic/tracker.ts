import type { BlockFeed, HeadChange } from "../../model/feed.ts";
import { allIncluded, untilOver, type WorkloadStage } from "./stage.ts";

/** A transaction is sent again if this many blocks pass without including it. */
const PATIENCE_BLOCKS = {
  /** Resend early: a duplicate is harmless, and all later messages of the channel wait for this one. */
  "signed message": 2,
  "signed transfer": 3,
  operation: 4,
  /** Wait longer, because the node builds a new transaction for each attempt. */
  "built transaction": 5,
  /** Wait longest, because inclusion normally takes about three blocks, and each attempt makes a new message. */
  "built message": 8,
} as const;

/** The state of a transaction on its way into the chain. */
export interface Tracked {
  /** Its place in the order. A transaction may depend on earlier ones of its sender. */
  readonly n: number;
  /** The height of the canonical block that has it; null while it is missing. */
  height: number | null;
  /** True during an attempt. */
  isSending: boolean;
  /** The chain's height after the last attempt; null if it is due at once. */
  sentAt: number | null;
}

/** The state of a new transaction. */
export const UNSENT = { height: null, isSending: false, sentAt: null } as const;

/** The parts of tracking that differ between the workloads. */
export interface TrackerRules<Tx> {
  readonly kind: keyof typeof PATIENCE_BLOCKS;
  /** Builds and sends one attempt. Returns false if the transaction still counts as unsent. */
  attempt(stage: WorkloadStage, tx: Tx): Promise<boolean>;
  /**
   * Returns the number of blocks above the block that includes an attempt of the transaction; undefined if no attempt
   * is in the chain.
   */
  depthOf(tx: Tx, feed: BlockFeed): number | undefined;
  /** At this depth, a transaction is no longer tracked. */
  readonly finalDepth: number;
  onFinal?(tx: Tx, height: number): void;
  /** If set, only the oldest missing transaction of each sender is resent, because the later ones depend on it. */
  senderOf?(tx: Tx): unknown;
  /** Set if a transaction is resent as soon as its block is abandoned. */
  readonly resendsAbandoned?: true;
  /** Looks at the missing transactions after each block, before a resend hides what happened to them. */
  inspect?(stage: WorkloadStage, missing: readonly Tx[]): void;
}

/** Follows ordered transactions until they are final, and resends those that get lost. */
export class Tracker<Tx extends Tracked> {
  readonly #rules: TrackerRules<Tx>;
  readonly #missing = new Set<Tx>();
  /** The transactions in blocks that a reorganisation can still remove. */
  readonly #included = new Set<Tx>();

  constructor(rules: TrackerRules<Tx>) {
    this.#rules = rules;
  }

  add(tx: Tx): void {
    this.#missing.add(tx);
  }

  /** Gives up on a transaction that isn't in the chain. */
  remove(tx: Tx): void {
    this.#missing.delete(tx);
  }

  /** Returns the transactions that the canonical chain lacked at the last update, oldest first. */
  missing(): Tx[] {
    return [...this.#missing].sort((a, b) => a.n - b.n);
  }

  /** Returns the transactions that were never sent, or have waited so long that they are probably lost. */
  due(headHeight: number): Tx[] {
    const { kind, senderOf } = this.#rules;
    const missing = this.missing();
    const oldest = senderOf ? [...Map.groupBy(missing, senderOf).values()].flatMap((own) => own.slice(0, 1)) : missing;
    return oldest.filter(
      ({ isSending, sentAt }) => !isSending && (sentAt === null || headHeight - sentAt >= PATIENCE_BLOCKS[kind]),
    );
  }

  /**
   * Looks the transactions up in the chain.
   * @param mayHaveLostBlocks if false, the included ones are skipped, because a slow pass would delay the next sends
   * @returns those that have left the chain, oldest first
   */
  update(feed: BlockFeed, mayHaveLostBlocks = true): Tx[] {
    const included = mayHaveLostBlocks ? [...this.#included] : [];
    for (const tx of [...included, ...this.#missing]) this.#place(tx, feed);
    const finalHeight = feed.head().height - this.#rules.finalDepth;
    for (const tx of this.#included) {
      if (tx.height === null || tx.height > finalHeight) continue;
      this.#included.delete(tx);
      this.#rules.onFinal?.(tx, finalHeight);
    }
    return included.filter(({ height }) => height === null).sort((a, b) => a.n - b.n);
  }

  #place(tx: Tx, feed: BlockFeed): void {
    const depth = this.#rules.depthOf(tx, feed);
    tx.height = depth === undefined ? null : feed.head().height - depth;
    const [from, to] = depth === undefined ? [this.#included, this.#missing] : [this.#missing, this.#included];
    if (from.delete(tx)) to.add(tx);
  }

  /** Makes one attempt, unless one is under way. */
  async attempt(stage: WorkloadStage, tx: Tx): Promise<void> {
    if (tx.isSending) return;
    const { feed } = stage.ctx;
    tx.isSending = true;
    try {
      if (await this.#rules.attempt(stage, tx)) tx.sentAt = feed.head().height;
      // Look the transaction up in the chain now, because a block may have included it before the node's answer
      // arrived.
      this.#place(tx, feed);
    } finally {
      tx.isSending = false;
    }
  }

  /** Tracks a new transaction, and sends it in the background. */
  send(stage: WorkloadStage, tx: Tx): void {
    this.add(tx);
    stage.tasks.add(this.attempt(stage, tx));
  }

  /**
   * Resends the transactions that are due after a change of the chain. Without `change`, it first catches up on all
   * changes that it has missed.
   */
  follow(stage: WorkloadStage, change?: HeadChange): void {
    const { feed } = stage.ctx;
    const abandoned = this.update(feed, change?.removed.length !== 0);
    if (change) this.#rules.inspect?.(stage, this.missing());
    const lost = new Set([...(this.#rules.resendsAbandoned ? abandoned : []), ...this.due(feed.head().height)]);
    for (const tx of lost) stage.tasks.add(this.attempt(stage, tx));
  }

  /** Follows the chain while `main` runs. Calls `moved` after each change of the canonical chain. */
  during(stage: WorkloadStage, main: () => Promise<void>, moved?: (change: HeadChange) => void): Promise<void> {
    this.follow(stage);
    return stage.followChain(main, (change) => {
      this.follow(stage, change);
      moved?.(change);
    });
  }

  /** Resends lost transactions until the stage's signal aborts. */
  resend(stage: WorkloadStage): Promise<void> {
    return this.during(stage, () => untilOver(stage.ctx));
  }

  /** Resends lost transactions until the chain has all of them. */
  settle(stage: WorkloadStage): Promise<void> {
    const pending = () => {
      const missing = this.missing();
      return missing[0] ? `${missing.length} are missing, the first is number ${missing[0].n}` : null;
    };
    return this.during(stage, () => allIncluded(stage.ctx, "transaction", pending));
  }
}
