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

/** The options for starting a node. A node keeps each option for later starts, until you pass a new value. */
export interface StartOptions {
  /**
   * The nodes to connect to. By default, a node connects to its neighbours in the network's layout, or to no node if
   * the scenario uses `startedBySteps()`.
   */
  readonly peers?: StepNode | readonly StepNode[];
  /** The peers from which the node downloads the chain before it goes online. The node also connects to them. */
  readonly downloadFrom?: StepNode | readonly StepNode[];
  /** Extra command-line arguments for the node. */
  readonly args?: readonly string[];
  /** A patch that is merged into the node's configuration, after the patch of `nodeConfigPatch`. */
  readonly patch?: Readonly<Record<string, unknown>>;
  /** The build to start, by the name that the scenario gave it with `.program`. */
  readonly program?: string;
  /** The time limit for the node's first answer, which applies only to this start; 60 s by default. */
  readonly within?: Duration;
}

/** Starts, connects and stops a node. */
export interface Lifecycle {
  /**
   * Starts the node, and waits until it answers requests and has reported its chain.
   * @example await node.start({ peers: other });
   */
  start(options?: StartOptions): Promise<void>;
  /**
   * Shuts the node down with SIGTERM, and kills it if it still runs after 5 s. A `logos` node gets SIGINT instead, and
   * has 30 s to shut down.
   * @example await node.stop();
   */
  stop(): Promise<void>;
  /**
   * Kills the node with SIGKILL.
   * @example await node.kill();
   */
  kill(): Promise<void>;
  /**
   * Stops the node and starts it again with its stored state.
   * @example await node.restart({ patch: { logLevel: "DEBUG" } });
   */
  restart(options?: StartOptions): Promise<void>;
  /**
   * Stops the node if it runs, and starts it on its stored state with another of the scenario's programs.
   * @example await node.upgrade("new");
   */
  upgrade(program: string, options?: Omit<StartOptions, "program">): Promise<void>;
  /**
   * Adds a running node to this one's peers, and waits until the two are connected.
   * @example await node.connect(other);
   */
  connect(other: StepNode, options?: { readonly within?: Duration }): Promise<void>;
}

/** A node's chain at one moment. */
export interface NodeChainState {
  /** The height of the node's newest block. */
  readonly height: number;
  /** The id of the node's newest block. */
  readonly tip: string;
  /** The height of the node's last final block. */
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
  /** The node's name, such as `validator-0`. */
  readonly name: string;
  /** True while the node's process runs. */
  readonly isRunning: boolean;
  /** False before the node's first start and after `stop` or `kill`, and true otherwise, even after a crash. */
  readonly shouldRun: boolean;
  /** The wallet from which a `logos` node pays its own fees. Other kinds of node have no such wallet. */
  readonly wallet: StepWallet;
  /** The wallet that holds a `logos` node's stake. If you spend the stake, the node stops making blocks. */
  readonly stakeWallet: StepWallet;
  /** The wallet in which a `logos` node receives its rewards as a Blend provider. The wallet starts empty. */
  readonly blendWallet: StepWallet;
  /**
   * Returns the chain that the node last reported, even if the node has stopped since.
   * @example const { height, tip } = node.chain();
   */
  chain(): NodeChainState;
}
