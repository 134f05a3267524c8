import type { Block, HeaderId } from "../../../model/chain/types.ts";
import type { BlockTree, TreeNode } from "./block-tree.ts";
import type { NodeContext } from "./outbox.ts";
import type { Message } from "./types.ts";

/**
 * The limits of a reply: the number of blocks, and the number of transactions. The block that reaches the transaction
 * limit is the last one sent.
 */
const BATCH_BLOCKS = 64;
const BATCH_TXS = 4_096;
/**
 * How long to wait for a reply before asking another neighbour. It is a fraction of a slot, so that a node learns of a
 * fork long before it is final, even if half of all messages are lost. The minimum allows for a busy machine.
 */
const DEADLINE = { slots: 1 / 4, leastMs: 250 } as const;
/**
 * The node gives up on a block after this many requests in a row without progress, until a neighbour announces it
 * again.
 */
const MAX_ATTEMPTS = 8;
/** The maximum number of queued announcements per neighbour. Keeping only the latest could miss a better branch. */
const MAX_WAITING = 8;

/** A block that is being fetched together with its ancestors. */
interface Want {
  readonly id: HeaderId;
  /** The neighbour that announced the block. It is asked first. */
  readonly source: string;
  asked: string;
  /** The block to resume from: the last one in the most recent reply that made progress. */
  resume: HeaderId | undefined;
  failedAttempts: number;
  deadline: number;
}

/**
 * Fetches missing blocks in batches, trying one neighbour after another. Each announcing neighbour gets one fetch at a
 * time, so a neighbour that announces nonexistent blocks can't delay the fetches of the others.
 */
export class Sync {
  readonly #node: NodeContext;
  readonly #tree: BlockTree;
  readonly #hasArrived: (id: HeaderId) => boolean;
  /** Fetches in progress, by the neighbour that announced the block. */
  readonly #active = new Map<string, Want>();
  /** The latest blocks that each neighbour announced while a fetch from it was in progress. */
  readonly #next = new Map<string, HeaderId[]>();

  /** @param hasArrived returns true if a block has arrived, even if it isn't imported yet */
  constructor(node: NodeContext, tree: BlockTree, hasArrived: (id: HeaderId) => boolean) {
    this.#node = node;
    this.#tree = tree;
    this.#hasArrived = hasArrived;
  }

  /** True while blocks are being fetched. */
  get busy(): boolean {
    return this.#active.size > 0;
  }

  /** The time at which {@link expire} must be called next. */
  get deadline(): number {
    let least = Number.POSITIVE_INFINITY;
    for (const { deadline } of this.#active.values()) least = Math.min(least, deadline);
    return least;
  }

  /** Fetches `id` and its missing ancestors, first from `source`. */
  want(id: HeaderId, source: string): void {
    if (this.#hasArrived(id)) return;
    for (const want of this.#active.values()) if (want.id === id) return;
    const waiting = this.#next.get(source)?.filter((other) => other !== id) ?? [];
    if (this.#active.has(source)) this.#next.set(source, [...waiting, id].slice(-MAX_WAITING));
    else this.#ask({ id, source, asked: source, resume: undefined, failedAttempts: 0, deadline: 0 });
  }

  /** Sends the request to `want.asked`, or to the next neighbour if that one has disconnected. */
  #ask(want: Want): void {
    const { config, outbox, now } = this.#node;
    if (!outbox.peers.has(want.asked)) {
      const other = this.#nextPeer(want.asked);
      if (other === undefined) {
        this.#active.delete(want.source);
        this.#next.delete(want.source);
        return;
      }
      want.asked = other;
    }
    want.deadline = now() + Math.max(DEADLINE.slots * config.consensus.slotMs, DEADLINE.leastMs);
    this.#active.set(want.source, want);
    const have = want.resume === undefined ? locator(this.#tree) : [want.resume, ...locator(this.#tree)];
    outbox.send(want.asked, { type: "sync-request", want: want.id, have });
  }

  /** Returns the neighbour to ask after `peer`. */
  #nextPeer(peer: string): string | undefined {
    const peers = [...this.#node.outbox.peers];
    return peers[(peers.indexOf(peer) + 1) % peers.length];
  }

  /**
   * Continues once the blocks of a reply are imported: with the next batch, another neighbour, or the next announced block.
   * @param progress true if the reply brought a new block
   */
  replied(from: string, reply: Extract<Message, { type: "sync-reply" }>, progress: boolean): void {
    for (const want of [...this.#active.values()]) {
      if (want.id !== reply.want) continue;
      if (this.#hasArrived(want.id)) {
        this.#finish(want);
        continue;
      }
      if (progress) {
        want.resume = reply.blocks.at(-1)?.id;
        want.failedAttempts = 0;
      }
      // Send no further request after a late reply. Its blocks are still useful, but another neighbour has already been
      // asked.
      if (want.asked !== from) continue;
      if (reply.more && progress) this.#ask(want);
      else this.#askAnother(want);
    }
  }

  #askAnother(want: Want): void {
    want.failedAttempts++;
    want.asked = this.#nextPeer(want.asked) ?? want.asked;
    if (want.failedAttempts >= MAX_ATTEMPTS) this.#finish(want);
    else this.#ask(want);
  }

  /** Ends a fetch and starts the next one from the same source, if any. */
  #finish(want: Want): void {
    const { source } = want;
    this.#active.delete(source);
    while (!this.#active.has(source)) {
      // Fetch the most recently announced block first, because its ancestors often include the other announced blocks.
      const next = this.#next.get(source)?.pop();
      if (next === undefined) return;
      this.want(next, source);
    }
  }

  /** Retries requests that have timed out, with the next neighbour. */
  expire(): void {
    const now = this.#node.now();
    if (now < this.deadline) return;
    for (const want of [...this.#active.values()]) {
      if (now < want.deadline) continue;
      if (this.#hasArrived(want.id)) this.#finish(want);
      else this.#askAnother(want);
    }
  }

  /** Retries the requests to a disconnected neighbour with the next one. */
  disconnected(peer: string): void {
    for (const want of [...this.#active.values()]) if (want.asked === peer) this.#askAnother(want);
  }
}

/** Returns ids from the tip back to genesis in growing steps: enough for any node to find the last common block. */
function locator(tree: BlockTree): HeaderId[] {
  const ids: HeaderId[] = [];
  let node: TreeNode = tree.tip;
  for (let step = 1; node.height > tree.lib.height; step *= 2) {
    ids.push(node.id);
    for (let i = 0; i < step && node.height > tree.lib.height; i++) node = tree.parentOf(node);
  }
  let height = tree.lib.height;
  for (let step = 1; height > 0; step *= 2) {
    ids.push(tree.finalAt(height) as HeaderId);
    height -= step;
  }
  return [...ids, tree.finalAt(0) as HeaderId];
}

/**
 * Answers a sync-request with the blocks between the first ancestor of `want` in `have` and `want` itself. The answer
 * is empty if `want` is unknown.
 */
export function answerSync(
  tree: BlockTree,
  request: Extract<Message, { type: "sync-request" }>,
): Extract<Message, { type: "sync-reply" }> {
  const { want, have } = request;
  const target = tree.get(want);
  const known = have.map((id) => tree.get(id));
  const start = target && known.find((node) => node !== undefined && tree.isAncestor(node, target));
  if (!start) return { type: "sync-reply", want, blocks: [], more: false };
  const blocks: Block[] = [];
  let txs = 0;
  for (const { block } of tree.pathFrom(start, target, BATCH_BLOCKS)) {
    if (!block || txs >= BATCH_TXS) break;
    blocks.push(block);
    txs += block.txs.length;
  }
  return { type: "sync-reply", want, blocks, more: start.height + blocks.length < target.height };
}
