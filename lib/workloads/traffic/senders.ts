import { bytesToHex } from "../../core/bytes.ts";
import type { RunningNode } from "../../model/backend/cluster.ts";
import { blake2b256 } from "../../model/chain/blake2b.ts";
import type { TxHash } from "../../model/chain/types.ts";
import type { BlockFeed, HeadChange } from "../../model/feed.ts";
import { hasOwnPace } from "../../model/node/node-kind.ts";
import type { RunContext } from "../../model/run-context.ts";
import { blockIntervalMs } from "../../plan/forecast.ts";
import { type Refusal, requestError } from "./offer.ts";
import { type PlannedStart, type Schedule, transactionLoop } from "./open-loop.ts";
import { isOverdue, type Offered, offerScheduled } from "./resend.ts";
import { allIncluded, fittedShare, untilOver, WorkloadStage } from "./stage.ts";
import { recordMempoolRules, traceWaiting } from "./tracing.ts";

/** On real nodes, a send waits for a free sender for the mean time of this many blocks. */
const WAIT_BLOCKS = 6;

/** A node's answer: the transaction that it accepted, or its reason for a refusal. */
export type SentAnswer = { readonly tx: TxHash } | Refusal;

/** A wallet or a channel. Each of its transactions depends on the previous one, so only one can be pending. */
export interface TxSender {
  /** Builds a scheduled transaction and submits it to a node. It is called again if the transaction gets lost. */
  send(node: RunningNode, start: PlannedStart, signal: AbortSignal): Promise<SentAnswer>;
}

/** A transaction on its way into the chain. */
interface Sent extends Offered, PlannedStart {
  readonly sender: TxSender;
  /** The ids of all attempts. */
  readonly txs: Set<TxHash>;
}

/**
 * Sends transactions on a fixed schedule, with at most one pending per sender. Nodes may build the transactions
 * themselves, so events identify each attempt by a placeholder id.
 */
export class Senders {
  readonly #workload: string;
  readonly #queue: TxSender[];
  /** Transactions outside the canonical chain. */
  readonly #pending = new Set<Sent>();
  readonly #byTx = new Map<TxHash, Sent>();
  /**
   * Sequence number of each accepted transaction. Final ones are kept too, because a restarted node may be back at
   * genesis.
   */
  readonly #numbers = new Map<TxHash, number>();
  /** Transactions in blocks that a reorganisation can still remove, in the order of inclusion. */
  readonly #included: { readonly sent: Sent; readonly height: number }[] = [];
  #attempts = 0;

  constructor(workload: string, senders: readonly TxSender[]) {
    this.#workload = workload;
    this.#queue = [...senders];
  }

  /**
   * Runs the schedule until the drive ends.
   * @param what the word for a sender in messages, such as `wallet`
   * @param instead sends something else for a start, or returns null
   */
  async drive(
    ctx: RunContext,
    schedule: Schedule,
    what: string,
    instead?: (start: PlannedStart) => Promise<void> | null,
  ): Promise<void> {
    const stage = new WorkloadStage(this.#workload, ctx);
    recordMempoolRules(ctx);
    const share = fittedShare(ctx, this.#workload);
    const loop = transactionLoop(ctx, this.#workload, {
      from: ctx.clock.now(),
      until: ctx.driveEnds,
      schedule: (n) => schedule(n / share),
      // Only a block frees a sender, and where few slots have one, the next is many slots away.
      blockedPatienceMs: hasOwnPace(ctx.nodeKind) ? WAIT_BLOCKS * blockIntervalMs(ctx.plan, ctx.nodeKind) : undefined,
      begin: (start) => {
        const other = instead?.(start);
        if (other) {
          stage.tasks.add(other);
          return null;
        }
        const sender = this.#next();
        if (!sender)
          return `no ${what} is free: all ${this.#queue.length} have a transaction that isn't in the chain yet`;
        const sent = { ...start, sender, txs: new Set<TxHash>(), offering: false, offeredAt: 0, node: undefined };
        this.#pending.add(sent);
        stage.tasks.add(this.#offer(stage, sent));
        return null;
      },
    });
    const onChange = (change: HeadChange) => {
      this.#follow(stage, change);
      loop.dispatch();
    };
    await stage.followChain(() => loop.run(ctx.signal), onChange);
  }

  /** Resends lost transactions until the signal aborts. */
  async resend(ctx: RunContext): Promise<void> {
    await this.#resendDuring(ctx, () => untilOver(ctx));
  }

  /** Resends lost transactions until the chain has all of them. */
  async settle(ctx: RunContext): Promise<void> {
    const pending = () => {
      const [first] = this.#pending;
      return first ? `${this.#pending.size} are missing, the first is number ${first.n}` : null;
    };
    await this.#resendDuring(ctx, () => allIncluded(ctx, "transaction", pending));
  }

  async #resendDuring(ctx: RunContext, wait: () => Promise<void>): Promise<void> {
    const stage = new WorkloadStage(this.#workload, ctx);
    for (const sent of new Set([...this.#pending, ...this.#byTx.values()])) {
      this.#place(sent, ctx.feed);
      // A submission may have been aborted when the last stage ended.
      sent.offering = false;
      if (sent.txs.size === 0) stage.tasks.add(this.#offer(stage, sent));
    }
    await stage.followChain(wait, (change) => this.#follow(stage, change));
  }

  /** Returns the first free sender, and moves it to the back of the queue. */
  #next(): TxSender | undefined {
    const busy = new Set([...this.#pending].map(({ sender }) => sender));
    const at = this.#queue.findIndex((sender) => !busy.has(sender));
    const [free] = at < 0 ? [] : this.#queue.splice(at, 1);
    if (free) this.#queue.push(free);
    return free;
  }

  #follow(stage: WorkloadStage, { removed, added }: HeadChange): void {
    const { feed, plan } = stage.ctx;
    for (const { txs, height } of [...removed, ...added]) {
      for (const tx of txs) {
        const sent = this.#byTx.get(tx);
        if (!sent) continue;
        this.#place(sent, feed);
        this.#included.push({ sent, height });
      }
    }
    // Blocks at this depth are final, so their transactions need no more tracking.
    const final = feed.head().height - plan.consensus.k;
    while ((this.#included[0]?.height ?? Number.POSITIVE_INFINITY) <= final) {
      const { sent } = this.#included.shift() as { sent: Sent };
      // That block may have been abandoned, and the transaction's present block may still be.
      const isFinal = [...sent.txs].some((tx) => (feed.txDepth(tx) ?? 0) >= plan.consensus.k);
      if (isFinal) for (const tx of sent.txs) this.#byTx.delete(tx);
    }
    traceWaiting(
      stage,
      [...this.#pending].map((sent) => ({ ...sent, tx: [...sent.txs].at(-1) })),
    );
    this.#offerOverdue(stage);
  }

  #place(sent: Sent, feed: BlockFeed): void {
    if ([...sent.txs].some((tx) => feed.txDepth(tx) !== undefined)) this.#pending.delete(sent);
    else this.#pending.add(sent);
  }

  /** Resends each sender's oldest transaction if it is overdue, because the later ones depend on it. */
  #offerOverdue(stage: WorkloadStage): void {
    const { height } = stage.ctx.feed.head();
    const asked = new Set<TxSender>();
    for (const sent of [...this.#pending].toSorted((a, b) => a.n - b.n)) {
      if (asked.has(sent.sender)) continue;
      asked.add(sent.sender);
      if (!sent.offering && isOverdue("built transaction", sent.offeredAt, height))
        stage.tasks.add(this.#offer(stage, sent));
    }
  }

  async #offer(stage: WorkloadStage, sent: Sent): Promise<void> {
    const isTaken = await offerScheduled(stage, sent, {
      nextId: () => requestId(this.#workload, this.#attempts++),
      submit: (node) => this.#send(node, sent, stage.ctx.signal),
      onAccepted: ({ made }) => {
        sent.txs.add(made);
        this.#byTx.set(made, sent);
        this.#numbers.set(made, sent.n);
        // The transaction may have reached a block before the node's response.
        this.#place(sent, stage.ctx.feed);
      },
    });
    if (!isTaken) this.#pending.delete(sent);
  }

  async #send(node: RunningNode, sent: Sent, signal: AbortSignal): Promise<{ readonly made: TxHash } | Refusal> {
    try {
      const answer = await sent.sender.send(node, sent, signal);
      if ("refused" in answer) return answer;
      const earlier = this.#numbers.get(answer.tx) ?? sent.n;
      if (earlier === sent.n) return { made: answer.tx };
      // A wallet spends the same note again if its node hasn't seen the block with the first transaction.
      return { refused: `the node lags behind the chain and rebuilt transaction ${earlier}` };
    } catch (thrown) {
      return { refused: requestError(thrown, signal) };
    }
  }
}

/** Creates a placeholder id for an attempt, because the transaction's id is known only after a node accepts it. */
function requestId(workload: string, attempt: number): string {
  return bytesToHex(blake2b256(new TextEncoder().encode(`request ${workload} ${attempt}`)));
}
