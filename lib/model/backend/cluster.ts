import type { LinkCondition } from "../conditions.ts";
import type { EventData, NodeProcess } from "../events/events.ts";
import type { NodeClient } from "../node/node-client.ts";
import type { StartSettings } from "../node/start-settings.ts";
import type { PeerLink } from "../peer.ts";
import type { PlannedNode } from "../plan.ts";
import type { Service } from "../service.ts";
import type { BoundNode } from "./binding.ts";

/** A node that was started and, as far as the runner knows, is still running. Only running nodes have a client. */
export interface RunningNode {
  /** Tells a running node from a stopped one. */
  readonly state: "running";
  /** The node's name, role and stake in the plan. */
  readonly planned: PlannedNode;
  /** The node's addresses in this run. */
  readonly bound: BoundNode;
  /** A client for the node's HTTP API. */
  readonly client: NodeClient;
  /** How many times the node has been started, including this time. */
  readonly start: number;
  /** The backend's name for the process: `pid 4711`, a container or a pod. */
  readonly handle: string;
  /** The node's process, which is absent if the node is simulated or the process is unknown. */
  readonly process?: NodeProcess | undefined;
}

/** A node that isn't running: not started yet, stopped by the run, or dead. */
export interface StoppedNode {
  /** Tells a stopped node from a running one. */
  readonly state: "stopped";
  /** The node's name, role and stake in the plan. */
  readonly planned: PlannedNode;
  /** The node's addresses in this run. */
  readonly bound: BoundNode;
  /** The reason why the node stopped, which is absent if the node was never started. */
  readonly why?: string;
}

/** A node of the run, which is either running or stopped. */
export type Node = RunningNode | StoppedNode;

/** Reports that a node's process exited. `expected` is true if a control call caused the exit. */
export interface NodeEnd extends Pick<EventData<"node.ended">, "signal" | "code" | "cause"> {
  readonly node: string;
  readonly start: number;
  readonly expected: boolean;
  readonly why: string;
}

/**
 * On a `full` disk, every write fails. A `volatile` disk accepts writes, but loses them if the node exits before the
 * disk becomes `sound` again.
 */
export type DiskCondition = "sound" | "full" | "volatile";

/**
 * Controls nodes and links. Each call resolves when the process has changed, not when the node answers again: callers
 * wait for that themselves. A call rejects with a coded error when it takes no effect before its deadline.
 */
export interface NodeControl {
  /**
   * Stops the node, and starts it with the same files and addresses. The run sends SIGTERM, and kills a node that still
   * runs after 5 s. A `logos` node gets SIGINT and 30 s instead.
   * @example await control.restart("validator-1");
   */
  restart(name: string, signal?: AbortSignal): Promise<void>;
  /**
   * Shuts a node down, and keeps its files and addresses.
   * @example await control.stop("validator-1");
   */
  stop(name: string, signal?: AbortSignal): Promise<void>;
  /**
   * Starts a node that isn't running.
   * @example await control.start("validator-1");
   */
  start(name: string, signal?: AbortSignal): Promise<void>;
  /**
   * Sends SIGKILL and doesn't restart the node.
   * @example await control.kill("validator-1");
   */
  kill(name: string, signal?: AbortSignal): Promise<void>;
  /**
   * Freezes all threads, so the node still accepts connections but never answers. Pausing a paused node has no effect.
   * @example await control.pause("validator-1");
   */
  pause(name: string, signal?: AbortSignal): Promise<void>;
  /**
   * Resumes a node if it is paused. You don't need to resume a node before `stop`, `kill` or `restart`.
   * @example await control.resume("validator-1");
   */
  resume(name: string, signal?: AbortSignal): Promise<void>;
  /**
   * Deletes a stopped node's on-disk state, but keeps its configuration and addresses. The call rejects if the node is
   * running.
   * @example await control.wipe("validator-1");
   */
  wipe(name: string, signal?: AbortSignal): Promise<void>;
  /**
   * Replaces the conditions of links that earlier calls have set, but keeps the conditions that other faults have set.
   * Resolves once every running, unpaused node has applied the new conditions. A node that starts, restarts, joins or
   * resumes later applies the conditions immediately.
   * @example await control.setLinks([{ from: "validator-0", to: "validator-1", delayMs: 200, jitterMs: 0, loss: 0 }]);
   */
  setLinks(conditions: readonly LinkCondition[], signal?: AbortSignal): Promise<void>;
  /**
   * Offsets a node's clock: positive is ahead, negative is behind, and 0 resets it. The offset survives restarts.
   * @example await control.setClockOffset("validator-1", 4_000);
   */
  setClockOffset(name: string, offsetMs: number, signal?: AbortSignal): Promise<void>;
  /**
   * Sets the condition of a node's disk. A node may exit while its disk is full. The call needs the capability
   * `disk.full` or `disk.power-cut`.
   * @example await control.setDisk?.("validator-1", "full");
   */
  readonly setDisk?: (name: string, condition: DiskCondition, signal?: AbortSignal) => Promise<void>;
  /**
   * Resumes paused nodes, and resets all links, clocks and disks. Stopped nodes stay stopped.
   * @example await control.release();
   */
  release(signal?: AbortSignal): Promise<void>;
}

/** Manages the settings for later starts of nodes, regardless of who starts them. */
export interface NodeStarts {
  settingsOf(name: string): StartSettings;
  /** Replaces a node's settings. A running node gets them at its next start. */
  choose(name: string, settings: StartSettings): void;
  /**
   * Treats any exit of the node as expected, until the returned function is called. Panics that the node logged before
   * this call still count as failures.
   */
  allowExit(name: string): () => void;
}

/** Copies the states of stopped nodes. The folders are on this machine, and laid out like a node's own. */
export interface NodeStates {
  save(name: string, folder: string): Promise<void>;
  /** Replaces the node's whole state. */
  restore(name: string, folder: string): Promise<void>;
}

/** The deployed network. */
export interface Cluster {
  /**
   * Returns every planned node with its current state, validators first. Nodes that join late are stopped until
   * `control.start` starts them for the first time.
   * @example const names = ctx.cluster.nodes().map(({ planned }) => planned.name);
   */
  nodes(): readonly Node[];
  /**
   * Returns the node with this name, in its current state.
   * @throws CodedError NR-NODE-UNKNOWN for a name that the plan doesn't have.
   * @example const { state } = ctx.cluster.node("validator-0");
   */
  node(name: string): Node;
  /**
   * Returns the nodes that run now.
   * @example for (const { client } of ctx.cluster.running()) await client.info();
   */
  running(): readonly RunningNode[];
  /**
   * Returns one of the plan's services, which `nodes` and `running` don't list.
   * @throws CodedError NR-SERVICE-USE
   * @example const { isRunning } = ctx.cluster.service("indexer");
   */
  service(name: string): Service;
  /** Stops and starts nodes, and sets the conditions of links. */
  readonly control: NodeControl;
  /** Appends text to a service's standard input. Returns false if it isn't running. */
  write?(name: string, text: string): Promise<boolean>;
  /** Returns true if a service accepts TCP connections on a port. */
  listens?(name: string, port: number): Promise<boolean>;
  /** Connects the test peer to a node of the run. Only backends that support the test peer have this method. */
  readonly joinPeer?: ((name: string, signal: AbortSignal) => Promise<PeerLink>) | undefined;
  /** Absent if the run doesn't start the nodes. */
  readonly starts?: NodeStarts;
  /** Absent if the backend can't reach the nodes' disks. */
  readonly states?: NodeStates;
  /** Calls `listener` whenever a node ends. Returns a function that unsubscribes it. */
  onEnd(listener: (end: NodeEnd) => void): () => void;
  /** Observes a node's process independently of the control calls, to verify that a fault took effect. */
  observe(name: string): Promise<ProcessObservation>;
  /** Returns a node's log lines so far, across all restarts. Only backends that keep logs have this method. */
  log?(name: string): Iterable<string>;
  /**
   * Returns a function that yields a node's log lines since its last call. If a backend lacks this method, use `log`.
   */
  followLog?(name: string): () => Iterable<string>;
  /** Checks whether a node has any state on disk. Absent if the backend can't check this. */
  hasState?(name: string): Promise<boolean>;
  /**
   * Returns how the kernel has filtered a node's traffic with its peers since a fault installed the filters; null when
   * the node isn't running. Absent when nodes apply link conditions themselves.
   */
  filtered?(name: string): Promise<readonly FilteredPeer[] | null>;
  /**
   * Returns what faults have done to the packets that a service or custom node sent through the run's proxies. The
   * method is absent if the run has no such proxies.
   */
  gated?(name: string): Promise<readonly FilteredPeer[]>;
  /** Counts the messages that link conditions have delayed or dropped so far. Only a simulation knows that. */
  impaired?(from: string, to: string): { readonly delayed: number; readonly dropped: number };
  /**
   * Kills a node right after its next disk write, before it sends the messages that follow from that write. Returns
   * false, and leaves the node running, if it wrote nothing in time. Only the simulation backend has this method.
   */
  killAtWrite?(name: string, withinMs: number, signal: AbortSignal): Promise<boolean>;
  /**
   * Set if proxies (relays) inject the link faults instead of kernel filters. `filtered` then returns the packet counts
   * of the proxies.
   */
  readonly isRelayed?: true;
  /** Returns the conditions of the links that are in force. Absent if the run didn't start the nodes' processes. */
  links?(): readonly LinkCondition[];
  /**
   * Returns a node's CPU and memory usage, or null if it isn't running. Only backends that can measure usage have this
   * method.
   */
  usage?(name: string): Promise<ProcessUsage | null>;
}

/** Packets between a node and one peer, as the kernel of the node or a relay counts them. */
export interface FilteredPeer {
  readonly peer: string;
  /** The direction, from the node's point of view. */
  readonly way: "in" | "out";
  /** Packets that reached the filter. */
  readonly seen: number;
  readonly dropped: number;
  /** Set if the link has a bandwidth limit: its rate in kbit/s, the bytes sent, and how often packets were queued. */
  readonly line?: { readonly kbit: number; readonly bytes: number; readonly waited: number };
  /** Set once a relay has delayed packets: their number, and the shortest time that it held one, in ms. */
  readonly held?: { readonly packets: number; readonly shortestMs: number };
}

/** Resource use of one process. */
export interface ProcessUsage {
  /** CPU time since its start, user and system. */
  readonly cpuSeconds: number;
  readonly residentBytes: number;
  /** The highest resident memory since its start. Absent if the backend can't tell. */
  readonly peakBytes?: number;
  /** Memory that no other process shares. */
  readonly privateBytes: number;
  /** The size of the node's state. Absent if the backend can't measure it. */
  readonly diskBytes?: number;
  /** The number of its open files and sockets. Absent if the backend can't count them. */
  readonly openFiles?: number;
  /** The number of its threads. Absent if the backend can't count them. */
  readonly threads?: number;
}

export interface ProcessObservation {
  readonly alive: boolean;
  readonly paused: boolean;
  /** Identifies the process, and changes with every start. */
  readonly identity: string | null;
  /** Absent if its disk is sound. */
  readonly disk?: Exclude<DiskCondition, "sound">;
  /**
   * The executable or image that the backend sees running, and whether it is the one that the run chose for this start
   * of the node.
   */
  readonly executable?: { readonly seen: string; readonly isRendered: boolean };
}

/**
 * Returns true if at least one of two neighbouring nodes dials the other. By default both do, but a scenario's steps
 * can give a node other peers.
 */
export function isLinked({ starts }: Cluster, a: string, b: string): boolean {
  const dials = (node: string, peer: string) => starts?.settingsOf(node).peers?.includes(peer) ?? true;
  return dials(a, b) || dials(b, a);
}
