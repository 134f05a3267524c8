import type { SeenBlock } from "../../../model/feed.ts";
import type { Check } from "../check.ts";
import { strictMethods, wrongUse } from "../failure.ts";
import { type PeerWaits, peerWaits } from "../peer.ts";
import type { StepTools } from "../tools.ts";
import { type MempoolWaits, mempoolWaits } from "../wallets/transaction-waits.ts";
import { nodeWallet } from "../wallets/wallet.ts";
import { blockWatcher } from "./block-watch.ts";
import { blockReads } from "./blocks.ts";
import { type ChainWaits, chainWaits } from "./chain-waits.ts";
import { type ChannelWaits, channelReads, channelWaits } from "./channels.ts";
import { withFolder } from "./folder.ts";
import { withIdentity } from "./identity.ts";
import { STEP_NODES } from "./known.ts";
import { lifecycle } from "./lifecycle.ts";
import { mempoolReads } from "./mempool.ts";
import { type MinerWaits, miner, minerWaits } from "./mining.ts";
import { ownTransactions } from "./own-transactions.ts";
import { type ProviderWaits, provider, providerWaits } from "./providers.ts";
import { type StartWaits, startWaits } from "./refusal.ts";
import { restorable } from "./restore.ts";
import { nodeRoutes } from "./routes.ts";
import { serviceReads } from "./services.ts";
import { type StateWaits, stateWaits } from "./state-waits.ts";
import type { NodeChainState, StepNode } from "./step-node.ts";
import { nodeTime, type TimeWaits, timeWaits } from "./time.ts";
import { finalHeight } from "./views.ts";

/** The waits for a node, or for each of several. */
export interface NodeWaits
  extends ChainWaits,
    StateWaits,
    StartWaits,
    MempoolWaits,
    TimeWaits,
    ProviderWaits,
    ChannelWaits,
    PeerWaits,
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
  const node: StepNode = strictMethods(withFolder(tools, known));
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
    ...peerWaits(tools, names, check),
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
