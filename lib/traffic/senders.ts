import { blake2b256 } from "../chain/blake2b.ts";
import type { TxHash } from "../chain/types.ts";
import { bytesToHex } from "../core/bytes.ts";
import { CodedError } from "../core/errors.ts";
import type { Random } from "../core/random.ts";
import { TaskSet } from "../core/task-set.ts";
import { waitFor } from "../core/wait.ts";
import type { RunningNode } from "../model/cluster.ts";
import type { BlockFeed, HeadChange } from "../model/feed.ts";
import type { RunContext } from "../model/run-context.ts";
import { OpenLoop, type PlannedStart, type Schedule } from "./open-loop.ts";

/** Blocks to wait for the inclusion of an accepted transaction before another node is asked. */
const PATIENCE_BLOCKS = 5;
/**
 * Senders that one transaction per block needs. Blocks come at random: with 6 senders, one start in 400 finds none free.
 */
export const SENDERS_PER_TX = 6;
/** Rounds of asking every running node before a transaction counts as refused. */
const ROUNDS = 5;

/** A node's answer: the transaction that it accepted, or its reason for a refusal. */
export type SentAnswer = { readonly tx: TxHash } | { readonly refused: string };

/** A wallet or a channel. Each of its transactions depends on the one before, so only one may be outside the chain. */
export interface TxSender {
  /** Makes the transaction of a start and gives it to a node. May be called again for a start that got lost. */
  send(node: RunningNode, start: PlannedStart, signal: AbortSignal): Promise<SentAnswer>;
}

/** A transaction on its way into the chain. */
interface Sent {
  readonly sender: TxSender;
  readonly start: PlannedStart;
  /** The ids of all attempts. */
  readonly txs: Set<TxHash>;
  /** True while it is being offered to nodes. */
  offering: boolean;
  /** Canonical height when it was last offered. */
  offeredAt: number;
  /** The last node that accepted it. */
  node: string | undefined;
}

/**
 * Sends one transaction after the other for each sender, on a fixed schedule. Whoever makes the transactions, their ids
 * are known only afterwards, so events name each attempt by an id of its own.
 */
export class Senders {
  readonly #workload: string;
  readonly #line: TxSender[];
  /** Transactions outside the canonical chain. */
  readonly #underWay = new Set<Sent>();
  readonly #byTx = new Map<TxHash, Sent>();
  /** The start of each accepted transaction. Final ones stay, because a restarted node can be back at the genesis. */
  readonly #numbers = new Map<TxHash, number>();
  /** Transactions in blocks that a reorganisation can still remove, in the order of inclusion. */
  readonly #included: { readonly sent: Sent; readonly height: number }[] = [];
  #attempts = 0;

  constructor(workload: string, senders: readonly TxSender[]) {
    this.#workload = workload;
    this.#line = [...senders];
  }

  /** Follows the schedule until the drive ends. @param what names a sender: `wallet` */
  async drive(ctx: RunContext, schedule: Schedule, what: string): Promise<void> {
    const { clock, driveEnds, events, plan } = ctx;
    const offers = new Offers(ctx, this.#workload, this.#numbers);
    const loop = new OpenLoop({
      clock,
      from: clock.now(),
      until: driveEnds,
      schedule,
      patienceMs: plan.consensus.slotMs,
      plan: (start) => events.emit("tx.planned", { workload: this.#workload, ...start }),
      begin: (start) => {
        const sender = this.#next();
        if (!sender)
          return `no ${what} is free: all ${this.#line.length} have a transaction that isn't in the chain yet`;
        const sent = { sender, start, txs: new Set<TxHash>(), offering: false, offeredAt: 0, node: undefined };
        this.#underWay.add(sent);
        this.#offer(offers, sent);
        return null;
      },
      miss: (start, why, generator) =>
        events.emit("tx.missed", { workload: this.#workload, ...start, why, ...(generator && { generator }) }),
    });
    await this.#following(
      ctx,
      offers,
      () => loop.run(ctx.signal),
      () => loop.dispatch(),
    );
  }

  /** Sends lost transactions again until the chain has all of them. */
  async settle(ctx: RunContext): Promise<void> {
    const offers = new Offers(ctx, this.#workload, this.#numbers);
    const { slotMs, k } = ctx.plan.consensus;
    const allIncluded = () =>
      waitFor({
        clock: ctx.clock,
        what: "every transaction to be in the chain",
        // The stage's own deadline comes first. This one only guards against waiting forever.
        timeoutMs: 120_000 + 20 * k * slotMs,
        intervalMs: slotMs / 4,
        signal: ctx.signal,
        look: () => {
          const [first] = this.#underWay;
          if (!first) return { done: true, value: undefined };
          return { done: false, seen: `${this.#underWay.size} are missing, the first is number ${first.start.n}` };
        },
      });
    for (const sent of new Set([...this.#underWay, ...this.#byTx.values()])) {
      this.#place(sent, ctx.feed);
      // The end of the drive interrupted its last offer.
      sent.offering = false;
      if (sent.txs.size === 0) this.#offer(offers, sent);
    }
    await this.#following(ctx, offers, allIncluded, () => undefined);
  }

  /** Returns the first free sender, and puts it at the end of the line. */
  #next(): TxSender | undefined {
    const busy = new Set([...this.#underWay].map(({ sender }) => sender));
    const at = this.#line.findIndex((sender) => !busy.has(sender));
    const [free] = at < 0 ? [] : this.#line.splice(at, 1);
    if (free) this.#line.push(free);
    return free;
  }

  async #following(ctx: RunContext, offers: Offers, main: () => Promise<void>, moved: () => void): Promise<void> {
    const unsubscribe = ctx.feed.subscribe((change) => {
      this.#follow(change, ctx);
      this.#offerOverdue(ctx, offers);
      moved();
    });
    try {
      await offers.tasks.within(main());
    } finally {
      unsubscribe();
    }
  }

  #follow({ removed, added }: HeadChange, { feed, plan }: RunContext): void {
    for (const { txs, height } of [...removed, ...added]) {
      for (const tx of txs) {
        const sent = this.#byTx.get(tx);
        if (!sent) continue;
        this.#place(sent, feed);
        this.#included.push({ sent, height });
      }
    }
    // No reorganisation reaches so deep.
    const final = feed.head().height - plan.consensus.k;
    while ((this.#included[0]?.height ?? Number.POSITIVE_INFINITY) <= final) {
      const { sent } = this.#included.shift() as { sent: Sent };
      if (!this.#underWay.has(sent)) for (const tx of sent.txs) this.#byTx.delete(tx);
    }
  }

  #place(sent: Sent, feed: BlockFeed): void {
    if ([...sent.txs].some((tx) => feed.txDepth(tx) !== undefined)) this.#underWay.delete(sent);
    else this.#underWay.add(sent);
  }

  /** Offers each sender's oldest transaction again if it has waited too long: the later ones depend on it. */
  #offerOverdue({ feed }: RunContext, offers: Offers): void {
    const { height } = feed.head();
    const asked = new Set<TxSender>();
    for (const sent of [...this.#underWay].toSorted((a, b) => a.start.n - b.start.n)) {
      if (asked.has(sent.sender)) continue;
      asked.add(sent.sender);
      if (!sent.offering && height - sent.offeredAt >= PATIENCE_BLOCKS) this.#offer(offers, sent);
    }
  }

  #offer(offers: Offers, sent: Sent): void {
    sent.offering = true;
    offers.tasks.add(this.#makeAndFollow(offers, sent));
  }

  async #makeAndFollow(offers: Offers, sent: Sent): Promise<void> {
    const tx = await offers.make(sent, () => requestId(this.#workload, this.#attempts++));
    sent.offering = false;
    if (tx !== null) {
      sent.txs.add(tx);
      this.#byTx.set(tx, sent);
      this.#numbers.set(tx, sent.start.n);
      // Its block may have come before the node's answer.
      this.#place(sent, offers.ctx.feed);
    } else if (sent.txs.size === 0) this.#underWay.delete(sent);
  }
}

/** Names an attempt before the transaction's own id is known. */
function requestId(workload: string, attempt: number): string {
  return bytesToHex(blake2b256(new TextEncoder().encode(`request ${workload} ${attempt}`)));
}

/** Offers transactions to nodes during one stage. */
class Offers {
  readonly ctx: RunContext;
  readonly tasks: TaskSet;
  readonly #workload: string;
  readonly #numbers: ReadonlyMap<TxHash, number>;
  readonly #random: Random;

  /** @param numbers the start of each transaction that nodes have accepted so far */
  constructor(ctx: RunContext, workload: string, numbers: ReadonlyMap<TxHash, number>) {
    this.ctx = ctx;
    this.tasks = new TaskSet(ctx.signal);
    this.#workload = workload;
    this.#numbers = numbers;
    this.#random = ctx.random("nodes");
  }

  /**
   * Asks the running nodes in random order until one accepts the transaction: up to five rounds, a quarter of a slot
   * apart. The node that accepted it before and lost it comes last.
   * @returns the transaction's id; null if no node accepted it
   */
  async make(sent: Sent, nextId: () => string): Promise<TxHash | null> {
    const { clock, cluster, events, feed, plan, signal } = this.ctx;
    const { n, intended } = sent.start;
    let asked = 0;
    for (let round = 1; round <= ROUNDS; round++) {
      const nodes = this.#random.shuffle(cluster.running());
      nodes.sort((a, b) => Number(a.planned.name === sent.node) - Number(b.planned.name === sent.node));
      for (const [i, node] of nodes.entries()) {
        const name = node.planned.name;
        const tx = nextId();
        asked++;
        events.emit("tx.submitted", { workload: this.#workload, n, tx, node: name, intended });
        const answer = await this.#ask(node, sent);
        sent.offeredAt = feed.head().height;
        if ("tx" in answer) {
          events.emit("tx.accepted", { tx, node: name, made: answer.tx });
          sent.node = name;
          return answer.tx;
        }
        const final = round === ROUNDS && i === nodes.length - 1;
        events.emit("tx.refused", { tx, node: name, reason: answer.refused, final });
      }
      if (round < ROUNDS) await clock.sleep(plan.consensus.slotMs / 4, signal);
    }
    if (asked === 0 && sent.txs.size === 0) {
      events.emit("tx.missed", { workload: this.#workload, n, intended, why: "no node was running to accept it" });
    }
    return null;
  }

  async #ask(node: RunningNode, sent: Sent): Promise<SentAnswer> {
    const { signal } = this.ctx;
    try {
      const answer = await sent.sender.send(node, sent.start, signal);
      const earlier = "tx" in answer ? this.#numbers.get(answer.tx) : undefined;
      if (earlier === undefined || earlier === sent.start.n) return answer;
      // A wallet spends the same note again if its node hasn't seen the block with the first transaction.
      return { refused: `it lags behind the chain, and made transaction ${earlier} again` };
    } catch (thrown) {
      signal.throwIfAborted();
      if (thrown instanceof CodedError) return { refused: `${thrown.code}: ${thrown.message}` };
      throw thrown;
    }
  }
}
