import type { SeenBlock } from "../../model/feed.ts";
import type { Check } from "../check.ts";
import { wrongUse } from "../failure.ts";
import type { StepTools } from "../tools.ts";
import { type MempoolWaits, mempoolWaits } from "../wallets/transaction-waits.ts";
import { nodeWallet, type StepWallet } from "../wallets/wallet.ts";
import { type BlockWatcher, blockWatcher } from "./block-watch.ts";
import { type BlockReads, blockReads } from "./blocks.ts";
import { type ChainWaits, chainWaits } from "./chain-waits.ts";
import { type ChannelReads, type ChannelWaits, channelReads, channelWaits } from "./channels.ts";
import { type NodeFolder, withFolder } from "./folder.ts";
import { type Identity, withIdentity } from "./identity.ts";
import { STEP_NODES } from "./known.ts";
import { type Lifecycle, lifecycle } from "./lifecycle.ts";
import { type MempoolReads, mempoolReads } from "./mempool.ts";
import { type Miner, type MinerWaits, miner, minerWaits } from "./mining.ts";
import { type OwnTransactions, ownTransactions } from "./own-transactions.ts";
import { type Provider, type ProviderWaits, provider, providerWaits } from "./providers.ts";
import { type StartWaits, startWaits } from "./refusal.ts";
import { type Restorable, restorable } from "./restore.ts";
import { type NodeRoutes, nodeRoutes } from "./routes.ts";
import { type ServiceReads, serviceReads } from "./services.ts";
import { type StateWaits, stateWaits } from "./state-waits.ts";
import { type NodeTime, nodeTime, type TimeWaits, timeWaits } from "./time.ts";
import { finalHeight } from "./views.ts";

/** A node's chain at one moment. */
export interface NodeChainState {
  /** The height of its newest block. */
  readonly height: number;
  /** The id of its newest block. */
  readonly tip: string;
  /** The height of its last final block. */
  readonly finalHeight: number;
  /** The id of the last final block. */
  readonly lib: string;
  /** All blocks, from the genesis to the tip, so that a block's position is its height. */
  readonly blocks: readonly SeenBlock[];
}

/** A node of the network, whether it runs or not. */
export interface StepNode
  extends Lifecycle,
    Identity,
    MempoolReads,
    NodeFolder,
    NodeRoutes,
    NodeTime,
    BlockReads,
    BlockWatcher,
    ChannelReads,
    Miner,
    OwnTransactions,
    Provider,
    Restorable,
    ServiceReads {
  /** A name such as `validator-0`. */
  readonly name: string;
  /** True while its process runs. */
  readonly isRunning: boolean;
  /** False while the steps leave it down: before its first start, and after `stop` or `kill`. A crash doesn't change it. */
  readonly shouldRun: boolean;
  /** The wallet from which the node pays its own fees. Only `logos` nodes have one. */
  readonly wallet: StepWallet;
  /** The wallet with a `logos` node's stake. The node makes no blocks once that is spent. */
  readonly stakeWallet: StepWallet;
  /** The wallet of a `logos` node's Blend key, which gets its rewards as a provider. It is empty at first. */
  readonly blendWallet: StepWallet;
  /** Returns the node's chain as it last showed it, even if it has stopped since. */
  chain(): NodeChainState;
}

/** The waits for a node, or for each of several. */
export interface NodeWaits
  extends ChainWaits,
    StateWaits,
    StartWaits,
    MempoolWaits,
    TimeWaits,
    ProviderWaits,
    ChannelWaits,
    MinerWaits {}

export function stepNode(tools: StepTools, name: string): StepNode {
  const known = withIdentity(tools, {
    ...lifecycle(tools, name),
    ...mempoolReads(tools, name),
    ...restorable(tools, name),
    ...nodeRoutes(tools, name),
    ...nodeTime(tools, name),
    ...serviceReads(tools, name),
    ...blockReads(tools, name),
    ...blockWatcher(tools, name),
    ...channelReads(tools, name),
    ...miner(tools, name),
    ...ownTransactions(tools, name),
    ...provider(tools, name),
    name,
    get isRunning() {
      return tools.ctx.cluster.node(name).state === "running";
    },
    get shouldRun() {
      return !tools.leftDown.has(name);
    },
    wallet: nodeWallet(tools, name, "fees"),
    stakeWallet: nodeWallet(tools, name, "stake"),
    blendWallet: nodeWallet(tools, name, "blend"),
    chain: () => chainOf(tools, name),
  });
  const node: StepNode = withFolder(tools, known);
  STEP_NODES.set(node, name);
  return node;
}

export function nodeWaits(tools: StepTools, nodes: readonly StepNode[], check: Check, isWanted: boolean): NodeWaits {
  const names = nodes.map(({ name }) => name);
  return {
    ...chainWaits(tools, names, check),
    ...stateWaits(tools, names, check),
    ...startWaits(tools, names, check),
    ...mempoolWaits(tools, names, check),
    ...timeWaits(tools, names, check),
    ...channelWaits(tools, names, check),
    ...minerWaits(tools, names, check),
    ...providerWaits(tools, names, check, isWanted),
  };
}

export function isStepNode(value: unknown): value is StepNode {
  return typeof value === "object" && value !== null && STEP_NODES.has(value);
}

function chainOf(tools: StepTools, name: string): NodeChainState {
  const { feed } = tools.ctx;
  const view = tools.recorded.findLast((event) => event.type === "chain.view" && event.node === name);
  if (view?.type !== "chain.view") throw wrongUse(`${name} has never shown a chain`, "Start it first.");
  const blocks: SeenBlock[] = [];
  for (let block = feed.block(view.tip); block; block = feed.block(block.parent)) blocks.push(block);
  const { height, tip, lib } = view;
  return { height, tip, finalHeight: finalHeight(tools, view), lib, blocks: blocks.reverse() };
}
