import type { Clock } from "../core/clock.ts";
import type { Random } from "../core/random.ts";
import type { Cluster } from "./backend/cluster.ts";
import type { EventSink, RunEvent } from "./events/events.ts";
import { slotAt } from "./evidence/folds/window.ts";
import type { BlockFeed } from "./feed.ts";
import type { Health } from "./node/health.ts";
import type { BlobCode, NodeChain } from "./node/node-chain.ts";
import type { NodeKind } from "./node/node-kind.ts";
import type { BoundNodes, NodeAccess, NodeProgram } from "./node/node-program.ts";
import type { Plan } from "./plan.ts";
import type { Prometheus } from "./prometheus.ts";
import type { Shell } from "./shell.ts";
import type { SignAhead, SigningRow, Wallet } from "./sign-ahead.ts";

/**
 * The node kind of a run. For the convenience of custom code, the members of the kind's program and chain are available
 * directly on it.
 */
export type RunningKind = NodeKind &
  NodeChain &
  Omit<NodeProgram, "prepare" | "attach"> &
  Pick<NodeAccess, "connect" | "chainLedger"> &
  Pick<BoundNodes, "identityOf"> & {
    /** Returns the erasure code for blobs. Absent if the nodes store none. */
    blobCode?(): BlobCode;
  };

/** The interface through which workloads and checks access the run. */
export interface RunContext {
  /** The plan of this run, with flags, variables and the profile applied. */
  readonly plan: Plan;
  /** The kind of the nodes. */
  readonly nodeKind: RunningKind;
  /** The run's clock: 0 at the start of the run. */
  readonly clock: Clock;
  /** The wall-clock time at which the run's clock was 0, in ms since 1970, for matching the times in nodes' logs. */
  readonly wallAtStart: number;
  /** The time at which slot 0 starts, on the run's clock. */
  readonly chainStart: number;
  /** The time on the run's clock at which workloads must stop sending traffic and injecting faults. */
  readonly driveEnds: number;
  /** Lists the nodes with their HTTP clients, and lets you stop and start them. */
  readonly cluster: Cluster;
  /** All blocks that the nodes have reported, and the longest chain among them. */
  readonly feed: BlockFeed;
  /** Checks whether nodes are healthy, with or without a blockchain. */
  readonly health: Pick<Health, "answer" | "recovery">;
  /** The numbered wallets that `.wallets(n)` has created. */
  readonly wallets: readonly Wallet[];
  /** Records events, which checks can judge after the run. */
  readonly events: EventSink;
  /** The run's events so far. The list grows. Absent for custom code. */
  readonly recorded?: readonly RunEvent[];
  /** Aborts when your code must stop: for a workload, when the run's duration is over or the run is interrupted. */
  readonly signal: AbortSignal;
  /**
   * Records one sample of a metric, on which the scenario can set thresholds. The workload or check must declare
   * the metric in `metrics`. A metric whose name ends in `Ms` is a time in milliseconds.
   * @param node the node that the sample belongs to, which the results of thresholds then name
   * @throws TypeError when the metric isn't declared or the value is not a finite number
   * @example ctx.metric("readMs", 12, "validator-0");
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
  /** `prometheus` queries the server of `withMetricsQueryUrl`, and is null without that URL or in a simulation. */
  readonly telemetry: { readonly prometheus: Prometheus | null };
  /**
   * Returns a stream of random values, derived from the seed, the name of the workload or check, and `name`.
   * @example const random = ctx.random("targets");
   */
  random(name: string): Random;
}

/** Returns the slot that the run's clock is in. It is negative before the chain starts. */
export function slotNow({ chainStart, clock, plan }: Pick<RunContext, "chainStart" | "clock" | "plan">): number {
  return slotAt({ chainStart, slotMs: plan.consensus.slotMs }, clock.now());
}
