import type { Capability } from "../../model/backend/capability.ts";
import type { Cluster, NodeControl } from "../../model/backend/cluster.ts";
import type { EventData, RunEvent } from "../../model/events/events.ts";
import type { BoundNodes } from "../../model/node/node-program.ts";
import type { RunContext } from "../../model/run-context.ts";
import type { SnapshotStore } from "../../model/snapshot.ts";
import type { Branches } from "./branches.ts";

/** A call in the user's file. */
export type Source = NonNullable<EventData<"step.started">["source"]>;

/** The facts that are recorded when a step begins. */
export interface StepTitle {
  /** An imperative in lower case, such as `start validator-1`. */
  readonly title: string;
  /** The user's own description of what the step checks. */
  readonly label?: string | undefined;
  readonly nodes: readonly string[];
  readonly withinMs?: number;
  /** True if the steps that begin while this step runs are recorded as its children. */
  readonly isGroup?: boolean;
  /** True for a group that does nothing itself. */
  readonly isTitle?: boolean;
  /** The step's source location, if that isn't the current call. */
  readonly source?: Source | undefined;
  /** The source location of this step and of all its parts. */
  readonly sourceOfAll?: Source | undefined;
  /** True if a mistake in this step, or in one of its parts, cancels only that step. */
  readonly forgivesMistakes?: boolean;
  /** True for the command after `up --`. */
  readonly isCommand?: boolean;
  /**
   * Set if the step is a call of the control API, whose error goes to the caller and never ends the other steps. If the
   * nodes misbehave during a call that `changes` the network, the run fails too. The failure of a call that only `asks`
   * affects only the caller.
   */
  readonly call?: "changes" | "asks";
}

/** Decides when a fast clock runs ahead. */
export interface FastTime {
  /**
   * Makes the fast clock run at real speed until the result is disposed. A process that starts meanwhile doesn't
   * prevent `skip` from skipping time.
   */
  holdRealPace(): Promise<Disposable>;
  /** Lets time run ahead during this work, even while `holdRealPace` is in effect. */
  skip<T>(work: () => Promise<T>): Promise<T>;
  /** Runs work whose timers keep real time, and don't hold up the clock. */
  apart<T>(work: () => T): T;
}

/** Tells whether the user's code waits for something outside of the steps. */
export interface OwnWork {
  isUnderWay(): boolean;
  stop(): void;
}

/** The facilities that a run provides to its steps. */
export interface StepHost {
  /**
   * The run's context. Calls of its `cluster.control` aren't recorded as events, so use it only for faults that record
   * their own events.
   */
  readonly ctx: RunContext;
  /** Controls nodes and links on behalf of a step. The run counts the effects of these calls as faults. */
  readonly control: NodeControl;
  /** The cluster for the user's own code, whose calls count as faults too. */
  readonly lentCluster: Cluster;
  /** The nodes' kind, bound to their addresses. */
  readonly bound: BoundNodes;
  /** Absolute path of the run folder. */
  readonly folder: string;
  /** The events so far. */
  readonly recorded: readonly RunEvent[];
  /** The nodes that the steps have stopped or never started. The run doesn't start them when it heals. */
  readonly leftDown: Set<string>;
  /**
   * Adjusts the wait for recovery from a fault. Set if the caller keeps other nodes or links down at the same time, and
   * knows their effect.
   */
  readonly recovery?: {
    /** Returns false if the caller's other outages keep the nodes from agreeing on one chain. */
    isPossible(): boolean;
    /** Returns how much longer recovery takes because of the caller's other outages, in ms. */
    extraMs(): number;
  };
  /** The nodes that have exited by themselves. */
  readonly dead: ReadonlySet<string>;
  /** The capabilities that the network was prepared for. */
  readonly needs: readonly Capability[];
  /** The capabilities in `needs`, and all that need no preparation on this backend. */
  readonly able: readonly Capability[];
  /** Controls when time is skipped. Set only if the run uses the fast clock. */
  readonly fastTime?: FastTime | undefined;
  /**
   * True if only these steps start nodes and send the transactions of their wallets. A wait can then fail early if no
   * step can fulfil it.
   */
  readonly ownsNodes: boolean;
  /** True while a failed run is paused for a person to inspect it. A step that fails then doesn't end the others. */
  readonly isPaused?: boolean;
  /** Begins to watch the timers, sockets and processes of the user's code. Absent in a simulation, which allows none. */
  readonly watchOwnWork?: (isOwnCode: () => boolean) => OwnWork;
  /** The interval for polling a condition, in ms. */
  readonly lookMs: number;
  /** Does work on real files or processes. In a simulation, no time passes meanwhile. */
  outside<T>(work: () => Promise<T>): Promise<T>;
  /** Returns the absolute path of a node's folder, if the node runs directly on this machine's file system. */
  folderOf(node: string): string | undefined;
  /** Opens the file of `byHand`. Absent in a simulation. */
  readonly openCommands?: (file: string) => Promise<CommandFile>;
  /** Only for backends and nodes that have snapshots. */
  snapshots(): SnapshotStore;
  /** Returns the calls in the user's own files that led to this error, or to the present call, innermost first. */
  callsOf(error?: Error): readonly Source[];
  /** Returns a digest of the code of these calls. The digest doesn't depend on their line numbers. */
  digestOfCalls(calls: readonly Source[]): string;
}

/** The tools that every kind of step is built from. `ctx.signal` also aborts when a step fails. */
export interface StepTools extends StepHost {
  /**
   * Records `work` as a step. Call it before the first `await`, so that the stack still shows the user's line. The step
   * fails if `work` throws, and that ends all steps.
   */
  step<T>(about: StepTitle, work: () => Promise<T>): Promise<T>;
  /** Like `step`, for work that takes no time. */
  instant(about: StepTitle, work: () => void): void;
  /**
   * Notes that the user has called `expect`, and so must call one of its matchers before the steps end. Call the
   * returned function once a matcher is called.
   */
  promiseCheck(): () => void;
  /** Records what the present step sees while it waits. @param deadline on the run's clock */
  report(seen: string, deadline: number): void;
  readonly branches: Pick<Branches, "noteRead" | "setStuck" | "share" | "standstill">;
  /** Returns true if the user's code may be waiting for a timer, a socket or a process. */
  hasOwnWork(): boolean;
}

/** A file to which a person appends commands. */
export interface CommandFile {
  /** The absolute path of the file. */
  readonly path: string;
  /** Returns the file's complete lines. */
  lines(): Promise<readonly string[]>;
  /** Runs a line as JavaScript, and keeps what it declares in `scope`. Returns its value as text, if it has one. */
  run(text: string, line: number, scope: Record<string, unknown>): Promise<string | undefined>;
}
