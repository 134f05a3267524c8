import { CodedError, errorText, must } from "../../core/errors.ts";
import { pause } from "../../core/wait.ts";
import type { RunningNode } from "../../model/backend/cluster.ts";
import type { ChainInfo, HeaderId, MessageId, TxHash } from "../../model/chain/types.ts";
import type { BlockFeed, BlockOutline, HeadChange, NodeView, SeenBlock } from "../../model/feed.ts";
import { ChainWalk, EndlessChain } from "../../model/node/chain-walk.ts";
import type { NodeClient } from "../../model/node/node-client.ts";
import type { BoundNodes } from "../../model/node/node-program.ts";
import { BlockTree, contradictions } from "./block-tree.ts";
import { NodePoller, type PollerOptions } from "./poller.ts";
import { type ProposalOptions, Proposals } from "./proposals.ts";
import { type StartOptions, Starts } from "./starts.ts";

export interface FeedOptions extends Omit<PollerOptions, "request" | "onStopped">, ProposalOptions, StartOptions {
  /** Root of the tree of blocks: genesis, or a final block if the network was already up. */
  readonly root: SeenBlock;
  /** True if the root's id is unknown. The first node that answers then supplies it, and the others must agree. */
  readonly learnsRoot?: boolean;
  /** Blocks that needn't be fetched again. */
  readonly recent?: ReadonlyMap<HeaderId, BlockOutline> | undefined;
  /** Names of nodes by the leader key in their headers; empty if that key doesn't show the leader. */
  readonly leaders: ReadonlyMap<string, string>;
  readonly leadersOf?: BoundNodes["leadersOf"];
}

/** Requests need a timeout, because a paused process accepts connections but never answers. */
const REQUEST_TIMEOUT_MS = 2_000;
/**
 * If a node's tip is recorded more than this long after it was requested, the event also gets the time of the request.
 */
const LATE_VIEW_MS = 1_000;
/** Number of tip polls between two branch requests. This amounts to about one request per slot. */
const POLLS_PER_BRANCH_REQUEST = 5;
/** The number of nodes that are asked for their forks at the end of the checked period. */
const FINAL_BRANCH_NODES = 5;

/**
 * The longest polling interval if the backend polls the node on the runner's behalf, which costs the runner nothing.
 */
const WATCH_MS = 200;
/** If a new block is already being fetched from one node, wait this long before asking another node for it. */
const SHARED_FETCH_MS = 150;

class MissingBlock extends CodedError {
  readonly block: HeaderId;

  constructor(block: HeaderId) {
    super("NR-RUN-FEED", `the node has no block ${block}, which its own chain needs`);
    this.block = block;
  }
}

/** Follows the chain on every node. Each block enters the tree once, from whichever node reports it first. */
export class ClusterFeed implements BlockFeed {
  readonly #options: FeedOptions;
  #tree: BlockTree;
  #knowsRoot: boolean;
  readonly #views = new Map<string, NodeView>();
  /** The distinct tips that nodes report, and how many nodes report each. Even a large network has only a few. */
  readonly #tips = new Map<HeaderId, { readonly height: number; nodes: number }>();
  readonly #poller: NodePoller;
  readonly #proposals: Proposals;
  readonly #starts: Starts;
  readonly #listeners = new Set<(change: HeadChange) => void>();
  readonly #fetches = new Map<HeaderId, Promise<unknown>>();
  /** Fetched blocks whose ancestors are still missing. They are kept so that an interrupted download can resume. */
  readonly #detached = new Map<HeaderId, BlockOutline>();
  #hasUnreadable = false;
  #foreignChain: CodedError | undefined;

  constructor(options: FeedOptions) {
    this.#options = options;
    this.#tree = new BlockTree(options.root);
    this.#knowsRoot = !options.learnsRoot;
    this.#proposals = new Proposals(options);
    this.#starts = new Starts(options);
    this.#poller = new NodePoller({
      ...options,
      request: (node, signal) =>
        this.#read(node, signal, Math.min(WATCH_MS, options.intervalMs)).catch((thrown: unknown) => {
          this.#starts.failed(node, thrown);
          throw thrown;
        }),
      onStopped: (name) => this.#dropView(name),
    });
  }

  /** Follows all nodes until the signal aborts. Never rejects: a node that doesn't answer causes an event. */
  async follow(signal: AbortSignal): Promise<void> {
    await Promise.all([
      ...this.#poller.startLoops(signal),
      this.#followBranches(signal),
      this.#proposals.follow(signal),
    ]);
  }

  /**
   * Asks the nodes in turn for the branches that they know. Polling tips is not enough, because it usually shows only
   * one of two blocks that compete in a slot. Nodes report a branch for as long as finality takes, so asking one node
   * at a time is enough.
   */
  async #followBranches(signal: AbortSignal): Promise<void> {
    for (let turn = 0; !signal.aborted; turn++) {
      const running = this.#options.cluster.running();
      const node = running[turn % Math.max(1, running.length)];
      if (node && !node.client.branches) return;
      if (node) await this.#learnBranches(node, signal);
      await pause(this.#options.clock, POLLS_PER_BRANCH_REQUEST * this.#options.intervalMs, signal);
    }
  }

  async #learnBranches(node: RunningNode, signal: AbortSignal): Promise<void> {
    try {
      const tips = await node.client.branches?.({ signal, timeoutMs: REQUEST_TIMEOUT_MS });
      for (const tip of tips ?? []) await this.#learn(node, tip, signal);
    } catch (thrown) {
      // Ignore a failure: polling the tips already reports an unreachable node, and the next node knows the same forks.
      if (thrown instanceof CodedError || signal.aborted) return;
      const text = `the branches of ${node.planned.name} couldn't be fetched: ${errorText(thrown)}`;
      this.#options.events.emit("warning", { text });
    }
  }

  /** Asks every running node once more, so that the tree has all blocks that the nodes have. */
  async catchUp(signal: AbortSignal): Promise<void> {
    const running = this.#options.cluster.running();
    const askNow = (node: RunningNode) => this.#read(node, signal);
    await Promise.all(running.map(({ planned }) => this.#poller.poll(planned.name, signal, askNow)));
    for (const node of running.slice(0, FINAL_BRANCH_NODES)) await this.#learnBranches(node, signal);
    this.#proposals.read();
  }

  /** @throws CodedError NR-RUN-GENESIS if a node has shown a chain with another genesis */
  throwIfForeign(): void {
    if (this.#foreignChain) throw this.#foreignChain;
  }

  head(): SeenBlock {
    return this.#tree.head();
  }

  block(id: HeaderId): SeenBlock | undefined {
    return this.#tree.get(id);
  }

  isCanonical(id: HeaderId): boolean {
    return this.#tree.isCanonical(id);
  }

  leaderOf(id: HeaderId): string | null {
    return this.#proposals.leaderOf(id);
  }

  txDepth(tx: TxHash): number | undefined {
    return this.#tree.txDepth(tx);
  }

  messageDepth(message: MessageId): number | undefined {
    return this.#tree.messageDepth(message);
  }

  views(): readonly NodeView[] {
    return [...this.#views.values()].map((view) => {
      const silence = this.#poller.silenceOf(view.node);
      return silence === undefined ? view : { ...view, silence };
    });
  }

  subscribe(listener: (change: HeadChange) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #setRoot(id: HeaderId): void {
    // Set the root only once, because another node may have supplied it in the meantime.
    if (!this.#knowsRoot) this.#tree = new BlockTree({ ...this.#options.root, id });
    this.#knowsRoot = true;
  }

  #dropView(name: string): void {
    if (!this.#views.has(name)) return;
    this.#setView(name, undefined);
    this.#chooseHead();
  }

  async #read(node: RunningNode, signal: AbortSignal, watchMs?: number): Promise<void> {
    const name = node.planned.name;
    const whenAsked = this.#views.get(name);
    const { clock } = this.#options;
    const sentAt = clock.now();
    const info = await node.client.info({ signal, timeoutMs: REQUEST_TIMEOUT_MS, watchMs });
    const askedAt = node.client.transport.changed ? clock.now() : sentAt;
    this.#poller.answered(node);
    if (!this.#knowsRoot) this.#setRoot(await findGenesis(node.client, info, signal));
    const before = this.#views.get(name);
    if (before?.tip === info.tip && before.lib === info.lib && before.start === node.start) {
      if (before === whenAsked) this.#starts.answered(node, info);
      return;
    }
    try {
      const learn = () => this.#learn(node, info.tip, signal, info.height);
      await (node.client.transport.changed ? this.#inTurn(info.tip, learn, signal) : learn());
    } catch (thrown) {
      if (thrown instanceof CodedError && thrown.code === "NR-RUN-GENESIS") this.#foreignChain ??= thrown;
      if (thrown instanceof MissingBlock) {
        if (await this.#wasPruned(node, info, thrown.block, signal)) return;
        this.#noteGap(node, info.tip, thrown);
      }
      throw thrown;
    }
    const { id: tipId, height, slot } = must(this.#tree.get(info.tip), `block ${info.tip}`);
    // Drop this response if a newer one from the same node arrived meanwhile, so that its tip doesn't seem to go back.
    const other = this.#views.get(name);
    if (other && other !== whenAsked && (other.start - node.start || other.height - height) >= 0) return;
    this.#starts.answered(node, info);
    const { lib } = info;
    for (const { about, said, seen } of contradictions(info, this.#tree)) {
      this.#options.events.emit("node.contradiction", { node: name, about, tip: tipId, said, seen });
    }
    this.#setView(name, { node: name, start: node.start, tip: tipId, height, lib });
    const libHeight = this.#tree.get(lib)?.height ?? null;
    const late = clock.now() - askedAt > LATE_VIEW_MS && { askedAt };
    this.#options.events.emit("chain.view", { node: name, tip: tipId, height, slot, lib, libHeight, ...late });
    this.#chooseHead();
  }

  /**
   * Fetches a new tip's block once, although many nodes report it at the same time. One node is asked, and the next
   * only if that one is slow.
   */
  async #inTurn(tip: HeaderId, learn: () => Promise<void>, signal: AbortSignal): Promise<void> {
    while (!this.#tree.has(tip) && this.#fetches.has(tip)) await this.#fetches.get(tip);
    if (this.#tree.has(tip)) return;
    const learning = learn();
    const turn = Promise.race([Promise.allSettled([learning]), pause(this.#options.clock, SHARED_FETCH_MS, signal)]);
    this.#fetches.set(
      tip,
      turn.finally(() => this.#fetches.delete(tip)),
    );
    await learning;
  }

  /**
   * Returns true if a block is missing because the node has pruned it. A node deletes an abandoned fork once a rival
   * block is final, and on a slow machine that can happen while the fork is still being fetched.
   */
  async #wasPruned(node: RunningNode, asked: ChainInfo, missing: HeaderId, signal: AbortSignal): Promise<boolean> {
    try {
      const { tip, lib, height } = await node.client.info({ signal });
      if (lib === asked.lib) return false;
      await this.#learn(node, tip, signal, height);
      const block = this.#tree.get(missing);
      return !block || this.#tree.ancestorAt(tip, block.height) !== missing;
    } catch (thrown) {
      if (thrown instanceof MissingBlock) return thrown.block !== missing;
      throw thrown;
    }
  }

  /**
   * Records that a node's chain misses a block or never reaches a known one. Later polls fail the same way, so only the
   * first is recorded.
   */
  #noteGap(node: RunningNode, tip: HeaderId, thrown: CodedError): void {
    const name = node.planned.name;
    const now = this.#options.cluster.node(name);
    const same = now.state === "running" && now.start === node.start;
    if (!same || this.#poller.silenceOf(name) !== undefined) return;
    const { events } = this.#options;
    events.emit("node.contradiction", { node: name, about: "block", tip, said: tip, seen: errorText(thrown) });
  }

  /** @param tipHeight the tip's height according to the node, if known */
  async #learn(node: RunningNode, tip: HeaderId, signal: AbortSignal, tipHeight?: number): Promise<void> {
    const { name } = node.planned;
    let blocks: readonly BlockOutline[];
    try {
      blocks = await this.#walkBack(node, tip, signal, tipHeight);
    } catch (thrown) {
      if (thrown instanceof EndlessChain) {
        this.#detached.clear();
        this.#noteGap(node, tip, thrown);
      }
      throw thrown;
    }
    for (const block of blocks) {
      const parent = this.#tree.get(block.parent);
      if (!parent) throw new CodedError("NR-RUN-FEED", `block ${block.id} has no known parent`);
      this.#detached.delete(block.id);
      if (this.#tree.has(block.id)) continue;
      const { leaderKey, election: _, unreadable, ...shown } = block;
      if (unreadable !== undefined) this.#warnOfUnreadable(block.id);
      const seen = { ...shown, height: parent.height + 1 };
      this.#tree.add(seen);
      const candidates = this.#options.leadersOf?.(block);
      const leader = candidates?.length === 1 ? candidates[0] : this.#options.leaders.get(leaderKey);
      if (leader !== undefined) this.#proposals.signed(block.id, leader);
      const { id, parent: parentId, height, slot, txs, messages } = seen;
      this.#options.events.emit("block.seen", {
        node: name,
        block: id,
        parent: parentId,
        height,
        slot,
        txs: [...txs],
        messages: [...messages],
        ...(leader === undefined ? {} : { leader }),
        ...(candidates?.length === 0 && { isForeign: true }),
      });
    }
  }

  /** Fetches the blocks between a known one and `tip`. Returns them oldest first, without heights. */
  async #walkBack(node: RunningNode, tip: HeaderId, signal: AbortSignal, tipHeight = Number.POSITIVE_INFINITY) {
    const blocks: BlockOutline[] = [];
    const walk = new ChainWalk();
    for (let id = tip; !this.#tree.has(id); ) {
      walk.visit(id);
      const known = this.#options.recent?.get(id) ?? this.#detached.get(id);
      const block = known ?? (await node.client.outline(id, { signal }));
      if (!block && blocks.length >= tipHeight) throw foreignChain(node, tipHeight);
      if (!block) throw new MissingBlock(id);
      if (node.client.transport.changed) this.#detached.set(id, block);
      blocks.push(block);
      id = block.parent;
    }
    return blocks.reverse();
  }

  #warnOfUnreadable(block: HeaderId): void {
    if (this.#hasUnreadable) return;
    this.#hasUnreadable = true;
    const text = `some transactions are left out, because they have operations or amounts that this program can't read; the first is in block ${block}`;
    this.#options.events.emit("warning", { text });
  }

  #setView(name: string, view: NodeView | undefined): void {
    const before = this.#views.get(name);
    const left = before && this.#tips.get(before.tip);
    if (before && left && --left.nodes === 0) this.#tips.delete(before.tip);
    if (!view) {
      this.#views.delete(name);
      return;
    }
    this.#views.set(name, view);
    const shown = this.#tips.get(view.tip);
    if (shown) shown.nodes++;
    else this.#tips.set(view.tip, { height: view.height, nodes: 1 });
  }

  #chooseHead(): void {
    let best: { readonly tip: HeaderId; readonly height: number } | undefined;
    for (const [tip, { height }] of this.#tips) {
      if (!best || height > best.height || (height === best.height && tip < best.tip)) best = { tip, height };
    }
    const change = best && this.#tree.moveHead(best.tip);
    if (change) for (const listener of this.#listeners) listener(change);
  }
}

/**
 * Returns the error for a node that is on another chain. Each node starts with an empty folder, so only a configuration
 * patch can point it at existing blocks.
 */
function foreignChain({ planned: { name, configPatch } }: RunningNode, height: number): CodedError {
  if (height > 0 && configPatch !== undefined) {
    const message = `${name} continues the chain of another network, which has a different genesis`;
    return new CodedError("NR-RUN-GENESIS", message, {
      hint: "Its nodeConfigPatch may lead to stored state from that network. Delete that state, or let the run choose the node's state folder.",
    });
  }
  return new CodedError("NR-RUN-GENESIS", `${name} started with another genesis block than that of this network`, {
    hint: `Compare the genesis in nodes/${name} of the run folder with another node's: a wrapper script or a patch may have changed it. If they are equal, the program derives another block from it, and may be another version.`,
  });
}

/** Returns the id of a node's genesis block, by following its chain down from the tip. */
async function findGenesis(client: NodeClient, info: ChainInfo, signal: AbortSignal): Promise<HeaderId> {
  let id = info.tip;
  const walk = new ChainWalk();
  for (let height = info.height; height > 0; height--) {
    walk.visit(id);
    const block = await client.outline(id, { signal });
    if (!block) throw new CodedError("NR-RUN-FEED", `the node has no block ${id}, which its own chain needs`);
    id = block.parent;
  }
  return id;
}
