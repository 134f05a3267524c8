import { bytesToHex } from "../../core/bytes.ts";
import { CodedError } from "../../core/errors.ts";
import type { Random } from "../../core/random.ts";
import type { RunningNode } from "../../model/backend/cluster.ts";
import { blake2b256 } from "../../model/chain/blake2b.ts";
import type { ChainInfo, HeaderId } from "../../model/chain/types.ts";
import type { EventData } from "../../model/events/events.ts";
import { counted } from "../../model/evidence/text.ts";
import type { BlockFeed, BlockOutline, SeenBlock } from "../../model/feed.ts";
import type { CallOptions } from "../../model/node/node-client.ts";
import { serverErrorOf } from "../../model/node/status-error.ts";
import type { RunContext } from "../../model/run-context.ts";
import { short } from "./facts.ts";

type Mismatch = Omit<EventData<"chain.mismatch">, "node" | "start">;

/** Requests need a timeout, because a paused process accepts connections but never answers. */
const REQUEST_TIMEOUT_MS = 2_000;
/** A node lists at most this many headers in one answer. */
const MOST_HEADERS = 512;
/** An audit stops reading blocks after this many transactions, because decoding them costs the runner time. */
const MOST_TRANSACTIONS = 500;

/** Queries nodes about their chains by routes that the block feed doesn't use, and records inconsistent answers. */
export class Auditor {
  /** The number of answers that were compared. */
  answers = 0;
  readonly #ctx: Pick<RunContext, "events" | "feed" | "nodeKind" | "plan">;
  readonly #random: Random;
  /**
   * True if blocks may be fetched twice. False for nodes that the run didn't start, because they may serve other people
   * too.
   */
  readonly #rereads: boolean;
  readonly #recorded = new Set<string>();
  readonly #used = new Set<HeaderId>();
  /** The events of each block, as a node first reported them. */
  readonly #told = new Map<HeaderId, string>();

  constructor(ctx: RunContext) {
    this.#ctx = ctx;
    this.#rereads = ctx.cluster.starts !== undefined;
    this.#random = ctx.random("blocks");
  }

  /**
   * Audits one node, and returns the number of transactions in the blocks that it read.
   * @param blocks how many blocks of its chain to read again
   */
  async audit(node: RunningNode, blocks: number, signal: AbortSignal): Promise<number> {
    const call = { signal, timeoutMs: REQUEST_TIMEOUT_MS };
    const { client } = node;
    const branches = await this.ask(node, signal, () => client.branches?.(call));
    const info = await this.ask(node, signal, () => client.info(call));
    const tip = info && this.#ctx.feed.block(info.tip);
    // Either the block feed hasn't read this tip yet, or its height is wrong, which `no-contradiction` reports.
    if (!info || tip?.height !== info.height) return 0;
    const chain = chainOf(this.#ctx.feed, tip);
    const found = [
      ...(await this.#headers(node, info, chain, call)),
      ...(await this.#clock(node, info, call)),
      ...this.#betterBranch(branches ?? [], tip),
    ];
    let transactions = 0;
    const sample = this.#rereads ? this.#sample(chain, blocks) : [];
    for (const block of sample) {
      if (transactions >= MOST_TRANSACTIONS) break;
      const served = await this.ask(node, signal, () => client.outline(block.id, call).catch(invalidAnswer));
      if (served === undefined) break;
      this.answers++;
      transactions += block.txs.length;
      found.push(...blockMismatch(block, served));
    }
    if (sample[0]) found.push(...(await this.#finalBySlot(node, info, chain, sample[0], call)));
    await this.#market(node, info, chain, call);
    // Record the mismatches only if the node's tip and final block didn't change meanwhile. Otherwise the answers may
    // describe different chains.
    const later = found.length > 0 && (await this.ask(node, signal, () => client.info(call)));
    if (later && later.tip === info.tip && later.lib === info.lib) {
      for (const mismatch of found) {
        if (this.#isNew(node, mismatch.about))
          this.#ctx.events.emit("chain.mismatch", { ...startOf(node), ...mismatch });
      }
    }
    return transactions;
  }

  /**
   * Reads a node's final blocks again in random order, and compares them with the first answers. Final blocks can't
   * change, so any difference counts, even if the node's tip moves meanwhile.
   */
  async reread(node: RunningNode, isLate: () => boolean, signal: AbortSignal): Promise<void> {
    const call = { signal, timeoutMs: REQUEST_TIMEOUT_MS };
    const { events, feed } = this.#ctx;
    const info = this.#rereads && (await this.ask(node, signal, () => node.client.info(call)));
    const final = info && feed.block(info.lib);
    let transactions = 0;
    for (const block of final ? this.#random.shuffle(chainOf(feed, final).slice(0, -1)).slice(0, MOST_REREAD) : []) {
      if (isLate() || transactions >= MOST_TRANSACTIONS) return;
      const served = await this.ask(node, signal, () => node.client.outline(block.id, call).catch(invalidAnswer));
      if (served === undefined) return await this.#warnOfSilence(node, block, call);
      this.answers++;
      transactions += block.txs.length;
      for (const mismatch of [...blockMismatch(block, served), ...(await this.#changedEvents(node, block, call))]) {
        if (this.#isNew(node, mismatch.about)) events.emit("chain.mismatch", { ...startOf(node), ...mismatch });
      }
    }
  }

  /** Warns about a node that answers other requests but not one for a block. Other checks report a silent node. */
  async #warnOfSilence(node: RunningNode, { id, height }: SeenBlock, call: Call): Promise<void> {
    if (!(await this.ask(node, call.signal, () => node.client.info(call)))) return;
    const text = `${node.planned.name} didn't serve its final block ${short(id)} at height ${height}, so its old blocks are unchecked`;
    this.#ctx.events.emit("warning", { text, gaveUp: true, observer: "chain-rules" });
  }

  /** Remembers the first answer about a block's events, and compares each later one with it. */
  async #changedEvents(node: RunningNode, { id }: SeenBlock, call: Call): Promise<Mismatch[]> {
    // Skip the comparison in a mixed network, because builds may format the same events differently.
    if ((this.#ctx.plan.programs?.length ?? 1) > 1) return [];
    const answer = await this.ask(node, call.signal, () => node.client.blockEvents?.(id, call));
    const seen = this.#told.get(id);
    if (answer === undefined || (answer === null && seen === undefined)) return [];
    const said = answer === null ? "no list of events" : summaryOf(answer);
    if (seen === undefined) this.#told.set(id, said);
    else this.answers++;
    return seen === undefined || seen === said
      ? []
      : [{ about: "changed-block", part: "events", block: id, said, seen }];
  }

  /** Returns undefined if the node gives no valid answer. Other checks report a node that is silent. */
  async ask<T>(node: RunningNode, signal: AbortSignal, request: () => Promise<T> | undefined): Promise<T | undefined> {
    try {
      return await request();
    } catch (thrown) {
      if (!(thrown instanceof CodedError) && !signal.aborted) throw thrown;
      const answer = serverErrorOf(thrown);
      if (answer && this.#isNew(node, `${answer.route} ${answer.status}`))
        this.#ctx.events.emit("node.erred", { ...startOf(node), ...answer });
      return undefined;
    }
  }

  #isNew({ planned, start }: RunningNode, subject: string): boolean {
    const key = `${planned.name} ${start} ${subject}`;
    return !this.#recorded.has(key) && this.#recorded.add(key).has(key);
  }

  /** Asks for the headers from the tip to the last final block, and for a range between them. */
  async #headers(node: RunningNode, { lib }: ChainInfo, chain: readonly SeenBlock[], call: Call): Promise<Mismatch[]> {
    const live = chain.slice(0, chain.findIndex(({ id }) => id === lib) + 1).map(({ id }) => id);
    if (live.length === 0) return [];
    const first = this.#random.int(0, live.length - 1);
    const part = live.slice(first, this.#random.int(first, live.length - 1) + 1);
    const [from = lib, to = lib] = [part[0], part.at(-1)];
    const questions = [
      { due: live, range: {} },
      ...(this.#ctx.nodeKind.protocol?.listsRanges ? [{ due: part, range: { from, to } }] : []),
    ];
    for (const { due, range } of questions) {
      const listed = await this.ask(node, call.signal, () => node.client.headers(range, call));
      if (!listed) break;
      this.answers++;
      const expected = due.slice(0, MOST_HEADERS);
      const differs = difference(listed, expected);
      if (differs) return [{ about: "headers", block: due[0] ?? lib, ...differs }];
    }
    return [];
  }

  /**
   * Requests the final blocks from the slot after a block's parent up to the block's own slot. The node may return only
   * that block.
   */
  async #finalBySlot(
    node: RunningNode,
    { lib }: ChainInfo,
    chain: readonly SeenBlock[],
    block: SeenBlock,
    call: Call,
  ): Promise<Mismatch[]> {
    const [final, parent] = [lib, block.parent].map((wanted) => chain.find(({ id }) => id === wanted));
    if (!final || !parent || parent.slot >= block.slot || block.height > final.height) return [];
    const listed = await this.ask(node, call.signal, () => node.client.finalIn?.(parent.slot + 1, block.slot, call));
    if (!listed) return [];
    this.answers++;
    const differs = difference(listed, [block.id]);
    return differs ? [{ about: "final-blocks", block: block.id, ...differs }] : [];
  }

  async #clock(node: RunningNode, { tip, slot }: ChainInfo, call: Call): Promise<Mismatch[]> {
    const now = await this.ask(node, call.signal, () => node.client.currentSlot?.(call));
    if (now === undefined) return [];
    this.answers++;
    // Allow one slot of difference, because a time server may set the node's clock back across the start of a slot.
    return slot > now + 1 ? [{ about: "own-clock", block: tip, said: `slot ${now}`, seen: `slot ${slot}` }] : [];
  }

  /**
   * Reports a node whose tip is worse than another branch that it knew.
   * @param branches the tips that the node knew before it reported `tip`
   */
  #betterBranch(branches: readonly HeaderId[], tip: SeenBlock): Mismatch[] {
    const { feed, plan } = this.#ctx;
    const winsTie = (id: HeaderId) => plan.consensus.tieBreak === "smaller-id" && id < tip.id;
    const better = branches
      .flatMap((id) => feed.block(id) ?? [])
      .find(({ id, height }) => height > tip.height || (height === tip.height && winsTie(id)));
    if (!better) return [];
    const said = `${short(tip.id)} at height ${tip.height}`;
    return [{ about: "better-branch", block: better.id, said, seen: `height ${better.height}` }];
  }

  /** Picks random blocks of a chain. Skips its last entry, the root, which may be the genesis that no node serves. */
  #sample(chain: readonly SeenBlock[], count: number): readonly SeenBlock[] {
    const blocks = chain.slice(0, -1);
    if (blocks.length <= count) return blocks;
    return [...new Set(Array.from({ length: count }, () => this.#random.pick(blocks)))];
  }

  /** Records the gas use and the prices of new blocks, and this node's prices at its tip. */
  async #market(node: RunningNode, { lib }: ChainInfo, chain: readonly SeenBlock[], call: Call): Promise<void> {
    const { market } = node.client;
    if (!market) return;
    const { events } = this.#ctx;
    const finalAt = chain.findIndex(({ id }) => id === lib);
    const fresh = chain.filter(
      ({ id }, i) => i === 0 || (this.#rereads && i < chain.length - 1 && (i < SHARED_PRICES || !this.#used.has(id))),
    );
    for (const block of fresh.slice(0, MOST_PRICED)) {
      const { id } = block;
      const isLive = chain.indexOf(block) <= finalAt;
      if (this.#rereads && !this.#used.has(id) && block.height > 0) {
        const usage = await this.ask(node, call.signal, () => market.usage(id, call));
        if (!usage) return;
        if (!this.#used.has(id)) events.emit("block.used", { block: id, ...usage });
        this.#used.add(id);
        if (!this.#told.has(id)) await this.#changedEvents(node, block, call);
      }
      // Don't ask for the prices at a block below the last final one, because the node no longer has that state.
      if (!isLive || !this.#isNew(node, id)) continue;
      const prices = await this.ask(node, call.signal, () => market.prices(id, call));
      if (prices) events.emit("block.priced", { node: node.planned.name, block: id, ...prices });
    }
  }
}

type Call = CallOptions & { readonly signal: AbortSignal };

/** One audit reads the gas use of at most this many blocks. A long existing chain is read over several audits. */
const MOST_PRICED = 20;
/** Each audit asks for the prices of this many blocks, so that consecutive audits of different nodes overlap. */
const SHARED_PRICES = 3;

/** At the end, each node is asked for at most this many of its final blocks. */
const MOST_REREAD = 256;

/** Summarises a block's events by their count and digest, ignoring their order. */
function summaryOf(events: readonly string[]): string {
  const digest = bytesToHex(blake2b256(new TextEncoder().encode(events.toSorted().join())));
  return `${counted(events.length, "event")} (${short(digest)})`;
}

export function startOf({ planned, start }: RunningNode) {
  return { node: planned.name, start };
}

/** Returns a block and its ancestors down to the feed's root, newest first. */
function chainOf(feed: BlockFeed, tip: SeenBlock): readonly SeenBlock[] {
  const chain: SeenBlock[] = [];
  for (let block: SeenBlock | undefined = tip; block; block = feed.block(block.parent)) chain.push(block);
  return chain;
}

/** Describes the first place in which a list of ids differs from the right one; null if there is none. */
function difference(listed: readonly HeaderId[], due: readonly HeaderId[]): Pick<Mismatch, "said" | "seen"> | null {
  const at = [...due, undefined].findIndex((id, i) => id !== listed[i]);
  const shown = (ids: readonly HeaderId[]) => (ids[at] === undefined ? "nothing" : short(ids[at]));
  return at < 0 ? null : { said: `${shown(listed)} in place ${at + 1}`, seen: shown(due) };
}

/**
 * Returns the error for an unreadable or wrong block, and rethrows any other. Such an answer is the node's fault,
 * because the run has already read the same block successfully.
 */
function invalidAnswer(thrown: unknown): CodedError {
  if (thrown instanceof CodedError && thrown.code === "NR-NODE-ANSWER") return thrown;
  throw thrown;
}

function blockMismatch(block: SeenBlock, served: BlockOutline | CodedError | null): Mismatch[] {
  if (served instanceof CodedError) {
    return [{ about: "changed-block", block: block.id, said: `an error (${served.message})`, seen: "none" }];
  }
  if (!served) return [{ about: "missing-block", block: block.id, said: "nothing", seen: `height ${block.height}` }];
  const part = PARTS.find(({ of }) => of(served) !== of(block));
  if (!part) return [];
  const [said, seen] = [part.text(served), part.text(block)];
  return [
    {
      about: "changed-block",
      part: part.name,
      block: block.id,
      said,
      seen: seen === said ? "others, or in another order" : seen,
    },
  ];
}

type Content = Omit<SeenBlock, "height">;

const PARTS: readonly { name: string; of(block: Content): unknown; text(block: Content): string }[] = [
  { name: "parent", of: ({ parent }) => parent, text: ({ parent }) => `the parent ${short(parent)}` },
  { name: "slot", of: ({ slot }) => slot, text: ({ slot }) => `slot ${slot}` },
  { name: "transactions", of: ({ txs }) => txs.join(), text: ({ txs }) => counted(txs.length, "transaction") },
  {
    name: "messages",
    of: ({ messages }) => messages.map(({ id }) => id).join(),
    text: ({ messages }) => counted(messages.length, "message"),
  },
];
