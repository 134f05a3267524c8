import { bytesToHex } from "../../core/bytes.ts";
import type { RunningNode } from "../../model/backend/cluster.ts";
import { blake2b256 } from "../../model/chain/blake2b.ts";
import type { TxHash } from "../../model/chain/types.ts";
import { hasOwnPace } from "../../model/node/node-kind.ts";
import type { RunContext } from "../../model/run-context.ts";
import { blockIntervalMs } from "../../plan/forecast.ts";
import { type Refusal, requestError } from "./offer.ts";
import { type PlannedStart, type Schedule, transactionLoop } from "./open-loop.ts";
import { type Offered, offerScheduled } from "./scheduled.ts";
import { fittedShare, WorkloadStage } from "./stage.ts";
import { recordMempoolRules, traceWaiting } from "./tracing.ts";
import { type Tracked, Tracker, UNSENT } from "./tracker.ts";

/** On real nodes, a send waits at most this many mean block intervals for a free sender. */
const WAIT_BLOCKS = 6;

/** A node's answer: the transaction that it accepted, or its reason for a refusal. */
export type SentAnswer = { readonly tx: TxHash } | Refusal;

/** A wallet or a channel. Each of its transactions depends on the previous one, so only one can be pending. */
export interface TxSender {
  /** Builds a scheduled transaction and submits it to a node. It is called again if the transaction gets lost. */
  send(node: RunningNode, start: PlannedStart, signal: AbortSignal): Promise<SentAnswer>;
}

/** A transaction on its way into the chain. */
interface Sent extends Tracked, Offered, PlannedStart {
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
  readonly tracker: Tracker<Sent>;
  /**
   * Sequence number of each accepted transaction. Final ones are kept too, because a restarted node may be back at
   * genesis.
   */
  readonly #numbers = new Map<TxHash, number>();
  #attempts = 0;

  /** @param finalDepth the chain's security parameter */
  constructor(workload: string, senders: readonly TxSender[], finalDepth: number) {
    this.#workload = workload;
    this.#queue = [...senders];
    this.tracker = new Tracker({
      kind: "built transaction",
      attempt: (stage, sent) => this.#offer(stage, sent),
      depthOf: ({ txs }, feed) => [...txs].map((tx) => feed.txDepth(tx)).find((depth) => depth !== undefined),
      finalDepth,
      senderOf: ({ sender }) => sender,
      inspect: (stage, missing) =>
        traceWaiting(
          stage,
          missing.map((sent) => ({ ...sent, tx: [...sent.txs].at(-1) })),
        ),
    });
  }

  /**
   * Runs the schedule until the run's duration is over.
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
      // Let a send wait longer for a free wallet or channel on real nodes. Only a block frees one, and if few slots
      // have a block, the next block is many slots away.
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
        this.tracker.send(stage, { ...start, ...UNSENT, sender, txs: new Set(), node: undefined });
        return null;
      },
    });
    await this.tracker.during(
      stage,
      () => loop.run(ctx.signal),
      () => loop.dispatch(),
    );
  }

  /** Returns the first free sender, and moves it to the back of the queue. */
  #next(): TxSender | undefined {
    const busy = new Set(this.tracker.missing().map(({ sender }) => sender));
    const at = this.#queue.findIndex((sender) => !busy.has(sender));
    const [free] = at < 0 ? [] : this.#queue.splice(at, 1);
    if (free) this.#queue.push(free);
    return free;
  }

  async #offer(stage: WorkloadStage, sent: Sent): Promise<boolean> {
    const isTaken = await offerScheduled(stage, sent, {
      nextId: () => requestId(this.#workload, this.#attempts++),
      submit: (node) => this.#send(node, sent, stage.ctx.signal),
      onAccepted: ({ made }) => {
        sent.txs.add(made);
        this.#numbers.set(made, sent.n);
      },
    });
    if (!isTaken) this.tracker.remove(sent);
    return isTaken;
  }

  async #send(node: RunningNode, sent: Sent, signal: AbortSignal): Promise<{ readonly made: TxHash } | Refusal> {
    try {
      const answer = await sent.sender.send(node, sent, signal);
      if ("refused" in answer) return answer;
      const earlier = this.#numbers.get(answer.tx) ?? sent.n;
      if (earlier === sent.n) return { made: answer.tx };
      // The node has returned the id of an earlier transaction, so count this attempt as refused. Its wallet spends the
      // same note again if it hasn't seen the block with the earlier transaction.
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
