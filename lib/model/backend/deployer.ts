import type { Clock } from "../../core/clock.ts";
import type { CodedError } from "../../core/errors.ts";
import type { Genesis } from "../chain/types.ts";
import type { EventSink } from "../events/events.ts";
import type { BlockOutline, SeenBlock } from "../feed.ts";
import type { NodeKind } from "../node/node-kind.ts";
import type { BindContext, BoundNodes, PreparedNodes, RunInImage } from "../node/node-program.ts";
import type { Plan } from "../plan.ts";
import type { Wallet } from "../sign-ahead.ts";
import type { Binding } from "./binding.ts";
import type { Capability } from "./capability.ts";
import type { Cluster } from "./cluster.ts";
import type { Inventory } from "./inventory.ts";
import type { Spawner } from "./spawner.ts";

/** A deployer's dependencies. It must access the outside world only through them. */
export interface DeployContext {
  readonly runId: string;
  readonly plan: Plan;
  readonly nodeKind: NodeKind;
  readonly genesis: Genesis;
  /** Absolute path of the run folder. */
  readonly folder: string;
  readonly clock: Clock;
  /** Returns the nodes' time of day, in ms since 1970. Absent if it is that of this machine. */
  wallNow?(): number;
  readonly spawner: Spawner;
  readonly inventory: Inventory;
  readonly events: EventSink;
  /** Capabilities that the plan's workloads need. */
  readonly needs: readonly Capability[];
  /** The folders with the states that nodes get before their first start, by node. */
  readonly states?: ReadonlyMap<string, string> | undefined;
}

/** Something that a run created and that still exists. */
export interface Leftover {
  readonly kind: string;
  readonly id: string;
  /** Command that removes it by hand. */
  readonly remove: string;
}

/** Describes a chain that existed before the run, as queried from its nodes. */
export interface FoundChain {
  /** A final block that all nodes have in their chains. */
  readonly root: SeenBlock;
  /** Blocks above the root that have been read already. */
  readonly recent: ReadonlyMap<string, BlockOutline>;
  /** Wallets that the run may use, each with an unspent note. */
  readonly wallets: readonly Wallet[];
}

/** A run's resources on a backend. */
export interface Deployment {
  /**
   * Finds and checks the nodes' program where the backend runs it, such as inside a cluster. If this method is absent,
   * the runner does so on this machine, before it reserves addresses.
   */
  prepare?(signal: AbortSignal): Promise<PreparedNodes>;
  /** Reserves addresses and everything else that must be known before files are rendered. */
  reserve(nodes: PreparedNodes, signal: AbortSignal): Promise<Binding>;
  /** Returns the address at which nodes reach their host. Valid after `reserve`; absent if it is loopback. */
  gateway?(): string;
  /** Replaces the runner's time server and metrics receiver, for nodes that can't reach the runner's machine. */
  readonly services?: Pick<BindContext, "timeServer" | "receiveMetrics">;
  /** Writes all nodes' files and starts the nodes concurrently. Doesn't wait for them to respond. */
  deploy(nodes: BoundNodes, signal: AbortSignal): Promise<Cluster>;
  /** Resolves if something external removes the nodes, such as a Docker shutdown. Such a run can't be judged. */
  readonly lost?: Promise<CodedError>;
  /** Describes the existing chain, once addresses are reserved. Only for networks that existed before the run. */
  found?(): FoundChain;
  /** Hands off the work that this process does for the nodes, so that they can keep running after it exits. */
  handOver?(): Promise<void>;
  /** Removes the run's resources, repeating until two passes in a row find none. Returns those it couldn't remove. */
  sweep(signal: AbortSignal): Promise<readonly Leftover[]>;
}

/**
 * The ways in which code can loop for ever while virtual time stands still: it keeps sleeping for 0 ms, keeps
 * scheduling events for the current time, or only reads the clock.
 */
export type Standstill = "sleeps" | "events" | "reads";

/** Virtual time of a simulated run. It passes only inside `drive`. */
export interface SimulatedTime extends Clock {
  /** Lets time pass until `work` has settled. */
  drive<T>(work: Promise<T>): Promise<T>;
  /**
   * Reports code that keeps running while virtual time doesn't advance.
   * @param listener called once, synchronously, from within that code
   */
  onStandstill(listener: (standstill: Standstill) => void): void;
  /** Runs real I/O, such as writing a file, while virtual time is paused. */
  outside<T>(work: () => Promise<T>): Promise<T>;
}

/** Runs a node's program in its image, to check it before the deployment. */
export interface ImageChecks {
  readonly runInImage: RunInImage;
  /** Refuses further checks, and waits until the earlier checks have been cleaned up. */
  close(): Promise<void>;
}

/** A backend that runs nodes, such as local processes, Docker or Kubernetes. */
export interface Deployer {
  readonly name: string;
  /** Returns the faults that the backend supports. */
  capabilities(): readonly Capability[];
  /** The capabilities that work only if the nodes can apply the fault themselves. */
  readonly needsNodes: readonly Capability[];
  /**
   * The faults that the backend injects by routing the nodes' traffic through proxies (relays). They work for every
   * node kind that can use such a proxy, even if its nodes can't apply the fault themselves.
   */
  readonly relayed?: readonly Capability[];
  /**
   * True if the backend can put a proxy in front of any program's ports, and can therefore inject all link faults for
   * that program.
   */
  readonly hasGates?: boolean;
  /** The only node kinds that the backend can run; absent if it can run all. */
  readonly nodeKinds?: readonly string[];
  /** Maximum number of nodes that the backend has addresses for; absent if there is no limit. */
  readonly mostNodes?: number;
  /** Set if the backend enforces the plan's limits on memory and CPU time. */
  readonly holdsLimits?: true;
  /** True if nodes are processes on a system without /proc, such as macOS, so their usage and sockets are unknown. */
  readonly lacksProc?: boolean;
  /** Set if nodes run in pods. Plans then have Kubernetes settings, and the deployment prepares the nodes itself. */
  readonly hasPods?: true;
  /**
   * Set if the backend attaches to nodes that exist before the run and stay after it. Such a run starts nothing, so it
   * needs no guardian process to clean up after it.
   */
  readonly attaches?: true;
  /**
   * Creates the virtual clock of one run, which the run's deployment then uses. Only backends whose nodes live in this
   * process have this method. They start no processes, so they need no guardian process to clean up after them.
   */
  simulate?(): SimulatedTime;
  /** Validates the backend's settings before the run folder is created. @throws CodedError */
  checkSettings?(): void;
  /** Absent if the backend runs no images, or if its deployment prepares the nodes. */
  openImageChecks?(runId: string, spawner: Spawner): Promise<ImageChecks>;
  open(context: DeployContext): Deployment;
}
