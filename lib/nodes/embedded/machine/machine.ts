import { balanceOf, totalValue } from "../../../model/chain/ledger.ts";
import {
  type BlobId,
  type Block,
  type ChainInfo,
  type ChannelId,
  type HeaderId,
  type MessageId,
  type NoteId,
  type NotePublicKey,
  type Share,
  type SignedTx,
  type TxHash,
  type TxStatus,
  ZERO_ID,
} from "../../../model/chain/types.ts";
import { BlockTree } from "./block-tree.ts";
import { Chain } from "./chain.ts";
import { Disperser } from "./disperser.ts";
import { Importer } from "./importer.ts";
import { Mempool } from "./mempool.ts";
import { metricsOf } from "./metrics.ts";
import { Outbox } from "./outbox.ts";
import type { MachineParts } from "./parts.ts";
import { Producer } from "./producer.ts";
import { restoreTree } from "./restore.ts";
import { Sampler } from "./sampler.ts";
import { Shares } from "./shares.ts";
import { answerSync, Sync } from "./sync.ts";
import { txFacts } from "./tx-facts.ts";
import type { Input, MachineConfig, MempoolMetrics, Message, Refusal, Snapshot, Step } from "./types.ts";
import { createSharedMemo, LEDGER_RULES, Verifier } from "./verifier.ts";

/**
 * How many slots a node waits before it goes Online anyway: without a hello from any neighbour (`alone`), or with a
 * stalled first sync (`syncing`).
 */
const BOOTSTRAP_SLOTS = { alone: 1, syncing: 10 } as const;
const LOG = "nomos::node";

/**
 * A node's state machine, without sockets or disk. It is deterministic: the same configuration, snapshot and inputs
 * produce the same outputs, byte for byte. It changes only in `start` and `handle`, and its time never goes backwards.
 */
export class Machine {
  protected readonly config: MachineConfig;
  readonly #outbox = new Outbox();
  readonly #tree: BlockTree;
  readonly #parts: MachineParts;
  readonly #shares: Shares;
  readonly #disperser: Disperser;
  readonly #importer: Importer;
  readonly #sync: Sync;
  readonly #producer: Producer;
  #now: number;
  /** The latest slot that the node has processed. */
  #slot = -1;
  #slotTicks = 0;
  #connections = 0;
  #online = false;
  #gotHello = false;
  /** True once a neighbour has announced a tip that this node needs to fetch. */
  #fetching = false;
  /** The time at which the node goes Online even if it has received no hello or is still syncing. */
  #bootstrapDeadline: number;

  /**
   * Creates a node. It produces no output before its first step, {@link start}.
   * @param snapshot everything the node persisted earlier, or null for a new node
   * @param now ms on the same clock as `config.chainStart`
   * @param memo a cache that all machines of a network in one process can share; it doesn't change results. Machines
   *   with other rules need a separate one.
   * @param rules the rules that transactions must meet; the chain's by default
   * @throws CodedError NR-NODE-STORE when the snapshot is damaged
   */
  constructor(
    config: MachineConfig,
    snapshot: Snapshot | null,
    now: number,
    memo = createSharedMemo(),
    rules = LEDGER_RULES,
  ) {
    const { genesis, consensus } = config;
    const outbox = this.#outbox;
    this.config = config;
    this.#now = now;
    this.#bootstrapDeadline = now;
    const verifier = new Verifier(genesis, consensus, memo, rules);
    const tree = new BlockTree(genesis, verifier.origin.state, consensus);
    if (snapshot) restoreTree(tree, verifier, snapshot);
    const mempool = new Mempool(verifier, config.mempoolCapacity, config.losesAbandoned);
    const node = { config, outbox, now: () => this.#now };
    this.#tree = tree;
    this.#shares = new Shares(node, snapshot?.shares ?? []);
    this.#disperser = new Disperser(node, this.#shares, (tx) => (this.#isKnown(tx) ? null : this.#submit(tx)));
    const sampler = new Sampler(node, this.#shares, snapshot?.sampled ?? []);
    this.#parts = { ...node, chain: new Chain(tree, mempool, outbox), verifier, mempool, sampler };
    this.#importer = new Importer(this.#parts, (id, from) => this.#sync.want(id, from));
    this.#sync = new Sync(node, tree, (id) => this.#importer.hasArrived(id));
    this.#producer = new Producer(this.#parts, snapshot?.lastProposedSlot ?? -1);
  }

  /** Takes the first step. Must be called once, before {@link handle}. */
  start(now: number): Step {
    this.#now = Math.max(this.#now, now);
    this.#bootstrapDeadline = this.#now + BOOTSTRAP_SLOTS.alone * this.config.consensus.slotMs;
    const { tip } = this.#tree;
    const { name, role } = this.config.identity;
    this.#outbox.log("INFO", LOG, `${role} ${name} starts with tip 0x${tip.id} at height ${tip.height}`);
    return this.#step({ type: "tick" }, now);
  }

  handle(input: Input, now: number): Step {
    return this.#step(input, now);
  }

  #step(input: Input, now: number): Step {
    this.#now = Math.max(this.#now, now);
    this.#advance();
    this.#take(input);
    this.#checkOnline();
    return { outputs: this.#outbox.take(), wake: this.#wake() };
  }

  /** Handles everything that has become due: a new slot, timeouts and retries. */
  #advance(): void {
    const { chainStart, consensus } = this.config;
    const slot = Math.max(0, Math.floor((this.#now - chainStart) / consensus.slotMs));
    if (slot > this.#slot) {
      this.#slot = slot;
      this.#slotTicks++;
      this.#checkOnline();
      if (this.#online) this.#producer.enterSlot(slot);
      this.#importer.enterSlot(slot);
    }
    this.#sync.expire();
    const { sampler, mempool } = this.#parts;
    if (sampler.expire((blob) => mempool.wants(blob) || this.#importer.awaits(blob))) this.#importer.retryHeld();
    this.#disperser.expire();
  }

  #wake(): number {
    const online = this.#online ? Number.POSITIVE_INFINITY : this.#bootstrapDeadline;
    const { chainStart, consensus } = this.config;
    const nextSlot = chainStart + (this.#slot + 1) * consensus.slotMs;
    return Math.min(nextSlot, this.#sync.deadline, this.#parts.sampler.deadline, this.#disperser.deadline, online);
  }

  /**
   * A node without neighbours goes Online immediately. Any other node first imports its neighbours' chain, or waits
   * until the bootstrap deadline. If it proposed earlier, it would fork off the chain that it is about to join.
   */
  #checkOnline(): void {
    if (this.#online) return;
    const caughtUp = this.#gotHello && !this.#sync.busy && !this.#importer.isBehind;
    this.#online = this.config.neighbours.length === 0 || caughtUp || this.#now >= this.#bootstrapDeadline;
    if (this.#online) this.#outbox.log("INFO", LOG, `Online at height ${this.#tree.tip.height}`);
  }

  #take(input: Input): void {
    switch (input.type) {
      case "tick":
        return;
      case "connected":
        return this.#connected(input.peer);
      case "disconnected":
        this.#outbox.peers.delete(input.peer);
        return this.#sync.disconnected(input.peer);
      case "message":
        return this.#receive(input.from, input.message);
      case "submit":
        return this.#outbox.submitted(input.call, this.#submit(input.tx));
      case "disperse":
        return this.#disperser.start(input.call, input.request);
    }
  }

  /**
   * Greets a neighbour with this node's tip and sends it the pending transactions: either node may have been cut off
   * when they arrived.
   */
  #connected(peer: string): void {
    this.#outbox.peers.add(peer);
    this.#connections++;
    const { tip } = this.#tree;
    this.#outbox.send(peer, { type: "hello", genesis: this.config.genesis.id, tip: tip.id, height: tip.height });
    for (const tx of this.#parts.mempool.pending()) this.#outbox.send(peer, { type: "tx", tx });
  }

  #receive(from: string, message: Message): void {
    switch (message.type) {
      case "hello":
        return this.#greeted(from, message);
      case "block":
        return this.#importer.offer({ block: message.block, from, relay: true });
      case "tx":
        this.#submit(message.tx, from);
        return;
      case "sync-request":
        return this.#outbox.send(from, answerSync(this.#tree, message));
      case "sync-reply":
        return this.#synced(from, message);
      case "share": {
        const { blob, index } = message.share;
        if (this.#shares.keep(message.share)) this.#outbox.send(from, { type: "share-ack", blob, index });
        return;
      }
      case "share-ack":
        return this.#disperser.acknowledged(from, message.blob, message.index);
      case "sample-request": {
        const { blob, index } = message;
        return this.#outbox.send(from, { type: "sample-reply", blob, index, share: this.#shares.get(blob, index) });
      }
      case "sample-reply":
        if (this.#parts.sampler.replied(from, message.blob, message.index, message.share)) this.#importer.retryHeld();
    }
  }

  #greeted(from: string, hello: Extract<Message, { type: "hello" }>): void {
    if (hello.genesis !== this.config.genesis.id) {
      this.#outbox.log("ERROR", LOG, `${from} is on another network: its genesis is 0x${hello.genesis}`);
      return;
    }
    this.#gotHello = true;
    if (hello.height < this.#tree.tip.height || this.#importer.hasArrived(hello.tip)) return;
    if (!this.#fetching) this.#extendBootstrap();
    this.#fetching = true;
    this.#sync.want(hello.tip, from);
  }

  /** Imports requested blocks. Neighbours are sent only the new tip, not every block. */
  #synced(from: string, reply: Extract<Message, { type: "sync-reply" }>): void {
    const before = this.#tree.tip;
    const unknown = reply.blocks.filter(({ id }) => !this.#importer.hasArrived(id));
    for (const block of reply.blocks) this.#importer.offer({ block, from, relay: false });
    this.#importer.retryHeld();
    this.#importer.sampleAhead();
    const { tip } = this.#tree;
    if (tip !== before && tip.slot < this.#slot - BOOTSTRAP_SLOTS.syncing) this.#extendBootstrap();
    if (tip !== before && tip.block && reply.blocks.includes(tip.block)) {
      this.#outbox.flood({ type: "block", block: tip.block }, from);
    }
    const progress = unknown.some(({ id }) => this.#importer.hasArrived(id));
    this.#sync.replied(from, reply, progress);
  }

  /**
   * Extends the bootstrap deadline when the first sync begins, and for as long as it delivers old blocks. A neighbour
   * can't extend it merely by claiming a longer chain.
   */
  #extendBootstrap(): void {
    this.#bootstrapDeadline = this.#now + BOOTSTRAP_SLOTS.syncing * this.config.consensus.slotMs;
  }

  /** Adds a transaction to the mempool and, if it is new, sends it to the neighbours. */
  #submit(signed: SignedTx, from?: string): Refusal | null {
    const { tip, lib } = this.#tree;
    const { mempool, sampler } = this.#parts;
    const refusal = mempool.add(signed, this.#tree.stateOf(tip), this.#tree.stateOf(lib), this.#now);
    if (refusal) return refusal;
    this.#outbox.flood({ type: "tx", tx: signed }, from);
    for (const blob of txFacts(signed).blobs) sampler.request(blob);
    return null;
  }

  #isKnown(signed: SignedTx): boolean {
    const { hash } = txFacts(signed);
    return this.#parts.mempool.has(hash) || this.#tree.stateOf(this.#tree.tip).included.has(hash);
  }

  info(): ChainInfo {
    const { tip, lib } = this.#tree;
    const mode = this.#online ? "Online" : "Bootstrapping";
    return { lib: lib.id, tip: tip.id, slot: tip.slot, height: tip.height, mode };
  }

  /**
   * Returns the ids from `from` (default: the tip) back to `to` (default: the LIB), newest first, both included. Stops
   * at the LIB and after 512 ids. Empty if `from` is unknown or below the LIB.
   */
  headers(from?: HeaderId, to?: HeaderId): readonly HeaderId[] {
    return this.#tree.headers(from, to);
  }

  /** Returns how many times the stream of final blocks sends this block. Only a misbehaving node has this method. */
  timesStreamed?(id: HeaderId): number;

  /** Returns the tips of all live branches, including the canonical one. */
  branchTips(): readonly HeaderId[] {
    return this.#tree.branchTips();
  }

  /** Returns a stored block of any fork; null for unknown ids and genesis. */
  block(id: HeaderId): Block | null {
    return this.#tree.block(id);
  }

  /** Returns the status of each transaction on the canonical chain or in the mempool, in the order of `hashes`. */
  txStatus(hashes: readonly TxHash[]): readonly TxStatus[] {
    const { included } = this.#tree.stateOf(this.#tree.tip);
    return hashes.map((hash) => {
      const block = included.get(hash);
      if (block !== undefined) return { type: "in-block", block };
      return { type: this.#parts.mempool.has(hash) ? "pending" : "unknown" };
    });
  }

  mempoolMetrics(): MempoolMetrics {
    return this.#parts.mempool.metrics();
  }

  /** Returns the sum of a key's notes at a block (default: the tip). Null if the block is unknown or below the LIB. */
  balance(pk: NotePublicKey, tip: HeaderId = this.#tree.tip.id): bigint | null {
    const state = this.#tree.get(tip)?.state;
    return state ? balanceOf(state.ledger, pk) : null;
  }

  /** Returns the values of a key's notes at a block. The default block and a null result are as in {@link balance}. */
  notes(pk: NotePublicKey, tip: HeaderId = this.#tree.tip.id): ReadonlyMap<NoteId, bigint> | null {
    const notes = this.#tree.get(tip)?.state?.ledger.notes;
    if (!notes) return null;
    const own = notes.toSeq().filter((note) => note.pk === pk);
    return new Map(own.map(({ value }) => value));
  }

  /** Returns a channel's last message at the tip; the zero id if it has none. */
  channelTip(channel: ChannelId): MessageId {
    return this.#tree.stateOf(this.#tree.tip).ledger.channels.get(channel)?.tip ?? ZERO_ID;
  }

  /** Returns the transactions in the mempool. */
  pending(): readonly TxHash[] {
    return this.#parts.mempool.hashes();
  }

  /** Returns the connected neighbours. */
  peers(): readonly string[] {
    return [...this.#outbox.peers];
  }

  /** Returns a share if this node holds it. */
  share(blob: BlobId, index: number): Share | null {
    return this.#shares.get(blob, index);
  }

  shares(blob: BlobId): readonly Share[] {
    return this.#shares.of(blob);
  }

  /**
   * Returns the value of all notes at a block (default: the LIB), including leader notes. Null if the block is unknown
   * or below the LIB.
   */
  totalValue(id: HeaderId = this.#tree.lib.id): bigint | null {
    const state = this.#tree.get(id)?.state;
    return state ? totalValue(state.ledger) : null;
  }

  /** Returns counters and gauges under the real node's metric names. */
  metrics(): Readonly<Record<string, number>> {
    return metricsOf({
      ...this.#parts,
      importer: this.#importer,
      producer: this.#producer,
      slot: Math.max(0, this.#slot),
      slotTicks: this.#slotTicks,
      connections: this.#connections,
    });
  }
}
