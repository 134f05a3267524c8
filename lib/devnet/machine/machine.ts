import { balanceOf, totalValue } from "../../chain/ledger.ts";
import type {
  BlobId,
  Block,
  ChainInfo,
  HeaderId,
  NotePublicKey,
  Share,
  SignedTx,
  TxHash,
  TxStatus,
} from "../../chain/types.ts";
import { BlockTree } from "./block-tree.ts";
import { Chain } from "./chain.ts";
import { type DaNode, DataAvailability } from "./data-availability.ts";
import { Gossip } from "./gossip.ts";
import { Importer } from "./importer.ts";
import { LEDGER_RULES, type LedgerRules } from "./ledger-rules.ts";
import { Mempool } from "./mempool.ts";
import { metricsOf } from "./metrics.ts";
import { Outbox } from "./outbox.ts";
import type { MachineParts } from "./parts.ts";
import { Producer } from "./producer.ts";
import { restoreTree } from "./restore.ts";
import { createSharedMemo, type SharedMemo } from "./shared-memo.ts";
import { answerSync, Sync } from "./sync.ts";
import type { Input, Machine, MachineConfig, Message, Refusal, Snapshot, Step } from "./types.ts";
import { Verifier } from "./verifier.ts";

/**
 * Slots after which a node goes Online even if no neighbour has said hello (`alone`) or its first sync has stalled
 * (`syncing`).
 */
const BOOTSTRAP_SLOTS = { alone: 1, syncing: 10 } as const;
const LOG = "nomos::node";

/**
 * Creates a node. It produces no output before its first step, {@link Machine.start}.
 * @param snapshot everything the node persisted earlier, or null for a new node
 * @param now ms on the same clock as `config.chainStart`
 * @param memo a cache that all machines of a network in one process can share; it doesn't change results. Machines with
 *   other rules need a separate one.
 * @param rules the rules that transactions must meet; the chain's by default
 * @throws CodedError NR-NODE-STORE when the snapshot is damaged
 */
export function createMachine(
  config: MachineConfig,
  snapshot: Snapshot | null,
  now: number,
  memo: SharedMemo = createSharedMemo(),
  rules: LedgerRules = LEDGER_RULES,
): Machine {
  return new NodeMachine(config, snapshot, now, memo, rules);
}

class NodeMachine implements Machine {
  readonly #config: MachineConfig;
  readonly #outbox = new Outbox();
  readonly #gossip = new Gossip(this.#outbox);
  readonly #tree: BlockTree;
  readonly #parts: MachineParts;
  readonly #da: DataAvailability;
  readonly #importer: Importer;
  readonly #sync: Sync;
  readonly #producer: Producer;
  #now: number;
  /** The last slot entered. */
  #slot = -1;
  #slotTicks = 0;
  #connections = 0;
  #online = false;
  #heard = false;
  /** True once a neighbour has named a tip to fetch. */
  #fetching = false;
  /** The time at which the node goes Online even if it has heard no hello or is still syncing. */
  #patience: number;

  constructor(config: MachineConfig, snapshot: Snapshot | null, now: number, memo: SharedMemo, rules: LedgerRules) {
    const { genesis, consensus, identity } = config;
    const outbox = this.#outbox;
    const gossip = this.#gossip;
    this.#config = config;
    this.#now = now;
    this.#patience = now;
    const verifier = new Verifier(genesis, consensus, memo, rules);
    const tree = new BlockTree(genesis, verifier.origin.state, consensus);
    if (snapshot) restoreTree(tree, verifier, snapshot);
    const mempool = new Mempool(verifier, config.mempoolCapacity);
    const node: DaNode = {
      config,
      outbox,
      memo,
      isWanted: (blob) => mempool.wants(blob) || this.#importer.awaits(blob),
      submit: (signed) => this.#submit(signed),
      isKnown: (signed) => this.#isKnown(verifier.facts(signed).hash),
      sampled: () => this.#importer.retryHeld(),
      now: () => this.#now,
    };
    this.#da = new DataAvailability(node, snapshot);
    const chain = new Chain(tree, mempool, outbox);
    const parts = { chain, verifier, mempool, sampler: this.#da.sampler, gossip, outbox };
    this.#importer = new Importer(parts, consensus.k, (id, from) => this.#sync.want(id, from, this.#now));
    this.#sync = new Sync(tree, gossip, outbox, consensus.slotMs, (id) => this.#importer.isThere(id));
    this.#producer = new Producer(parts, identity.leaderSecret, snapshot?.lastProposedSlot ?? -1);
    this.#tree = tree;
    this.#parts = parts;
  }

  start(now: number): Step {
    this.#now = Math.max(this.#now, now);
    this.#patience = this.#now + BOOTSTRAP_SLOTS.alone * this.#config.consensus.slotMs;
    const { tip } = this.#tree;
    const { name, role } = this.#config.identity;
    this.#outbox.log("INFO", LOG, `${role} ${name} starts with tip 0x${tip.id} at height ${tip.height}`);
    return this.#step(() => undefined, now);
  }

  handle(input: Input, now: number): Step {
    return this.#step(() => this.#take(input), now);
  }

  /** Handles what is due at `now` before the input. */
  #step(work: () => void, now: number): Step {
    this.#now = Math.max(this.#now, now);
    this.#advance();
    work();
    this.#checkOnline();
    return { outputs: this.#outbox.take(), wake: this.#wake() };
  }

  #advance(): void {
    const { chainStart, consensus } = this.#config;
    const slot = Math.max(0, Math.floor((this.#now - chainStart) / consensus.slotMs));
    if (slot > this.#slot) {
      this.#slot = slot;
      this.#slotTicks++;
      this.#checkOnline();
      if (this.#online) this.#producer.enterSlot(slot);
      this.#importer.enterSlot(slot);
    }
    this.#sync.expire(this.#now);
    this.#da.expire();
  }

  #wake(): number {
    const online = this.#online ? Number.POSITIVE_INFINITY : this.#patience;
    const { chainStart, consensus } = this.#config;
    const nextSlot = chainStart + (this.#slot + 1) * consensus.slotMs;
    return Math.min(nextSlot, this.#sync.deadline, this.#da.deadline, online);
  }

  /**
   * A node without neighbours goes Online at once. Others wait until they have fetched and imported the chain of their
   * neighbours, or until patience runs out. A node that proposed earlier would fork off the chain it is about to join.
   */
  #checkOnline(): void {
    if (this.#online) return;
    const caughtUp = this.#heard && !this.#sync.busy && !this.#importer.isBehind;
    this.#online = this.#config.neighbours.length === 0 || caughtUp || this.#now >= this.#patience;
    if (this.#online) this.#outbox.log("INFO", LOG, `Online at height ${this.#tree.tip.height}`);
  }

  #take(input: Input): void {
    switch (input.type) {
      case "tick":
        return;
      case "connected":
        return this.#connected(input.peer);
      case "disconnected":
        this.#gossip.disconnect(input.peer);
        return this.#sync.disconnected(input.peer, this.#now);
      case "message":
        return this.#hear(input.from, input.message);
      case "submit":
        return this.#outbox.submitted(input.call, this.#submit(input.tx));
      case "disperse":
        return this.#da.disperser.start(input.call, input.request);
    }
  }

  /**
   * Greets a neighbour with this node's tip and sends it the pending transactions: either node may have been cut off
   * when they arrived.
   */
  #connected(peer: string): void {
    this.#gossip.connect(peer);
    this.#connections++;
    const { tip } = this.#tree;
    this.#outbox.send(peer, { type: "hello", genesis: this.#config.genesis.id, tip: tip.id, height: tip.height });
    for (const tx of this.#parts.mempool.pending()) this.#outbox.send(peer, { type: "tx", tx });
  }

  #hear(from: string, message: Message): void {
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
      default:
        return this.#da.hear(from, message);
    }
  }

  #greeted(from: string, hello: Extract<Message, { type: "hello" }>): void {
    if (hello.genesis !== this.#config.genesis.id) {
      this.#outbox.log("ERROR", LOG, `${from} is on another network: its genesis is 0x${hello.genesis}`);
      return;
    }
    this.#heard = true;
    if (hello.height < this.#tree.tip.height || this.#importer.isThere(hello.tip)) return;
    if (!this.#fetching) this.#wait();
    this.#fetching = true;
    this.#sync.want(hello.tip, from, this.#now);
  }

  /** Imports requested blocks. Neighbours are sent only the new tip, not every block. */
  #synced(from: string, reply: Extract<Message, { type: "sync-reply" }>): void {
    const before = this.#tree.tip;
    const unknown = reply.blocks.filter(({ id }) => !this.#importer.isThere(id));
    for (const block of reply.blocks) this.#importer.offer({ block, from, relay: false });
    this.#importer.retryHeld();
    this.#importer.sampleAhead();
    const { tip } = this.#tree;
    if (tip !== before && tip.slot < this.#slot - BOOTSTRAP_SLOTS.syncing) this.#wait();
    if (tip !== before && tip.block && reply.blocks.includes(tip.block)) {
      this.#gossip.flood({ type: "block", block: tip.block }, from);
    }
    const progress = unknown.some(({ id }) => this.#importer.isThere(id));
    this.#sync.replied(from, reply, progress, this.#now);
  }

  /**
   * Extends the first sync's deadline: when it begins, and while it brings blocks that are far behind. A neighbour's
   * claims alone don't extend it.
   */
  #wait(): void {
    this.#patience = this.#now + BOOTSTRAP_SLOTS.syncing * this.#config.consensus.slotMs;
  }

  /** Adds a transaction to the mempool and, if it is new, sends it to the neighbours. */
  #submit(signed: SignedTx, from?: string): Refusal | null {
    const { tip, lib } = this.#tree;
    const { mempool, verifier, sampler } = this.#parts;
    const refusal = mempool.add(signed, this.#tree.stateOf(tip), this.#tree.stateOf(lib), this.#now);
    if (refusal) return refusal;
    this.#gossip.flood({ type: "tx", tx: signed }, from);
    for (const blob of verifier.facts(signed).blobs) sampler.request(blob);
    return null;
  }

  #isKnown(hash: TxHash): boolean {
    return this.#parts.mempool.has(hash) || this.#tree.stateOf(this.#tree.tip).included.has(hash);
  }

  info(): ChainInfo {
    const { tip, lib } = this.#tree;
    const mode = this.#online ? "Online" : "Bootstrapping";
    return { lib: lib.id, tip: tip.id, slot: tip.slot, height: tip.height, mode };
  }

  headers(from?: HeaderId, to?: HeaderId): readonly HeaderId[] {
    return this.#tree.headers(from, to);
  }

  branchTips(): readonly HeaderId[] {
    return this.#tree.branchTips();
  }

  block(id: HeaderId): Block | null {
    return this.#tree.block(id);
  }

  txStatus(hashes: readonly TxHash[]): readonly TxStatus[] {
    const { included } = this.#tree.stateOf(this.#tree.tip);
    return hashes.map((hash) => {
      const block = included.get(hash);
      if (block !== undefined) return { type: "in-block", block };
      return { type: this.#parts.mempool.has(hash) ? "pending" : "unknown" };
    });
  }

  mempoolMetrics() {
    return this.#parts.mempool.metrics();
  }

  balance(pk: NotePublicKey, tip: HeaderId = this.#tree.tip.id): bigint | null {
    const state = this.#tree.get(tip)?.state;
    return state ? balanceOf(state.ledger, pk) : null;
  }

  peers(): readonly string[] {
    return this.#gossip.peers();
  }

  share(blob: BlobId, index: number): Share | null {
    return this.#da.shares.get(blob, index);
  }

  shares(blob: BlobId): readonly Share[] {
    return this.#da.shares.of(blob);
  }

  totalValue(id: HeaderId = this.#tree.lib.id): bigint | null {
    const state = this.#tree.get(id)?.state;
    return state ? totalValue(state.ledger) : null;
  }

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
