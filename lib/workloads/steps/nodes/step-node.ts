import type { Duration } from "../../../core/duration.ts";
import type { SeenBlock } from "../../../model/feed.ts";
import type { StepWallet } from "../wallets/wallet.ts";
import type { BlockWatcher } from "./block-watch.ts";
import type { BlockReads } from "./blocks.ts";
import type { ChannelReads } from "./channels.ts";
import type { NodeFolder } from "./folder.ts";
import type { Identity } from "./identity.ts";
import type { MempoolReads } from "./mempool.ts";
import type { Miner } from "./mining.ts";
import type { OwnTransactions } from "./own-transactions.ts";
import type { Provider } from "./providers.ts";
import type { Restorable } from "./restore.ts";
import type { NodeRoutes } from "./routes.ts";
import type { ServiceReads } from "./services.ts";
import type { NodeTime } from "./time.ts";

/** The options of a node's start. It keeps each option for its later starts, until one of them replaces it. */
export interface StartOptions {
  /** The nodes that it dials. By default it dials none after `startedBySteps()`, and else its neighbours. */
  readonly peers?: StepNode | readonly StepNode[];
  /** The nodes from which it downloads the chain before it goes online. It dials them too. */
  readonly downloadFrom?: StepNode | readonly StepNode[];
  /** Further arguments for its program. */
  readonly args?: readonly string[];
  /** Merged into the node's configuration, after `nodeConfigPatch`. */
  readonly patch?: Readonly<Record<string, unknown>>;
  /** One of the programs that the scenario names. */
  readonly program?: string;
  /** The deadline for its first answer; 60 s by default. Later starts don't keep it. */
  readonly within?: Duration;
}

/** Starts, connects and stops a node. */
export interface Lifecycle {
  /** Starts the node, and waits until it answers and has shown its chain. */
  start(options?: StartOptions): Promise<void>;
  /** Shuts the node down: SIGTERM, and SIGKILL after 5 s. A `logos` node gets SIGINT and 30 s. */
  stop(): Promise<void>;
  /** Kills the node with SIGKILL. */
  kill(): Promise<void>;
  /** Stops the node and starts it again. It keeps its state. */
  restart(options?: StartOptions): Promise<void>;
  /** Stops the node if it runs, and starts it with another of the scenario's programs. It keeps its state. */
  upgrade(program: string, options?: Omit<StartOptions, "program">): Promise<void>;
  /** Adds a running node to this one's peers, and waits until the two are connected. */
  connect(other: StepNode, options?: { readonly within?: Duration }): Promise<void>;
}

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
