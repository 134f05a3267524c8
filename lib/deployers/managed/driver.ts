import type { DiskCondition, FilteredPeer, ProcessObservation, ProcessUsage } from "../../model/backend/cluster.ts";
import type { ProcessSignal } from "../../model/backend/spawner.ts";
import type { LinkCondition, NodeConditions } from "../../model/conditions.ts";
import type { NodeProcess } from "../../model/events/events.ts";
import { USUAL_STOPPING } from "../../model/node/node-stop.ts";
import type { StartSettings } from "../../model/node/start-settings.ts";

/** Time that a node gets to shut down between SIGTERM and SIGKILL. */
export const GRACE_MS = USUAL_STOPPING.graceMs;
/** Default memory limit of a node's container: ten times what an embedded node normally uses. */
export const DEFAULT_MEMORY_MIB = 1_024;

export interface NodeExit {
  readonly code: number | null;
  readonly signal: string | null;
  /** The reason for the exit, if the backend knows more than the exit code and signal. */
  readonly why?: string;
  /** Set if the node exceeded its own memory limit. */
  readonly isOverLimit?: true;
}

export function outOfMemory(exit: NodeExit, limitMiB: number): NodeExit {
  return { ...exit, isOverLimit: true, why: `${exit.signal}, out of memory: its container's limit is ${limitMiB} MiB` };
}

/** A node's process, from its start until it exits. */
export interface StartedNode {
  /** The backend's name for the process: `pid 4711`, `container 3f2a9c...`. */
  readonly handle: string;
  readonly process?: NodeProcess | undefined;
  /** The machine that the process runs on, if the backend has several. */
  readonly machine?: string | undefined;
  /** Resolves when the program has ended. Never rejects. */
  readonly exited: Promise<NodeExit>;
  /** Sends a signal. Returns false if the program had already ended. */
  signal(signal: ProcessSignal): Promise<boolean>;
  /** Returns the program's state; null if it has ended. */
  look(): Promise<{ readonly paused: boolean } | null>;
  /** Appends text to the standard input of a program that takes input. Returns false if the program has ended. */
  write?(text: string): Promise<boolean>;
  /** Returns true if the program accepts TCP connections on one of its first two ports. */
  listens?(port: number): Promise<boolean>;
}

/** Identifies a start of a node by its number, counted from 1, and by what caused it. */
export interface StartMark {
  readonly start: number;
  readonly by: "run" | "fault";
}

/** Controls one node's program, files and disk for a backend. Calls for the same node run one at a time. */
export interface NodeDriver {
  /** Rewrites the node's files so that it starts with these faults active, and with these settings. */
  redeliver(conditions: NodeConditions, settings: StartSettings): Promise<void>;
  /** Starts the node's program and adds it to the inventory. */
  start(mark: StartMark): Promise<StartedNode>;
  /** Checks that the node can start again. @throws CodedError if another program uses one of its addresses */
  checkAddresses(): Promise<void>;
  /** Deletes the state of a stopped node. */
  wipe(): Promise<void>;
  /**
   * Starts or ends a disk fault. For `volatile`, the node must be paused or stopped. Absent if the backend has no disk
   * faults.
   */
  setDisk?(condition: DiskCondition, isStopped: boolean): Promise<void>;
  /** Copies the state of a stopped node into a folder on this machine. */
  saveState(folder: string): Promise<void>;
  /** Replaces the state of a stopped node with that in a folder on this machine. */
  restoreState(folder: string): Promise<void>;
  /** Returns true if the node has any state on disk. */
  hasState(): Promise<boolean>;
  /** Asks the backend for the actual state of the node's process, without using cached state. */
  observe(): Promise<ProcessObservation>;
  usage(): Promise<ProcessUsage | null>;
  /**
   * Applies link conditions to the node's traffic from outside, and reapplies them after each restart. Absent if the
   * nodes apply them to their own outgoing messages.
   */
  filter?(links: readonly LinkCondition[]): Promise<void>;
  /** Returns the counters of the node's packet filter; null if the node isn't running. */
  filtered?(): Promise<readonly FilteredPeer[] | null>;
}
