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
  /** True if the steps that its work begins are part of this one. */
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
   * Set for a call of the control API. Its error goes to the caller, and never ends the other steps. If the nodes
   * misbehave in a `changes` call, the run fails too. A failed `asks` call affects only the caller.
   */
  readonly call?: "changes" | "asks";
}

/** Decides when a fast clock runs ahead. */
export interface FastTime {
  /** Keeps real time until the result is disposed. A process that starts meanwhile doesn't block `skip`. */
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

/** The services that a run lends to its steps. */
export interface StepHost {
  /** The run's context. Its `cluster.control` records no calls, so use it only for faults that record themselves. */
  readonly ctx: RunContext;
  /** Acts on nodes and links as the work of a step. The run counts what these calls do as faults. */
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
  /** Set if the caller knows what its other outages mean for the recovery from a fault. */
  readonly recovery?: {
    /** Returns false if they keep the nodes from sharing a chain. */
    isPossible(): boolean;
    /** Returns the time that they add to the recovery, in ms. */
    extraMs(): number;
  };
  /** The nodes that have exited by themselves. */
  readonly dead: ReadonlySet<string>;
  /** The capabilities that the network was prepared for. */
  readonly needs: readonly Capability[];
  /** The capabilities in `needs`, and all that need no preparation on this backend. */
  readonly able: readonly Capability[];
  /** Only on a fast clock. */
  readonly fastTime?: FastTime | undefined;
  /** True if nothing but these steps starts nodes, or sends the transactions of their wallets. */
  readonly ownsNodes: boolean;
  /** True while a person looks into a run that has failed. A step that fails then doesn't end the others. */
  readonly isPaused?: boolean;
  /** Begins to watch the timers, sockets and processes of the user's code. Absent in a simulation, which allows none. */
  readonly watchOwnWork?: (isOwnCode: () => boolean) => OwnWork;
  /** The interval for polling a condition, in ms. */
  readonly lookMs: number;
  /** Does work on real files or processes. In a simulation, no time passes meanwhile. */
  outside<T>(work: () => Promise<T>): Promise<T>;
  /** Returns the absolute path of a node's folder, if the node runs on this machine's own files. */
  folderOf(node: string): string | undefined;
  /** Opens the file of `byHand`. Absent in a simulation. */
  readonly openCommands?: (file: string) => Promise<CommandFile>;
  /** Only for backends and nodes that have snapshots. */
  snapshots(): SnapshotStore;
  /** Returns the calls in the user's own files that led to this error, or to the present call, innermost first. */
  callsOf(error?: Error): readonly Source[];
  /** Returns a digest of the code of these calls. It doesn't depend on their lines. */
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
  /** Notes that the current call must lead to a check before the steps end. Call the result once the check is made. */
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
