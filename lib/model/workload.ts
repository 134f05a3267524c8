import type * as v from "valibot";
import type { Capability } from "./backend/capability.ts";
import type { NodeKind } from "./node/node-kind.ts";
import type { Plan, PlannedComponent, PlannedNode } from "./plan.ts";
import type { RunContext } from "./run-context.ts";
import type { ValidationError } from "./validation-error.ts";

/** The predicted behaviour of a run, shared by all plan checks. Block metrics are 0 if there is no blockchain. */
export interface Forecast {
  /** Probability that a slot extends the chain when all nodes are up. */
  readonly p: number;
  /** Mean time between blocks, in ms. */
  readonly blockIntervalMs: number;
  /** Minimum number of whole slots from the baseline to the end of the settle stage. */
  readonly windowSlots: number;
  readonly driveSlots: number;
  readonly settleSlots: number;
  readonly expectedBlocks: number;
  /** Minimum number of blocks that liveness accepts, with a false-alarm probability of 1e-6. */
  readonly minimumBlocks: number;
  /** Probability that liveness fails a chain at half speed. */
  readonly powerAtHalfSpeed: number;
  /** The number of judged slots needed for `powerAtHalfSpeed` to reach 95 %. */
  readonly shortestWindowSlots: number;
  /** Probability that two healthy nodes disagree at the LIB within the window. */
  readonly naturalConflict: number;
}

/** The interface through which a run starts and settles a workload. */
export interface Workload {
  /** The workload's name in the plan. */
  readonly name: string;
  /** Tests what the nodes support, before any traffic or fault. Only built-in workloads have this. */
  probe?(ctx: RunContext): Promise<void>;
  /**
   * Does the workload's work, until it is done or `ctx.signal` aborts. If `start` throws, the run fails with that
   * error.
   */
  start(ctx: RunContext): Promise<void>;
  /** Resends what gets lost between the end of `start` and the settle stage. Runs until `ctx.signal` aborts. */
  resend?(ctx: RunContext): Promise<void>;
  /**
   * Runs after the traffic has ended, and resolves when everything that the workload sent is final or never will be.
   * Leave `settle` out if there is nothing to wait for.
   */
  settle?(ctx: RunContext): Promise<void>;
  /** Records unfinished work if a run ends early. Only built-in workloads have this method. */
  abandon?(ctx: RunContext): void;
}

/** A planned node whose neighbours haven't been assigned yet. */
export type RosterEntry = Omit<PlannedNode, "neighbours" | "joinsLate">;

/** The parts of the network that are known when `build()` runs. */
export interface WrittenNetwork {
  readonly nodes: readonly RosterEntry[];
  readonly services?: Plan["services"];
  /** Number of wallets. */
  readonly wallets: number;
}

/** What a run is allowed and able to do on an attached network. */
export interface AttachMeans {
  readonly allowWrites: boolean;
  /** Number of wallets that the run has keys for. */
  readonly wallets: number;
  /** True if a run on this machine deployed the network, so its logs can be read. */
  readonly isOwnRun: boolean;
  /** True if the network's nodes are processes on this machine. */
  readonly hasProcesses: boolean;
  /** Nodes whose testing port is unknown. */
  readonly withoutTesting: readonly string[];
}

/**
 * Everything that planning and running need to know about one kind of workload. A {@link ValidationError} about the
 * workload itself has an empty path.
 */
export interface WorkloadKind<Options = unknown> {
  readonly kind: string;
  /** Schema of its options, with their defaults. All functions get options that it has checked. */
  readonly options: v.GenericSchema<unknown, Options>;
  /** If set, the plan needs `enableNodeControl()`. The text gives the reason, such as `chaos adds faults`. */
  readonly controlsNodes?: string;
  /** The named wallets that the workload adds to a scenario, so that no other traffic spends their notes. */
  readonly wallets?: NonNullable<Plan["wallets"]["named"]>;
  /** Paths in the plan that `checkWritten` relies on. That check is skipped if one of their values was refused. */
  readonly reads: readonly string[];
  /** Returns the capabilities that backend and node kind must have. */
  needs(options: Options): readonly Capability[];
  /** Returns the nodes that the workload starts during the run. */
  joinsLate?(options: Options): readonly string[];
  /** Returns the options that need a blockchain. The words "a blockchain" are appended to each message. */
  usesChain(options: Options): readonly Pick<ValidationError, "path" | "message">[];
  /** Finds problems that the workload has on every backend and node kind. */
  checkWritten(options: Options, network: WrittenNetwork): readonly ValidationError[];
  /** Finds all problems in a plan whose network and wallets are valid. */
  check(options: Options, plan: Plan, nodeKind: NodeKind): readonly ValidationError[];
  /** Returns warnings about settings that are valid but may give misleading results. */
  warn?(options: Options, plan: Plan, nodeKind: NodeKind): readonly ValidationError[];
  /** Finds reasons why the workload can't run on an attached network. Absent if it never writes to the chain. */
  attach?(options: Options, plan: Plan, means: AttachMeans): readonly ValidationError[];
  /** Returns lines for `nomos-run plan`. */
  describe(options: Options, plan: Plan, forecast: Forecast, nodeKind: Pick<NodeKind, "chain">): readonly string[];
  /**
   * Returns how much the workload sends in the whole run, and the size of each payload in bytes. These numbers
   * determine how much memory the runner needs.
   */
  volume?(options: Options, plan: Plan, forecast: Forecast): Partial<Record<"transactions" | "blobs" | "size", number>>;
  /** Returns the workload's schedule, for `nomos-run plan --json`. */
  timetable?(options: Options, plan: Plan): readonly object[];
  /** Returns the expectations that this workload adds to a plan. A scenario can switch them off by name. */
  expectations(options: Options): readonly Pick<PlannedComponent, "kind" | "name" | "options">[];
  create(component: PlannedComponent, plan: Plan): Workload;
}
