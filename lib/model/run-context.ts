import type { Clock } from "../core/clock.ts";
import type { Random } from "../core/random.ts";
import type { Cluster } from "./backend/cluster.ts";
import type { EventSink, RunEvent } from "./events/events.ts";
import type { BlockFeed } from "./feed.ts";
import type { Health } from "./node/health.ts";
import type { BlobCode, NodeChain } from "./node/node-chain.ts";
import type { NodeKind } from "./node/node-kind.ts";
import type { BoundNodes, NodeAccess, NodeProgram } from "./node/node-program.ts";
import type { Plan } from "./plan.ts";
import type { Prometheus } from "./prometheus.ts";
import type { Shell } from "./shell.ts";
import type { SignAhead, SigningRow, Wallet } from "./sign-ahead.ts";

/** The kind of a run's nodes. Custom code may read the members of its program and its chain directly from it. */
export type RunningKind = NodeKind &
  NodeChain &
  Omit<NodeProgram, "prepare" | "attach"> &
  Pick<NodeAccess, "connect" | "chainLedger"> &
  Pick<BoundNodes, "identityOf"> & {
    /** Returns the erasure code for blobs. Absent if the nodes store none. */
    blobCode?(): BlobCode;
  };

/** The interface through which workloads and expectations access the run. */
export interface RunContext {
  /** The plan of this run, with flags, variables and the profile applied. */
  readonly plan: Plan;
  /** The kind of the nodes. */
  readonly nodeKind: RunningKind;
  /** The run's clock: 0 at the start of the run. */
  readonly clock: Clock;
  /** The time at which the run's clock was 0, in ms since 1970. Nodes date their logs by that time. */
  readonly wallAtStart: number;
  /** The time at which slot 0 starts, on the run's clock. */
  readonly chainStart: number;
  /** End of the drive on the run's clock. */
  readonly driveEnds: number;
  /** The nodes, their clients and their control. */
  readonly cluster: Cluster;
  /** The blocks that the nodes show, and the canonical chain. */
  readonly feed: BlockFeed;
  /** Checks whether nodes are healthy, with or without a blockchain. */
  readonly health: Pick<Health, "answer" | "recovery">;
  /** The unnamed wallets of the genesis. */
  readonly wallets: readonly Wallet[];
  /** Records events for the judgement. */
  readonly events: EventSink;
  /** The run's events so far. The list grows. Absent for custom code. */
  readonly recorded?: readonly RunEvent[];
  /** Aborts when the drive ends or the run is interrupted. */
  readonly signal: AbortSignal;
  /**
   * Records a sample of a metric, for thresholds and for readers of the events. The workload or expectation must
   * declare the metric in `metrics`. If its name ends in `Ms`, it is a time in milliseconds.
   * @param node the node that the sample belongs to; judgements then name it
   * @throws TypeError when the metric isn't declared or the value is not a finite number
   */
  metric(name: string, value: number, node?: string): void;
  /**
   * Runs a command on this machine, like zx's `$`, and resolves with its output. Commands that are still running when
   * `signal` aborts are ended. Not available in simulations, because commands don't follow virtual time.
   */
  readonly $: Shell;
  /**
   * Pre-signs sequences of transfers in a worker thread, for rates at which signing would delay them. The thread ends
   * with the run at the latest. Absent in simulations.
   */
  readonly signAhead?: (rows: readonly SigningRow[]) => SignAhead;
  /** `prometheus` is the server at the plan's query URL. It is null without one, and in simulations. */
  readonly telemetry: { readonly prometheus: Prometheus | null };
  /** Returns a stream of random values, derived from the seed, the name of the workload or expectation, and `name`. */
  random(name: string): Random;
}
