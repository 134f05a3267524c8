import type * as v from "valibot";
import type { Duration } from "../core/duration.ts";
import type { Random } from "../core/random.ts";
import type { Look } from "../core/wait.ts";
import type { Capability } from "../model/capability.ts";
import type { LinkCondition } from "../model/cluster.ts";
import type { NodeKind } from "../model/node-kind.ts";
import type { Json, Plan, PlannedNode } from "../model/plan.ts";
import type { NodePrograms } from "../model/programs.ts";
import type { RunContext } from "../model/run-context.ts";
import type { Objection, RosterEntry } from "../model/workload.ts";
import type { Read } from "../plan/read.ts";
import type { Moment } from "./moments.ts";
import type { LinkBook } from "./run/links.ts";

/** Describes an option of a fault: how to read it from a scenario, and how the plan stores it. */
export interface Field<Key extends string = string, Value = unknown> {
  /** The option's key in the plan. */
  readonly key: Key;
  /** Defines the valid values and the default. An option without a default is required. */
  readonly schema: v.GenericSchema<unknown, Value>;
  /** Reads what the author wrote. @param call the call and the option, for messages */
  read(call: string, value: unknown): Read<Json>;
  /** The inverse of `read`. Durations, and values that the plan stores as they were written, don't need it. */
  write?(value: Json): Json;
}

/** A field definition for each of a fault's options, except the shared timing options. */
export type Fields<Written> = { readonly [Name in Exclude<keyof Written, keyof FaultTimes>]-?: Field };

/** Derives the type of a fault's options in the plan from its field definitions. */
export type OptionsOf<F> = PlannedTimes & {
  readonly [Name in keyof F as F[Name] extends Field<infer Key> ? Key : never]: F[Name] extends Field<
    string,
    infer Value
  >
    ? Value
    : never;
};

/** Start times in the plan, in ms from the start of the drive: once, at intervals or at random. */
export interface PlannedTimes {
  /** When the fault first starts. */
  readonly atMs: number | null;
  /** Interval between starts; without `atMs`, also the time of the first. */
  readonly everyMs: number | null;
  /** The time to the next start is drawn uniformly from `minDelayMs` to `maxDelayMs`. */
  readonly minDelayMs: number | null;
  readonly maxDelayMs: number | null;
  /** The state of a target that each start waits for, or that a kill brings about. */
  readonly when?: Moment | undefined;
}

/** The effect of a fault on messages of a link. */
export type Effect = Partial<Omit<LinkCondition, "from" | "to">>;

/** The links that a fault affects, and how. */
export interface LinkEffect<Options = unknown> {
  /** Set if the fault is useful even when the ends of a cut link stay connected through other nodes. */
  readonly allowsDetours?: true;
  effect(options: Options): Effect;
  /** Returns the affected links, one entry for each direction. */
  pairs(
    options: Options,
    targets: readonly string[],
    nodes: readonly Pick<PlannedNode, "name">[],
  ): readonly (readonly [from: string, to: string])[];
}

/** The longest uninterrupted time for which a fault splits the network, in ms. */
export interface Apart {
  readonly ms: number;
  /** Explains why the split lasts longer than the author may expect. Starts with a comma. */
  readonly why?: string;
  /** The option that the author should change; `forMs` by default. */
  readonly option?: string;
}

/** One part of a sequence. It is scheduled and verified as a fault of its own. */
export interface Turn {
  /** Set if it is recorded as another kind than the sequence. */
  readonly kind?: "restart";
  readonly targets: readonly string[];
  /** The program that its targets change to. */
  readonly program?: string;
}

/** The place that `explore` has for one more fault. */
export interface FaultRoom {
  readonly random: Random;
  readonly plan: Plan;
  /** The nodes that the search wants to hit. */
  readonly targets: string[];
  /** The time for which the fault may disturb the network, in ms. */
  readonly forMs: number;
}

/** Defines a kind of fault: its options, its checks and how to inject it. */
export interface FaultKind<Options = unknown> {
  /** The fault's options, by the names that authors use. Messages list them in this order. */
  readonly fields: Readonly<Record<string, Field>>;
  /** Capabilities that backend and node kind must have. */
  readonly needs: readonly Capability[];
  /** Whether the fault stops or freezes its targets. If it does, the remaining nodes must keep a quorum. */
  readonly takesDown: "stopped" | "frozen" | false;
  /** The fault's effect on links, or null if it has none. */
  readonly links: LinkEffect<Options> | null;
  /** Set if the targets and the other nodes reject each other's blocks while they stay connected. */
  readonly isolates?: true;
  /** Set if the targets aren't started until this fault runs. */
  readonly joins?: true;
  /** Returns true if the fault takes down one target at a time. */
  inTurn?(options: Options): boolean;
  /** Splits the fault into a sequence. Each turn begins when the targets of the previous one have recovered. */
  turns?(options: Options, targets: readonly string[], programs: NodePrograms): readonly Turn[];
  /** Returns the program that the targets change to. Nodes that already run it aren't chosen. */
  installs?(options: Options): string;
  /** Returns the longest uninterrupted split that the fault causes. Defaults to the fault's duration. */
  apart?(options: Options, plan: Plan): Apart;
  /** Returns how much extra time the targets need to recover, in ms. */
  backlogMs?(options: Options): number;
  /** Finds problems that don't depend on the backend. Node names and timing are already checked for all kinds. */
  checkWritten?(options: Options, nodes: readonly RosterEntry[]): readonly Objection[];
  /** Finds problems that depend on the resolved plan. */
  check?(options: Options, plan: Plan): readonly Objection[];
  /** Returns warnings about settings that are valid but may give misleading results. */
  warn?(options: Options, plan: Plan, nodeKind: NodeKind): readonly Objection[];
  /** Describes the fault's magnitude for `nomos-run plan`, such as `300ms` or `20 %`. */
  size?(options: Options): string;
  /** Describes the targets for `nomos-run plan`, if a list of names isn't enough. */
  whom?(options: Options, targets: readonly string[], nodes: readonly PlannedNode[]): string;
  /** Draws options for `explore`, except the start time. Returns null if this kind has no use in the plan. */
  draw(room: FaultRoom): Partial<Options> | null;
  /** Returns the steps that inject, verify and undo the fault on these targets. */
  act(options: Options, targets: readonly string[], book: LinkBook, program?: Turn["program"]): Act;
}

/** Start times of a fault, counted from the start of the drive. Needs `at`, `every`, `when`, or `minDelay` with `maxDelay`. */
export interface FaultTimes {
  /** When the fault first starts. Without `every` or `minDelay`, it happens only once. */
  readonly at?: Duration;
  /** Interval between starts; without `at`, also the time of the first. */
  readonly every?: Duration;
  /** Shortest time to the next start. The seed draws the time uniformly, up to `maxDelay`. */
  readonly minDelay?: Duration;
  /** Longest time to the next start. */
  readonly maxDelay?: Duration;
  /**
   * From each start time on, waits until a target is `"downloading"` the chain, has just `"proposed"` a block, or is at
   * an `"epoch-change"`. A `kill` can also fall while its target is `"stopping"` or, in a simulation, `"writing"`.
   */
  readonly when?: Moment;
}

/** Injects a fault, verifies that it took effect, and undoes it. */
export interface Act {
  begin(ctx: RunContext): Promise<void>;
  /** Runs while the fault is active, for faults that change over time. `until` is a time on the run's clock. */
  during?(ctx: RunContext, until: number): Promise<void>;
  /** Checks whether the fault has taken effect, independently of the call that injected it. */
  look(ctx: RunContext): Promise<Look<string>>;
  /** Returns the backend's own record of the effect, for a fault that `look` never saw; null if it has none. */
  lookBack?(ctx: RunContext): string | null;
  /** Undoes the fault; absent if `begin` leaves nothing to undo. */
  end?(ctx: RunContext): Promise<void>;
  /** True if the effect can only be verified after `end`. For example, a wipe shows only once the node is back. */
  readonly showsAfterEnd?: boolean;
  /** Returns true if `look` can still tie what it sees to the fault after the drive. For example, a new process stays. */
  outlastsDrive?(): boolean;
  /** Returns the nodes that must recover from the fault. */
  affected(ctx: RunContext): readonly string[];
  /** Extra recovery time in ms. For example, a node whose clock was ahead must wait for real time to catch up. */
  readonly backlogMs?: number;
}
