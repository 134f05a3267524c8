import { getOrMake } from "../../../core/get-or-make.ts";
import { type ChannelId, type MessageId, type NoteId, ZERO_ID } from "../../../model/chain/types.ts";
import { viewOf } from "../nodes/views.ts";
import type { StepTools } from "../tools.ts";
import type { Issued } from "./issued.ts";
import { NotYet } from "./reading.ts";
import { hasOutlivedNodes } from "./transaction.ts";
import { blocksFrom, blocksWith, spentBy } from "./under-way.ts";

/** A node proves one transaction at a time, so a longer queue would make its other answers time out. */
const MOST_RACING = 4;

/**
 * Tracks which notes and which positions in channels the steps' transactions have reserved, so that no two transactions
 * conflict. A reservation stays after its transaction is included, because a reorganisation can make the notes unspent
 * again for a while.
 */
export class Claims {
  readonly #tools: StepTools;
  readonly #notes = new Map<NoteId, readonly Issued[]>();
  #transactions: Issued[] = [];
  readonly #turns = new Map<string, Promise<unknown>>();
  readonly #racing = new Map<string, Set<Promise<unknown>>>();

  constructor(tools: StepTools) {
    this.#tools = tools;
  }

  /** Returns the transaction that spends a note. */
  holderOf(note: NoteId): Issued | undefined {
    return this.#notes.get(note)?.findLast((tx) => !isVoid(tx));
  }

  add(tx: Issued): void {
    this.#transactions.push(tx);
    for (const id of spentBy(tx)) this.#notes.set(id, [...(this.#notes.get(id) ?? []), tx]);
  }

  /** Runs `work` after all earlier work that shares a wallet or a channel with it. */
  inTurn<T>(keys: readonly string[], work: () => Promise<T>): Promise<T> {
    const { branches } = this.#tools;
    branches.setStuck(true);
    const result = Promise.allSettled(keys.flatMap((key) => this.#turns.get(key) ?? [])).then(() => {
      branches.setStuck(false);
      return work();
    });
    for (const key of keys) this.#turns.set(key, result);
    return result;
  }

  /**
   * Sends a request to a node at once, concurrently with other such requests. Returns undefined without sending it if
   * the node already has too many of them in flight.
   */
  async outOfTurn<T>(node: string, ask: () => Promise<T>): Promise<T | undefined> {
    const racing = getOrMake(this.#racing, node, () => new Set<Promise<unknown>>());
    if (racing.size >= MOST_RACING) return undefined;
    const answer = ask();
    racing.add(answer);
    return await answer.finally(() => racing.delete(answer));
  }

  /**
   * Returns the parent of a channel's next message. That is the last message that the steps wrote to the channel, or
   * else the channel's last message in the node's chain.
   */
  parentIn(channel: ChannelId, node: string): MessageId | NotYet {
    const own = this.#transactions.findLast((tx) => tx.draft.message?.channel === channel && !isVoid(tx));
    if (own?.sealed.message !== undefined) return own.sealed.message;
    const view = viewOf(this.#tools, node);
    if ("holds" in view) return new NotYet(view.seen);
    for (const { messages } of blocksFrom(this.#tools, view.tip)) {
      const last = messages.findLast((message) => message.channel === channel);
      if (last) return last.id;
    }
    return ZERO_ID;
  }

  /**
   * Releases the notes of transactions that the network has forgotten, as after a snapshot was restored. That is the
   * case if every node has restarted since they were sent, and none has them in its chain or mempool.
   */
  async dropForgotten(): Promise<void> {
    const tools = this.#tools;
    const running = tools.ctx.cluster.running();
    let lost = this.#transactions.filter((tx) => hasOutlivedNodes(tools, tx));
    for (const { planned, client } of running) {
      const view = viewOf(tools, planned.name);
      if (lost.length === 0 || "holds" in view) return;
      const included = blocksWith(
        tools,
        view.tip,
        lost.map(({ sealed }) => sealed.id),
      );
      lost = lost.filter(({ sealed }) => !included.has(sealed.id));
      if (lost.length === 0) return;
      const options = { signal: tools.ctx.signal };
      const statuses = await client.txStatus(
        lost.map(({ sealed }) => sealed.id),
        options,
      );
      // If a block has come meanwhile, it may have taken the transactions from the mempool.
      if ((await client.info(options)).tip !== view.tip) return;
      lost = lost.filter((_, index) => ["unknown", "retained"].includes(statuses[index]?.type ?? ""));
    }
    const gone = new Set(lost);
    const isKept = (tx: Issued) => !gone.has(tx);
    this.#transactions = this.#transactions.filter(isKept);
    for (const id of lost.flatMap(spentBy)) this.#notes.set(id, this.#notes.get(id)?.filter(isKept) ?? []);
  }
}

function isVoid({ wasRefused, sentDuring }: Issued): boolean {
  return wasRefused === true && !sentDuring;
}

const all = new WeakMap<StepTools, Claims>();

export function claimsOf(tools: StepTools): Claims {
  return getOrMake(all, tools, () => new Claims(tools));
}
