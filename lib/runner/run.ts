import type { Clock } from "../core/clock.ts";
import type { CodedError } from "../core/errors.ts";
import { redactor } from "../core/redaction.ts";
import type { Guardian } from "../host/guardian/client.ts";
import type { RunCounts } from "../host/line-counts/run-counts.ts";
import type { MachineWatch } from "../host/machine/machine-watch.ts";
import type { LineWriter } from "../host/run-folder/line-writer.ts";
import type { Capability } from "../model/backend/capability.ts";
import type { Cluster, RunningNode } from "../model/backend/cluster.ts";
import type { Deployer } from "../model/backend/deployer.ts";
import type { EventSink, RunEvent } from "../model/events/events.ts";
import type { Expectation, StopKind } from "../model/expectation.ts";
import type { BlockFeed } from "../model/feed.ts";
import type { Health } from "../model/node/health.ts";
import type { NodeKind } from "../model/node/node-kind.ts";
import type { BoundNodes, FoundProgram, PreparedNodes, PrepareRequest } from "../model/node/node-program.ts";
import type { Registry } from "../model/registry.ts";
import type { RunContext } from "../model/run-context.ts";
import { slotNow } from "../model/run-context.ts";
import type { Wallet } from "../model/sign-ahead.ts";
import { problemLine } from "../plan/problem.ts";
import type { ResolvedPlan } from "../plan/resolve.ts";
import { checkPrepared } from "../plan/topology/check-program.ts";
import type { TaskPlace } from "../tasks/prepare.ts";
import type { FastTime } from "../workloads/steps/tools.ts";
import type { CustomComponents } from "./components.ts";
import type { PausedNetwork } from "./paused-network.ts";
import type { Conducted } from "./record/judged.ts";
import { Recorder } from "./record/recorder.ts";
import { StageRunner, stageDeadlines } from "./stage-runner.ts";
import { RunInventory } from "./teardown/inventory.ts";
import { TeardownStack } from "./teardown/teardown.ts";

/** Condition for leaving the nodes up after the run. */
export type Keep = "never" | "on-failure" | "always" | "on-success";

/** The inputs and dependencies of a run. */
export interface RunOptions
  extends Pick<
    ResolvedPlan,
    "plan" | "digest" | "forecast" | "warnings" | "sources" | "marks" | "isStrict" | "fittedToMachine"
  > {
  readonly runId: string;
  readonly customs: CustomComponents;
  readonly registry: Registry;
  readonly nodeKind: NodeKind;
  /** The prepared node program, if it was looked up before the run began. */
  readonly prepared?: Promise<PreparedNodes> | undefined;
  readonly deployer: Deployer;
  /** The version of this build. */
  readonly build: string;
  readonly folder: {
    /** Absolute path of the run folder. */
    readonly path: string;
    writeJson(name: string, value: unknown): Promise<void>;
    readonly events: LineWriter;
    /** Frees the disk space that was reserved for the end of the stream and the report. */
    freeReserve(): void;
  };
  /** The run's clock: 0 at its start. */
  readonly clock: Clock;
  /** Wall-clock time at the start of the run, in ms since the Unix epoch. */
  readonly wallAtStart: number;
  /** Set if `clock` is a fast clock. After `resume`, `clock` continues at the pace of this real clock. */
  readonly realTime?: {
    readonly clock: Clock;
    readonly wallAtStart: number;
    readonly fastTime: FastTime;
    resume(): void;
    /** Runs work whose real timers must not hold back the fast clock. */
    ignore<T>(work: () => T): T;
  };
  startGuardian(): Promise<Guardian>;
  /** Consumers of the event stream. */
  readonly listeners: readonly ((event: RunEvent) => void)[];
  /**
   * Aborts on the first Ctrl-C or SIGTERM, with NR-CORE-INTERRUPTED; with any other reason, the run ends with that
   * error.
   */
  readonly interrupt: AbortSignal;
  readonly keep: Keep;
  /** Keys that the user supplied. They are removed from everything that is written. */
  readonly secrets?: readonly Uint8Array[] | undefined;
  /** Hides the environment's secrets in a value before it is written. */
  readonly hide?: <T>(value: T) => T;
  /** Adds the secrets in data that the plan doesn't hold, such as a service's variables, to those that `hide` knows. */
  readonly keepSecretsOf?: (given: unknown) => Promise<void>;
  /** Runs the tasks that the plan needs; absent when it needs none. `events` is null in a simulation. */
  readonly setup?: (events: EventSink | null, signal: AbortSignal) => Promise<void>;
  /** Returns the folder and the variables with which the programs of services are found. */
  readonly place?: () => Pick<TaskPlace, "folder" | "env">;
  /** Returns zx's `$` for custom code. Its commands are killed when the signal aborts. */
  shell(signal: AbortSignal, directHosts: readonly string[]): RunContext["$"];
  /** Fetches from servers other than nodes; absent in a simulation. */
  readonly fetch?: typeof fetch;
  /** Signs transfers in a separate thread; absent in a simulation. */
  readonly signAhead?: NonNullable<RunContext["signAhead"]>;
  /** Starts monitoring the host for problems that affect the run; absent in a simulation. */
  readonly watchMachine?: (options: { events: EventSink; onBroken: (error: CodedError) => void }) => MachineWatch;
  /** Does real work while virtual time stands still. Only a simulation has it. */
  readonly outside?: <T>(work: () => Promise<T>) => Promise<T>;
  /** Runs the user's code and detects if it waits for real I/O or timers. Set only in a simulation. */
  readonly tracked?: <T>(who: string, work: () => T) => T;
  /** Is called with the network after a failed step, before anything is healed or judged. The run waits for it. */
  readonly onPause?: ((paused: PausedNetwork) => Promise<void>) | undefined;
  /**
   * The folder for a snapshot of all nodes. The snapshot is saved only if the run finds no failure and has stopped the
   * nodes.
   */
  readonly snapshotTo?: string | undefined;
  /** Collects line coverage from nodes whose program is instrumented. */
  readonly counts?: RunCounts;
  /** The run ends as soon as it has shown this failure. */
  readonly endsAt?: SoughtFailure | undefined;
  /** True if an interrupted run still fails when it has already recorded a violation. */
  readonly judgesCutOff?: boolean | undefined;
  /** An extra observer that watches the nodes like an expectation, but judges nothing. */
  readonly observer?: Omit<Expectation, "judge"> | undefined;
  /** True if the run serves the control API for its network. */
  readonly isControlled?: boolean | undefined;
  /** Replaces the stages before the teardown. By default they all run, up to the judgement. */
  readonly act?: ((run: Run) => Promise<Conducted>) | undefined;
}

/** A run in progress, with the state that its stages share. */
export interface Run extends RunOptions {
  readonly recorder: Recorder;
  /** Removes secrets from a value before it is written. */
  redact<T>(value: T): T;
  readonly stages: StageRunner;
  readonly teardown: TeardownStack;
  readonly inventory: RunInventory;
  readonly machine: MachineWatch | undefined;
  /** The guardian that starts the run's processes. Null before preflight, and for a run without processes. */
  guardian: Guardian | null;
  /**
   * Writes a preliminary `run.json` for a network that stays up while its runner keeps running. The final report
   * replaces that file.
   */
  reportSoFar(end: Conducted): Promise<void>;
  /** Returns the nodes' program, once it was found. */
  program(): FoundProgram | undefined;
  /** Aborts with the error when the machine, the backend or the guardian fails. The nodes can't be kept after that. */
  readonly broken: AbortController;
  /** Aborts when the run must end early. */
  readonly signal: AbortSignal;
}

/** Records the start of a run, and begins monitoring the host. */
export function beginRun(options: RunOptions): Omit<Run, "reportSoFar"> {
  const { clock, deployer, folder, forecast, interrupt, plan, secrets = [], hide } = options;
  const redact = redactor(secrets);
  let machine: MachineWatch | undefined;
  const recorder = new Recorder({
    clock,
    writer: folder.events,
    redact,
    hide,
    listeners: [(event) => machine?.see(event), ...options.listeners],
  });
  recorder.emit("run.started", {
    runId: options.runId,
    wallTime: deployer.simulate ? null : new Date(options.wallAtStart).toISOString(),
    plan: options.digest,
    seed: plan.seed,
    build: options.build,
  });
  for (const warning of options.warnings) recorder.emit("warning", { text: problemLine(warning) });
  const broken = new AbortController();
  machine = options.watchMachine?.({ events: recorder, onBroken: (error) => broken.abort(error) });
  const signal = AbortSignal.any([interrupt, recorder.failed, broken.signal]);
  let found: FoundProgram | undefined;
  const { program } = options.nodeKind;
  // Record the node program here, because the stage that prepares it varies with the backend and the tasks.
  const prepare = async (request: PrepareRequest) => {
    const prepared = await (options.prepared ?? program.prepare(request));
    found = prepared.found;
    const { build: version, treatedAs, probes } = prepared;
    if (version !== undefined)
      recorder.emit("build.found", { version, ...(treatedAs && { treatedAs }), ...(probes && { probes }) });
    for (const warning of checkPrepared(options, prepared)) recorder.emit("warning", { text: problemLine(warning) });
    return prepared;
  };
  return {
    ...options,
    nodeKind: { ...options.nodeKind, program: { ...program, prepare } },
    program: () => found,
    recorder,
    // The order is the recorder's, because the report must repeat the texts of the events exactly.
    redact: (value) => (hide ? hide(redact(value)) : redact(value)),
    stages: new StageRunner({
      clock,
      events: recorder,
      deadlines: stageDeadlines(plan, forecast, options.nodeKind),
      signal,
    }),
    teardown: new TeardownStack(clock),
    inventory: new RunInventory(recorder),
    machine,
    guardian: null,
    broken,
    signal,
  };
}

/** A deployed network, together with the objects through which a run observes it. */
export interface Network {
  readonly access: BoundNodes;
  /** The capabilities that the network was prepared for. */
  readonly needs: readonly Capability[];
  readonly cluster: Cluster;
  /** Nodes that exited unexpectedly. */
  readonly dead: ReadonlySet<string>;
  /** Nodes that steps have stopped, or have yet to start. */
  readonly leftDown: Set<string>;
  /** The files from which steps have read commands that a user entered by hand. */
  readonly commandFiles: Set<string>;
  /** The inspections that expectations make of a node before a step stops it. */
  readonly lastLooks: LastLook[];
  /** The time of slot 0 on the run's clock. */
  readonly chainStart: number;
  readonly feed: BlockFeed;
  readonly health: Health;
  readonly wallets: readonly Wallet[];
}

/** Returns the chain's current slot. */
export function currentSlot({ clock, plan }: Run, { chainStart }: Network): number {
  return slotNow({ chainStart, clock, plan });
}

export interface LastLook {
  /** The name of the expectation that inspects the node. */
  readonly observer: string;
  look(node: RunningNode, stop: StopKind, signal: AbortSignal): Promise<void>;
}

/** A failure to look for: the name of an expectation, and the kind of its finding. */
export interface SoughtFailure {
  readonly expectation: string;
  readonly finding: string;
  /** Set if the check can be violated in several ways. Only a violation of the named kind counts. */
  readonly way?: string | undefined;
}
