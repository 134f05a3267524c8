import { CodedError, errorText } from "../../../core/errors.ts";
import type { RunningNode } from "../../../model/backend/cluster.ts";
import type { TxHash } from "../../../model/chain/types.ts";
import type { EventData } from "../../../model/events/events.ts";
import type { BuiltTx, ChainOperations } from "../../../model/operations.ts";
import type { RunContext } from "../../../model/run-context.ts";
import { isOverdue } from "../resend.ts";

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

/**
 * The transactions of one wallet that aren't final. Only this wallet spends their notes, so they stay valid in their
 * order on every branch, and sending the same bytes again repairs any loss.
 */
export class Outbox {
  readonly #chain: ChainOperations;
  /** An entry has several transactions if they are rivals. One of them is enough. */
  #entries: (readonly Posted[])[] = [];
  readonly #wrong: TxHash[] = [];
  /** How often each entry has become the oldest missing one. That happens again whenever its block loses. */
  readonly #misses = new WeakMap<readonly Posted[], number>();
  /** The oldest missing entry, and what has happened since it became that. */
  #wait:
    | { entry: readonly Posted[]; from: number; since: number; at: number; rounds: number; taken: number }
    | undefined;

  constructor(chain: ChainOperations) {
    this.#chain = chain;
  }

  add(entry: readonly Posted[]): void {
    this.#entries.push(entry);
  }

  remove(posted: Posted): void {
    this.#entries = this.#entries.filter((entry) => !entry.includes(posted));
  }

  addWrong(tx: TxHash): void {
    this.#wrong.push(tx);
  }

  /**
   * Returns true if the chain has one of the wallet's invalid transactions. That spends the wallet's note, so its later
   * transactions are lost and must not be reported as a second bug.
   */
  isSpoilt({ feed }: RunContext): boolean {
    return this.#wrong.some((tx) => feed.txDepth(tx) !== undefined);
  }

  missing(ctx: RunContext): (readonly Posted[])[] {
    const { feed } = ctx;
    if (this.isSpoilt(ctx)) return [];
    return this.#entries.filter((entry) => entry.every(({ tx }) => feed.txDepth(tx.id) === undefined));
  }

  /** Sends all missing transactions again if the oldest is overdue. */
  async repair(ctx: RunContext): Promise<void> {
    const { feed, clock, plan, events } = ctx;
    const isFinal = ({ tx }: Posted) => (feed.txDepth(tx.id) ?? 0) > 2 * plan.consensus.k;
    this.#entries = this.#entries.filter((entry) => !entry.some(isFinal));
    const missing = this.missing(ctx);
    const [entry] = missing;
    const { height } = feed.head();
    if (entry !== this.#wait?.entry) {
      this.#wait = entry && { entry, from: height, since: clock.now(), at: height, rounds: 0, taken: 0 };
      if (entry) await this.#afterLostBlocks(ctx, entry, missing);
    }
    const wait = this.#wait;
    if (!wait || !isOverdue("operation", wait.at, height)) return;
    if (wait.taken === STUCK_ROUNDS) {
      for (const { tx, takers } of wait.entry) {
        events.emit("operation.stuck", {
          tx: tx.id,
          blocks: height - wait.from,
          nodes: [...takers],
          since: wait.since,
        });
      }
    }
    wait.rounds++;
    for (const one of missing) {
      const isTaken = await this.#resend(ctx, one, wait.rounds);
      if (one === entry) wait.taken = isTaken ? wait.taken + 1 : 0;
      // The later ones depend on it.
      if (!isTaken) break;
    }
    wait.at = feed.head().height;
  }

  /** A node that nobody hears puts a transaction into one losing block after another, so that it never becomes overdue. */
  async #afterLostBlocks(
    ctx: RunContext,
    oldest: readonly Posted[],
    missing: readonly (readonly Posted[])[],
  ): Promise<void> {
    const losses = this.#misses.get(oldest) ?? 0;
    this.#misses.set(oldest, losses + 1);
    if (losses <= OWN_ROUNDS) return;
    for (const entry of missing) if (!(await this.#resend(ctx, entry, losses))) break;
  }

  async #resend(ctx: RunContext, entry: readonly Posted[], round: number): Promise<boolean> {
    let isTaken = false;
    for (const posted of entry) {
      if (ctx.feed.txDepth(posted.tx.id) !== undefined) return true;
      const running = ctx.cluster.running();
      const own = running.find(({ planned }) => planned.name === posted.node);
      const node = own && round <= OWN_ROUNDS ? own : nodeOfRound(running, round);
      if (node && (await offer(ctx, this.#chain, posted, node, own !== undefined)) === "accepted") isTaken = true;
    }
    return isTaken;
  }
}
