import type * as v from "valibot";
import type { Duration } from "../../core/duration.ts";
import type { Random } from "../../core/random.ts";
import type { Capability } from "../../model/backend/capability.ts";
import type { NodeKind } from "../../model/node/node-kind.ts";
import type { Json, Plan, PlannedNode } from "../../model/plan.ts";
import type { NodePrograms } from "../../model/programs.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import type { RosterEntry } from "../../model/workload.ts";
import type { Read } from "../../plan/read.ts";
import type { Act, LinkEffect } from "./act.ts";
import type { Moment } from "./moments.ts";
import type { LinkFaults } from "./run/links.ts";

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

/** Start times in the plan, in ms from the start of the workloads: once, at intervals or at random. */
export interface PlannedTimes {
  /** When the fault first starts. */
  readonly atMs: number | null;
  /** Interval between starts; without `atMs`, also the time of the first. */
  readonly everyMs: number | null;
  /** The time to the next start is drawn uniformly from `minDelayMs` to `maxDelayMs`. */
  readonly minDelayMs: number | null;
  readonly maxDelayMs: number | null;
  /**
   * The state that the target must be in when the fault starts, such as `downloading`. The fault usually waits for the
   * state, but a kill can cause `stopping` or `writing` itself.
   */
  readonly when?: Moment | undefined;
}

/** The longest uninterrupted time for which a fault splits the network, in ms. */
export interface Apart {
  readonly ms: number;
  /** Explains why the split lasts longer than the author may expect. Starts with a comma. */
  readonly why?: string;
  /** The option that the author should change; `forMs` by default. */
  readonly option?: string;
}

/**
 * One part of a fault that hits its targets one after another, such as a rolling restart. Each part is scheduled and
 * verified as a fault of its own.
 */
export interface Turn {
  /** The kind of fault under which this part is recorded, if that differs from the kind of the whole sequence. */
  readonly kind?: "restart";
  readonly targets: readonly string[];
  /** The program that its targets change to. */
  readonly program?: string;
}

/** The targets and the time that the command `explore` can use when it adds one more fault to a generated scenario. */
export interface FaultRoom {
  readonly random: Random;
  readonly plan: Plan;
  /** The nodes that the search wants to hit. */
  readonly targets: string[];
  /** The time for which the fault may disturb the network, in ms. */
  readonly forMs: number;
}

/** The effect of a fault on its targets. The diagnosis uses it to assign blame, and a search uses it to choose faults. */
export type FaultEffect =
  | "down"
  | "wiped"
  | "joining"
  | "paused"
  | "clock"
  | "role"
  | "cut"
  | "loss"
  | "delay"
  | "bandwidth";

/** The properties of a fault that other code reads, instead of comparing its name. */
export type FaultTrait =
  /** The fault acts only on processes, so it can hit services too. */
  | "hitsProcesses"
  | "restartsAtOnce"
  | "kills"
  | "freezes"
  | "erasesState"
  | "fillsDisk"
  | "asksProvider"
  /**
   * The fault changes over time on a schedule of its own (`Act.during`), which ends after the duration `for`. Steps
   * that run during the fault therefore can't extend it.
   */
  | "endsByItself"
  /** The fault leaves a node's process and disk alone, so the node still answers requests. */
  | "sparesRequests";

/** Defines a kind of fault: its options, its checks and how to inject it. */
export interface FaultKind<Options = unknown> {
  /** The fault's options, by the names that authors use. Messages list them in this order. */
  readonly fields: Readonly<Record<string, Field>>;
  readonly effect: FaultEffect;
  readonly traits: readonly FaultTrait[];
  /** Returns an instruction for injecting the fault by hand, such as `freeze validator-1`. */
  words(whom: string): string;
  /** Says what the run does, such as `pausing validator-1`. */
  doing(whom: string): string;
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
  checkWritten?(options: Options, nodes: readonly RosterEntry[]): readonly ValidationError[];
  /** Finds problems that depend on the resolved plan. */
  check?(options: Options, plan: Plan): readonly ValidationError[];
  /** Returns warnings about settings that are valid but may give misleading results. */
  warn?(options: Options, plan: Plan, nodeKind: NodeKind): readonly ValidationError[];
  /** Describes the fault's magnitude for `nomos-run plan`, such as `300ms` or `20 %`. */
  size?(options: Options): string;
  /** Describes the targets for `nomos-run plan`, if a list of names isn't enough. */
  whom?(options: Options, targets: readonly string[], nodes: readonly PlannedNode[]): string;
  /** Draws options for `explore`, except the start time. Returns null if this kind has no use in the plan. */
  draw(room: FaultRoom): Partial<Options> | null;
  /** Returns the steps that inject, verify and undo the fault on these targets. */
  act(options: Options, targets: readonly string[], linkFaults: LinkFaults, program?: Turn["program"]): Act;
}

/**
 * Start times of a fault, counted from the start of the workloads. Needs `at`, `every`, `when`, or `minDelay` with
 * `maxDelay`.
 */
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
   * From each start time on, waits until a target is `"downloading"` the chain, has just `"proposed"` a block, has
   * `"finalized"` one, or is at an `"epoch-change"`.
   * A `kill` can also fall while its target is `"stopping"` or, in a simulation, `"writing"`.
   */
  readonly when?: Moment;
}
