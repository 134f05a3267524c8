import { BoundedMap } from "../../../core/bounded-map.ts";
import type { BlobId, Block, HeaderId } from "../../../model/chain/types.ts";
import type { TreeNode } from "./block-tree.ts";
import { type Arrival, Orphans } from "./orphans.ts";
import type { MachineParts } from "./parts.ts";
import { txFacts } from "./tx-facts.ts";

/** How many slots a block may be ahead of this node's clock. An early block is held until its slot begins. */
const SLOT_ALLOWANCE = 2;
const MAX_EARLY = 64;
const MAX_HELD = 256;
/** How many permanently refused blocks to remember. */
const MAX_RULED_OUT = 4_096;
/** How many recent slot leaders to remember, in order to detect two blocks from one leader in the same slot. */
const MAX_LEADERS = 64;
const LOG = "cryptarchia::service";

/** A block that is held back until its blobs have been sampled. */
interface Held extends Arrival {
  readonly blobs: ReadonlySet<BlobId>;
}

/** Imports blocks from other nodes: checks them, holds those that must wait, and adds the rest to the chain. */
export class Importer {
  readonly #parts: MachineParts;
  readonly #fetch: (id: HeaderId, from: string) => void;
  readonly #orphans = new Orphans();
  /** Blocks whose slot hasn't begun yet. */
  readonly #early = new BoundedMap<HeaderId, Arrival>(MAX_EARLY);
  /** Blocks whose blobs are being sampled. */
  readonly #held = new BoundedMap<HeaderId, Held>(MAX_HELD);
  readonly #ruledOut = new BoundedMap<HeaderId, true>(MAX_RULED_OUT);
  readonly #leaders = new BoundedMap<string, HeaderId>(MAX_LEADERS);
  #slot = 0;
  refused = 0;

  /** @param fetch requests a missing block, first from `from`, the neighbour that sent its descendant */
  constructor(parts: MachineParts, fetch: (id: HeaderId, from: string) => void) {
    this.#parts = parts;
    this.#fetch = fetch;
  }

  get orphanCount(): number {
    return this.#orphans.size;
  }

  /** True if the block has arrived, even if it is still waiting or was ruled out. */
  hasArrived(id: HeaderId): boolean {
    return (
      this.#parts.chain.tree.has(id) ||
      this.#orphans.has(id) ||
      this.#held.has(id) ||
      this.#early.has(id) ||
      this.#ruledOut.has(id)
    );
  }

  /** True if a waiting block refers to the blob. */
  awaits(blob: BlobId): boolean {
    for (const { blobs } of this.#held.values()) if (blobs.has(blob)) return true;
    for (const block of this.#orphans.blocks()) if (blobsOf(block).includes(blob)) return true;
    return false;
  }

  /** True if descendants of a held block have arrived, which means that this node's tip is stale. */
  get isBehind(): boolean {
    for (const id of this.#held.keys()) if (this.#orphans.depthAbove(id) > 0) return true;
    return false;
  }

  /** Samples the blobs of all orphans concurrently. Sampling block by block is too slow to catch up after downtime. */
  sampleAhead(): void {
    const { sampler } = this.#parts;
    for (const block of this.#orphans.blocks()) for (const blob of blobsOf(block)) sampler.request(blob);
  }

  /** Imports the early blocks whose slot has now begun, and retries the held ones. */
  enterSlot(slot: number): void {
    this.#slot = slot;
    const waiting = [...this.#early.entries()];
    for (const [id, early] of waiting) {
      if (early.block.header.slot > slot) continue;
      this.#early.delete(id);
      this.offer(early);
    }
    this.retryHeld();
  }

  /** Retries the held blocks that no longer need to wait for samples. */
  retryHeld(): void {
    const waiting = [...this.#held.entries()];
    for (const [id, held] of waiting) {
      if (!this.#held.has(id) || !this.#mayPass(held)) continue;
      this.#held.delete(id);
      this.offer({ ...held, relay: false });
    }
  }

  /** True if a held block can stop waiting: its blobs are available, or its parent is no longer live. */
  #mayPass(held: Arrival): boolean {
    const { tree } = this.#parts.chain;
    const parent = tree.get(held.block.header.parent);
    return !parent || !tree.isLive(parent.id) || this.#isAvailable(held.block);
  }

  /** Imports a block, then the orphans that waited for it. */
  offer(offered: Arrival): void {
    const open = [offered];
    for (let next = open.shift(); next; next = open.shift()) {
      if (this.#take(next)) open.push(...this.#orphans.takeChildren(next.block.id));
    }
  }

  /** Returns true if the block was imported or permanently refused, so its waiting children can be processed. */
  #take(offered: Arrival): boolean {
    const { block, from } = offered;
    const { tree } = this.#parts.chain;
    const { parent: parentId, slot } = block.header;
    if (this.hasArrived(block.id)) return false;
    if (slot > this.#slot + SLOT_ALLOWANCE) return this.#refuse(offered, `its slot ${slot} is in the future`);
    const check = this.#parts.verifier.block(block, (signed) => this.#parts.mempool.holds(signed));
    if (!check.ok && !this.#parts.config.trustsBlocks) return this.#refuse(offered, check.reason);
    if (slot > this.#slot) {
      this.#early.set(block.id, { ...offered, waited: true });
      return false;
    }
    if (this.#ruledOut.has(parentId)) {
      return this.#ruleOut(offered, `builds on block 0x${parentId}, which is not part of the chain`);
    }
    if (tree.has(parentId) && !tree.isLive(parentId)) {
      const { lib } = tree;
      const text = `is on a chain that forked before the last final block 0x${lib.id} at height ${lib.height}`;
      return this.#ruleOut(offered, text);
    }
    const parent = tree.get(parentId);
    if (!parent) {
      this.#orphans.add({ ...offered, waited: true });
      const missing = this.#orphans.missingBelow(block.id);
      if (!this.hasArrived(missing)) this.#fetch(missing, from);
      return false;
    }
    return this.#takeOn(parent, offered);
  }

  /** Imports a verified block whose parent is live. */
  #takeOn(parent: TreeNode, offered: Arrival): boolean {
    const { chain, outbox, verifier, sampler } = this.#parts;
    const { block, from } = offered;
    if (block.header.slot <= parent.slot) return this.#refusePermanently(offered, `its slot is not after its parent's`);
    const state = verifier.apply(chain.tree.stateOf(parent), block);
    if ("reason" in state) {
      if (!state.byProofs) return this.#refusePermanently(offered, state.reason);
      // Fetch the block again from another peer. A block's id doesn't cover its proofs, so a copy with valid proofs may
      // have been ignored as a duplicate while this invalid copy was waiting.
      if (offered.waited) this.#fetch(block.id, [...outbox.peers].find((peer) => peer !== from) ?? from);
      return this.#refuse(offered, state.reason);
    }
    // Relay only blocks that this node keeps. Otherwise a refused block would circulate among the neighbours forever.
    if (offered.relay) outbox.flood({ type: "block", block }, from);
    if (!this.#isAvailable(block)) {
      for (const blob of blobsOf(block)) sampler.request(blob);
      if (!this.#isAvailable(block)) {
        this.#held.set(block.id, { ...offered, blobs: new Set(blobsOf(block)) });
        return false;
      }
    }
    this.#noteLeader(block);
    const node = chain.add(block, state);
    outbox.log("INFO", LOG, `imported block with id 0x${block.id} at height ${node.height} from ${from}`);
    return true;
  }

  /** True if the block's blobs are sampled, or more than k blocks on top of it have arrived. */
  #isAvailable(block: Block): boolean {
    const { sampler } = this.#parts;
    if (blobsOf(block).every((blob) => sampler.isSampled(blob))) return true;
    return this.#orphans.depthAbove(block.id) > this.#parts.config.consensus.k;
  }

  #refuse({ block, from }: Arrival, reason: string): false {
    this.refused++;
    this.#parts.outbox.log("WARN", LOG, `refused block 0x${block.id} from ${from}: ${reason}`);
    return false;
  }

  /**
   * Refuses a block that would be invalid even with valid proofs. The block and its descendants are never checked
   * again.
   */
  #refusePermanently(offered: Arrival, reason: string): true {
    this.#ruledOut.set(offered.block.id, true);
    this.#refuse(offered, reason);
    return true;
  }

  #ruleOut({ block, from }: Arrival, why: string): true {
    this.#ruledOut.set(block.id, true);
    this.#parts.outbox.log("WARN", LOG, `block 0x${block.id} from ${from} ${why}`);
    return true;
  }

  /** Warns when a leader has two blocks in one slot. Both are valid; the fork choice decides. */
  #noteLeader(block: Block): void {
    const { slot, leadership } = block.header;
    const key = `${slot}/${leadership.leaderKey}`;
    const other = this.#leaders.get(key);
    if (other !== undefined && other !== block.id) {
      const text = `leader ${leadership.leaderKey} has two blocks in slot ${slot}: 0x${other} and 0x${block.id}`;
      this.#parts.outbox.log("WARN", LOG, text);
    }
    this.#leaders.set(key, block.id);
  }
}

function blobsOf(block: Block): BlobId[] {
  return block.txs.flatMap((signed) => txFacts(signed).blobs);
}
