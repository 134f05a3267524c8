import type { Deployer } from "./backend/deployer.ts";
import type { ExpectationKind } from "./expectation.ts";
import type { NodeKind } from "./node/node-kind.ts";
import type { StoredSnapshot } from "./snapshot.ts";
import type { Task } from "./task.ts";
import type { WorkloadKind } from "./workload.ts";

/** The parts of a backend that planning needs. */
export type Backend = Omit<Deployer, "simulate" | "checkSettings" | "open">;

/**
 * Backends, node kinds, workloads, expectations and tasks by name. The caller of `resolve` and `run` puts it together,
 * so that lower layers don't depend on higher ones.
 */
export interface Registry {
  readonly nodeKinds: ReadonlyMap<string, NodeKind>;
  readonly deployers: ReadonlyMap<string, Backend>;
  readonly workloads: ReadonlyMap<string, WorkloadKind>;
  readonly expectations: ReadonlyMap<string, ExpectationKind>;
  /** Returns the tasks by name. This is a function because defining the tasks takes time, and few plans have any. */
  tasks(): ReadonlyMap<string, Task>;
  /** Absent if the caller resolves no plans. @throws CodedError NR-SNAPSHOT-* */
  readSnapshot?(path: string): StoredSnapshot;
}
