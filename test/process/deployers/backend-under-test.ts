import type { Cluster, Node, RunningNode } from "../../../lib/model/backend/cluster.ts";
import type { InventoryItem } from "../../../lib/model/backend/inventory.ts";
import type { RunEvent } from "../../../lib/model/events/events.ts";
import type { CommandLine } from "./controlled.ts";
import { standInPlan } from "./stand-in/kind.ts";

/** A backend, with the extra operations that the suite needs. */
export interface BackendUnderTest {
  readonly name: string;
  start(plan: ReturnType<typeof standInPlan>): Promise<BackendRun>;
  /** How the command line selects this backend. Absent for a variant of a backend that no flag selects. */
  readonly commandLine?: CommandLine;
  /** Kills the node's process from outside the run. */
  crash(node: RunningNode): Promise<void>;
  /**
   * Operations for the tests of port conflicts. Absent if each node has ports of its own, which no other program can
   * take.
   */
  readonly sharedPorts?: {
    /** Makes another program use the port of a stopped node. */
    take(cluster: Cluster, node: string): Promise<AsyncDisposable>;
    /** Returns the error that the backend must report for a taken port. */
    taken(node: Node): { readonly code: string; readonly text: RegExp };
  };
}

/** A run on the backend under test. */
export interface BackendRun {
  readonly folder: string;
  readonly cluster: Cluster;
  readonly events: readonly RunEvent[];
  /** Returns the inventory's items that still exist. */
  left(): Promise<InventoryItem[]>;
  created(): number;
  /** Removes the run and returns what could not be removed. */
  sweep(): Promise<readonly unknown[]>;
  [Symbol.asyncDispose](): Promise<void>;
}
