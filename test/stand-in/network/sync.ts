import type { Chain } from "../chain/chain.ts";
import type { Entry } from "../chain/entry.ts";
import type { Block } from "../chain/types.ts";
import type { Content, Tip } from "./messages.ts";
import type { Peer, Peers } from "./peers.ts";

const BATCH_BLOCKS = 50;
const BATCH_BYTES = 300_000;
const ASK_AGAIN_MS = 2_000;

/** Exchanges blocks with peers: it gossips new blocks and sends missing ones on request. */
export class Sync {
  private readonly chain: Chain;
  private readonly peers: Peers;
  private readonly asked = new Map<string, number>();
  /** Blocks on forks that branched off below the last final block. Their descendants are rejected too. */
  private readonly refused = new Set<string>();
  private readonly early = new Set<string>();

  constructor(chain: Chain, peers: Peers) {
    this.chain = chain;
    this.peers = peers;
  }

  /** Handles the block-related messages. */
  receive(content: Content, peer: Peer): void {
    if (content.type === "block") this.take(content.block, peer, true);
    else if (content.type === "tip") this.consider(content.tip, peer);
    else if (content.type === "ask-tip") {
      this.peers.send(peer, { type: "tip", tip: { id: this.chain.tip.id, height: this.chain.tip.height } });
    } else if (content.type === "ask-blocks") this.answer(content.wanted, content.known, peer);
    else if (content.type === "blocks") {
      for (const block of content.blocks) this.take(block, peer, false);
      this.asked.delete(content.wanted);
      const last = content.blocks.at(-1);
      if (content.more && last) this.ask(content.wanted, peer, [last.header.id]);
      // Other peers may be missing this block too, because this node couldn't relay it when it was new.
      else if (last && last.header.id === this.chain.tip.id) this.peers.broadcast({ type: "block", block: last }, peer);
    }
  }

  private consider({ id, height }: Tip, peer: Peer): void {
    if (height > this.chain.tip.height) this.ask(id, peer);
  }

  private take(block: Block, peer: Peer, fresh: boolean): void {
    const { id, slot, parent_block } = block.header;
    if (this.chain.entries.has(id) || this.refused.has(id)) return;
    const { rules } = this.chain;
    if (slot > rules.slotAt(Date.now())) return this.waitForSlot(block, peer, fresh);
    if (this.refused.has(parent_block)) this.refused.add(id);
    else if (!this.chain.entries.has(parent_block)) this.ask(id, peer);
    else if (this.chain.add(block)) this.refused.add(id);
    else if (fresh) this.peers.broadcast({ type: "block", block }, peer);
  }

  /** Clocks differ slightly between nodes, so a block can arrive just before its slot. */
  private waitForSlot(block: Block, peer: Peer, fresh: boolean): void {
    const { id, slot } = block.header;
    const { startMs, slotMs, offsetMs } = this.chain.rules;
    const wait = startMs + slot * slotMs - Date.now() - offsetMs;
    if (wait > 2 * slotMs || this.early.has(id)) return;
    this.early.add(id);
    setTimeout(() => {
      this.early.delete(id);
      this.take(block, peer, fresh);
    }, wait + 1);
  }

  private ask(wanted: string, peer: Peer, received: string[] = []): void {
    if (this.chain.entries.has(wanted) || this.refused.has(wanted)) return;
    const last = this.asked.get(wanted);
    if (last && Date.now() - last < ASK_AGAIN_MS) return;
    this.asked.set(wanted, Date.now());
    this.peers.send(peer, { type: "ask-blocks", wanted, known: [...received, ...this.known()] });
  }

  /** Lists block ids at increasing distances from the tip, so that a peer can find the latest common block. */
  private known(): string[] {
    const ids: string[] = [];
    let entry: Entry = this.chain.tip;
    for (let step = 1; entry.height > 0; step = ids.length < 10 ? 1 : step * 2) {
      ids.push(entry.id);
      entry = this.chain.ancestor(entry, Math.max(0, entry.height - step));
    }
    return [...ids, this.chain.genesis.id];
  }

  private answer(wanted: string, known: string[], peer: Peer): void {
    const entry = this.chain.entries.get(wanted);
    if (!entry) return;
    const shared = new Set(known);
    const path: Block[] = [];
    for (const { id, height, block } of this.chain.back(entry)) {
      if (shared.has(id)) break;
      // A different genesis means a different chain, which can't be merged with this one.
      if (height === 0) return;
      path.unshift(block);
    }
    const blocks: Block[] = [];
    let bytes = 0;
    while (path[0] && blocks.length < BATCH_BLOCKS && bytes < BATCH_BYTES) {
      const block = path.shift() as Block;
      bytes += JSON.stringify(block).length;
      blocks.push(block);
    }
    this.peers.send(peer, { type: "blocks", wanted, blocks, more: path.length > 0 });
  }

  /** Asks peers for a longer chain, as the real node does when its tip is stale. */
  poll(): void {
    this.peers.revive();
    this.peers.broadcast({ type: "ask-tip" });
  }
}
