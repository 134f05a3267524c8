import { formatDuration } from "../../core/duration.ts";
import { CodedError, must } from "../../core/errors.ts";
import type { HeaderId } from "../../model/chain/types.ts";
import type { BlockOutline } from "../../model/feed.ts";
import type { DownloadAnswer, Offer, PeerLink, PeerRules, TrueBlock, Way } from "../../model/peer.ts";
import type { Plan, PlannedNode } from "../../model/plan.ts";
import type { RunContext } from "../../model/run-context.ts";
import { TWIN } from "../../model/twins.ts";
import { occupancyOf } from "../../plan/forecast.ts";

/**
 * A healthy node requests or accepts a block from the test peer within this time. The time must cover the 5 s after
 * which a real node gives up a download that gets no answer.
 */
export const TAKES_MS = 12_000;
const LOOK_MS = 100;

/** Creates the error that ends a case of the test peer as untested, which neither passes nor fails the node. */
export function untested(why: string): CodedError {
  return new CodedError("NR-PEER-UNTESTED", why);
}

/** Polls until `holds` returns true. Returns false if the time ends first. */
export async function within({ clock, signal }: RunContext, ms: number, holds: () => Promise<boolean>) {
  const deadline = clock.now() + ms;
  while (!(await holds())) {
    if (clock.now() >= deadline) return false;
    await clock.sleep(LOOK_MS, signal);
  }
  return true;
}

/**
 * Returns the nodes that the test peer could isolate as its source of fresh valid blocks, best first. The best has the
 * fewest neighbours, so that cutting it off isolates no other node. Nodes that share a stake are left out, because they
 * make identical or competing blocks.
 */
export function sourcesFor({ topology }: Plan, target: string): PlannedNode[] {
  return topology.nodes
    .slice(topology.sharedStake ? TWIN.index + 1 : 0)
    .filter(({ name }) => name !== target)
    .toSorted((a, b) => a.neighbours.length - b.neighbours.length || b.stake - a.stake);
}

function clientOf({ cluster }: RunContext, name: string) {
  const node = cluster.node(name);
  if (node.state !== "running") throw untested(`${name} isn't running`);
  return node.client;
}

export async function hasBlock(ctx: RunContext, name: string, id: HeaderId): Promise<boolean> {
  return (await clientOf(ctx, name).outline(id, { signal: ctx.signal })) !== null;
}

/** The test peer's access to one node: a peer-to-peer link, and the node's API to see which blocks it has. */
export class PeerEnd {
  readonly name: string;
  readonly link: PeerLink;
  readonly #ctx: RunContext;
  readonly #rules: PeerRules;
  readonly #random: ReturnType<RunContext["random"]>;

  constructor(ctx: RunContext, name: string, link: PeerLink, random: ReturnType<RunContext["random"]>) {
    this.name = name;
    this.link = link;
    this.#ctx = ctx;
    this.#rules = must(ctx.nodeKind.peer?.(ctx.plan), "the rules of the test peer");
    this.#random = random;
  }

  has(id: HeaderId): Promise<boolean> {
    return hasBlock(this.#ctx, this.name, id);
  }

  outline(id: HeaderId): Promise<BlockOutline | null> {
    return clientOf(this.#ctx, this.name).outline(id, { signal: this.#ctx.signal });
  }

  async lastFinal(): Promise<HeaderId> {
    return (await clientOf(this.#ctx, this.name).info({ signal: this.#ctx.signal })).lib;
  }

  async forkDigest(): Promise<string | undefined> {
    return await clientOf(this.#ctx, this.name).forkDigest?.({ signal: this.#ctx.signal });
  }

  /** Yields the node's chain from its tip down, without the genesis. */
  async *chain(): AsyncGenerator<BlockOutline> {
    const { signal } = this.#ctx;
    const client = clientOf(this.#ctx, this.name);
    let block = await client.outline((await client.info({ signal })).tip, { signal });
    while (block && block.slot > 0) {
      yield block;
      const parent = await client.outline(block.parent, { signal });
      block = parent && parent.slot < block.slot ? parent : null;
    }
  }

  /** Returns true if the node's last final block is in this slot or a later one. */
  async isFinal(slot: number): Promise<boolean> {
    const last = await this.outline(await this.lastFinal());
    return last !== null && last.slot >= slot;
  }

  /** Returns the blocks of this node's chain that the other node lacks, oldest first. */
  async beyond(other: PeerEnd): Promise<BlockOutline[]> {
    const blocks: BlockOutline[] = [];
    for await (const block of this.chain()) {
      if (await other.has(block.id)) break;
      blocks.unshift(block);
    }
    return blocks;
  }

  async fetch({ id, parent, slot }: Omit<TrueBlock, "bytes">): Promise<TrueBlock> {
    const bytes = (await this.link.download(id, [parent]))?.at(-1);
    if (bytes === undefined) throw untested(`${this.name} didn't serve its block ${id}`);
    const block = { id, parent, slot, bytes };
    if (this.#rules.canRead(block)) return block;
    throw untested(`the blocks of ${this.name} have a format that the test peer doesn't know`);
  }

  /** Fetches one block at a time, because a node serves only a few requests at once. */
  async fetchAll(outlines: readonly BlockOutline[]): Promise<TrueBlock[]> {
    const blocks: TrueBlock[] = [];
    for (const outline of outlines) blocks.push(await this.fetch(outline));
    return blocks;
  }

  /**
   * Makes the node ask its peers for a download, and returns the id of the block that it will ask for.
   * @param answers the answer that each of the test peer's connections will give. The first connection announces the
   * block
   */
  async announce(near: TrueBlock, ...answers: readonly (readonly [PeerLink, Omit<DownloadAnswer, "want">])[]) {
    const { id: want, gossip, download } = this.#rules.pointer(near, this.#random);
    for (const [link, answer] of answers) {
      const isWhole = download !== undefined && answer.ending === "end" && answer.blocks.length > 0;
      await link.prepare({ ...answer, want, blocks: isWhole ? [...answer.blocks, download] : answer.blocks });
    }
    await (answers[0]?.[0] ?? this.link).publish("blocks", gossip);
    return want;
  }

  /** Sends blocks, and waits until the node has processed them. @param near any valid block */
  async send(by: Way, offers: readonly Offer[], near: TrueBlock): Promise<void> {
    const forms = offers.map((offer) => must(offer[by], `the form of a block for ${by}`));
    if (by === "gossip") for (const form of forms) await this.link.publish("blocks", form);
    else {
      const want = await this.announce(near, [this.link, { blocks: forms, ending: "end" }]);
      const isSent = await within(this.#ctx, TAKES_MS, async () => (await this.link.fateOf(want)) === "sent");
      if (!isSent) throw untested(`${this.name} didn't ask the test peer for an announced block`);
    }
    await this.link.flush();
  }

  /** Sends a valid block, and returns whether the node accepts it. */
  async takes(by: Way, block: TrueBlock): Promise<boolean> {
    await this.send(by, [this.#rules.offerOf(block)], block);
    return await within(this.#ctx, TAKES_MS, () => this.has(block.id));
  }

  /**
   * Relays another node's blocks to this node. It tries gossip before a download, because gossip also reaches this
   * node's neighbours.
   */
  async relay(from: PeerEnd, outlines: readonly BlockOutline[]): Promise<void> {
    const blocks = await from.fetchAll(outlines);
    const last = blocks.at(-1);
    if (!last) return;
    const offers = blocks.map((block) => this.#rules.offerOf(block));
    if (offers.every(({ gossip }) => gossip !== undefined)) await this.send("gossip", offers, last);
    if (!(await this.has(last.id))) await this.send("download", offers, last);
  }
}

/** The number of valid blocks that the test peer withholds from the target for the next case. No case needs more. */
const KEPT = 2;
/** The wait for the source's next block times out after this many times the mean wait. */
const PATIENCE = 30;

/**
 * Supplies valid blocks that the node under test (the target) hasn't seen. Another node (the source) is cut off, so
 * that the test peer is its only link to the network. The peer relays blocks both ways to avoid a fork, but holds back
 * the source's newest blocks.
 */
export class Bridge {
  readonly #ctx: RunContext;
  readonly #target: PeerEnd;
  readonly #source: PeerEnd;

  constructor(ctx: RunContext, target: PeerEnd, source: PeerEnd) {
    this.#ctx = ctx;
    this.#target = target;
    this.#source = source;
  }

  /**
   * Relays blocks between the source node and the target node in both directions, except for the source's newest `kept`
   * blocks. Returns the blocks that it held back.
   */
  async level(kept = KEPT): Promise<readonly BlockOutline[]> {
    await this.#source.relay(this.#target, await this.#target.beyond(this.#source));
    const ahead = await this.#source.beyond(this.#target);
    await this.#target.relay(this.#source, ahead.splice(0, Math.max(0, ahead.length - kept)));
    return ahead;
  }

  /**
   * Returns true if the target node has the block's parent. Some nodes don't serve the genesis block, so a parent that
   * the source node doesn't serve either counts as known.
   */
  async #isNext({ parent }: BlockOutline): Promise<boolean> {
    return (await this.#target.has(parent)) || !(await this.#source.has(parent));
  }

  /**
   * Waits for consecutive valid blocks that the target lacks. The target has the parent of the first one.
   * @param isFit tells whether a case can use a block. Other blocks are relayed
   */
  async withheld(count: number, isFit: (block: TrueBlock) => boolean): Promise<readonly TrueBlock[]> {
    const { clock, nodeKind, plan, signal } = this.#ctx;
    const { name } = this.#source;
    const sources = plan.topology.nodes.filter((node) => node.name === name);
    const ms = PATIENCE * count * Math.ceil(1 / occupancyOf(sources, plan, nodeKind)) * plan.consensus.slotMs;
    for (const deadline = clock.now() + ms; clock.now() < deadline; ) {
      const ahead = (await this.level()).slice(0, count);
      const [first] = ahead;
      if (first && ahead.length === count && (await this.#isNext(first))) {
        const blocks = await this.#source.fetchAll(ahead);
        if (blocks.every(isFit)) return blocks;
        await this.#target.relay(this.#source, [first]);
      }
      await clock.sleep(plan.consensus.slotMs / 4, signal);
    }
    throw untested(`${name} made too few blocks that the test peer could hold back in ${formatDuration(ms)}`);
  }
}
