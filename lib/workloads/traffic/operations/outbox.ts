import { CodedError, errorText, must } from "../../../core/errors.ts";
import type { RunningNode } from "../../../model/backend/cluster.ts";
import type { TxHash } from "../../../model/chain/types.ts";
import type { EventData } from "../../../model/events/events.ts";
import type { BuiltTx, ChainOperations } from "../../../model/operations.ts";
import type { RunContext } from "../../../model/run-context.ts";
import type { WorkloadStage } from "../stage.ts";
import { type Tracked, Tracker, UNSENT } from "../tracker.ts";

/** A wallet resends to the same node this many times before it tries others, like a client that has only one node. */
const OWN_ROUNDS = 2;
/** A transaction is stuck if nodes have accepted it in this many rounds in a row. */
const STUCK_ROUNDS = 5;
const QUOTED = 200;

type Answer = EventData<"operation.offered">["answer"];

/** A transaction and the node that got it. */
export interface Posted {
  readonly tx: BuiltTx;
  readonly node: string;
  /** The nodes that have accepted it. */
  readonly takers: Set<string>;
}

/** Offers a transaction to a node, and records the answer. */
export async function offer(
  { events, signal }: RunContext,
  chain: ChainOperations,
  { tx, node: own, takers }: Posted,
  node: RunningNode,
  isHandover = false,
): Promise<Answer> {
  const { name } = node.planned;
  const common = {
    tx: tx.id,
    node: name,
    ...(takers.has(name) && { again: true as const }),
    ...(isHandover && name !== own && { handedOver: true as const }),
  };
  try {
    const answer = await chain.at(node).submit(tx, signal);
    if (answer.type === "accepted") takers.add(name);
    const said = answer.type !== "accepted" && { status: answer.status, said: answer.text.slice(0, QUOTED) };
    events.emit("operation.offered", { ...common, answer: answer.type, ...said });
    return answer.type;
  } catch (thrown) {
    signal.throwIfAborted();
    if (!(thrown instanceof CodedError)) throw thrown;
    events.emit("operation.offered", { ...common, answer: "none", said: errorText(thrown).slice(0, QUOTED) });
    return "none";
  }
}

/**
 * Chooses the node for a later resend. Gossip may not forward a transaction that it has seen before, so the first such
 * resend goes to the node with the most stake.
 */
export function nodeOfRound<Node extends { planned: { stake: number } }>(
  running: readonly Node[],
  round: number,
): Node | undefined {
  const next = running[round % running.length];
  if (!next || round !== OWN_ROUNDS + 1) return next;
  return running.reduce((most, node) => (node.planned.stake > most.planned.stake ? node : most), next);
}

/** An entry has several transactions if they conflict with each other. The chain needs to include only one of them. */
interface Entry extends Tracked {
  readonly rivals: readonly Posted[];
  /** How often the entry has become the oldest missing one. That happens again whenever its block is abandoned. */
  misses: number;
}

/**
 * The transactions of one wallet that aren't final. Only this wallet spends their notes, so they stay valid in their
 * order on every branch, and sending the same bytes again repairs any loss.
 */
export class Outbox {
  readonly #chain: ChainOperations;
  readonly #tracker: Tracker<Entry>;
  #added = 0;
  readonly #wrong: TxHash[] = [];
  /** The oldest missing entry, and what has happened since it became the oldest. */
  #wait: { entry: Entry; from: number; since: number; rounds: number; taken: number } | undefined;

  /** @param k the chain's security parameter */
  constructor(chain: ChainOperations, k: number) {
    this.#chain = chain;
    this.#tracker = new Tracker({
      kind: "operation",
      attempt: ({ ctx }) => this.#nextRound(ctx),
      depthOf: ({ rivals }, feed) => rivals.map(({ tx }) => feed.txDepth(tx.id)).find((depth) => depth !== undefined),
      finalDepth: 2 * k + 1,
      senderOf: () => this,
    });
  }

  add(rivals: readonly Posted[]): void {
    this.#tracker.add({ ...UNSENT, n: this.#added++, rivals, misses: 0 });
  }

  remove(posted: Posted): void {
    for (const entry of this.#tracker.missing()) if (entry.rivals.includes(posted)) this.#tracker.remove(entry);
  }

  addWrong(tx: TxHash): void {
    this.#wrong.push(tx);
  }

  /**
   * Returns true if the chain has included one of the wallet's invalid transactions. That transaction has spent the
   * wallet's note, so the wallet's later transactions can't be included, which must not be reported as a second bug.
   */
  isSpoilt({ feed }: RunContext): boolean {
    return this.#wrong.some((tx) => feed.txDepth(tx) !== undefined);
  }

  missing(ctx: RunContext): readonly Entry[] {
    this.#tracker.update(ctx.feed);
    return this.isSpoilt(ctx) ? [] : this.#tracker.missing();
  }

  /** Sends all missing transactions again if the oldest is overdue. */
  async repair(stage: WorkloadStage): Promise<void> {
    const { ctx } = stage;
    const missing = this.missing(ctx);
    const [entry] = missing;
    const { height } = ctx.feed.head();
    if (entry === this.#wait?.entry) {
      if (entry && this.#tracker.due(height).includes(entry)) await this.#tracker.attempt(stage, entry);
      return;
    }
    this.#wait = entry && { entry, from: height, since: ctx.clock.now(), rounds: 0, taken: 0 };
    if (!entry) return;
    // Restart the entry's timeout now that it is the oldest missing one. It depends on the earlier entries, so it
    // couldn't be included before them.
    entry.sentAt = height;
    // Also resend a transaction that keeps dropping out of the chain. A node whose blocks reach no peer includes it in
    // one orphaned block after another, so it never becomes overdue.
    const losses = entry.misses++;
    if (losses > OWN_ROUNDS) await this.#resendAll(ctx, missing, losses);
  }

  async #nextRound(ctx: RunContext): Promise<boolean> {
    const wait = must(this.#wait, "the wait of an overdue transaction");
    if (wait.taken === STUCK_ROUNDS) {
      const blocks = ctx.feed.head().height - wait.from;
      for (const { tx, takers } of wait.entry.rivals) {
        ctx.events.emit("operation.stuck", { tx: tx.id, blocks, nodes: [...takers], since: wait.since });
      }
    }
    const taken = await this.#resendAll(ctx, this.#tracker.missing(), ++wait.rounds);
    wait.taken = taken > 0 ? wait.taken + 1 : 0;
    return true;
  }

  /** Returns how many entries nodes accepted. Stops at the first that none accepts, as later ones depend on it. */
  async #resendAll(ctx: RunContext, entries: readonly Entry[], round: number): Promise<number> {
    for (const [taken, { rivals }] of entries.entries()) if (!(await this.#resend(ctx, rivals, round))) return taken;
    return entries.length;
  }

  async #resend(ctx: RunContext, rivals: readonly Posted[], round: number): Promise<boolean> {
    let isTaken = false;
    for (const posted of rivals) {
      if (ctx.feed.txDepth(posted.tx.id) !== undefined) return true;
      const running = ctx.cluster.running();
      const own = running.find(({ planned }) => planned.name === posted.node);
      const node = own && round <= OWN_ROUNDS ? own : nodeOfRound(running, round);
      if (node && (await offer(ctx, this.#chain, posted, node, own !== undefined)) === "accepted") isTaken = true;
    }
    return isTaken;
  }
}
