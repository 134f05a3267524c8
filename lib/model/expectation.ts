import type * as v from "valibot";
import type { RunningNode } from "./backend/cluster.ts";
import type { RunEvent } from "./events/events.ts";
import type { Window } from "./evidence/folds/window.ts";
import type { Measured, Sample } from "./evidence/measured.ts";
import type { KnownFault } from "./node/known-fault.ts";
import type { NodeKind } from "./node/node-kind.ts";
import type { Json, Plan, PlannedComponent } from "./plan.ts";
import type { Rules } from "./rule.ts";
import type { RunContext } from "./run-context.ts";
import type { ValidationError } from "./validation-error.ts";
import type { Judgement, Margin, OwnJudgement, Topic } from "./verdict.ts";
import type { AttachMeans, Forecast } from "./workload.ts";

/** The only input that a judgement may use: the plan and the recorded events, never the live network. */
export interface Evidence {
  /** The plan that was run. */
  readonly plan: Plan;
  /** All recorded events, in order. */
  readonly events: readonly RunEvent[];
  /** The bugs of the nodes that are already known. */
  readonly knownFaults?: readonly KnownFault[] | undefined;
  /**
   * Returns the probability that a slot extends the chain when nodes with these stakes are alive and connected.
   * @example const chance = evidence.occupancy([1_000, 1_000], 3_000);
   */
  occupancy(alive: readonly number[], total: number): number;
  /**
   * Returns another check's judgement of the same run, or undefined if the plan has no check of that name.
   * If two checks ask for each other's judgement, the second call returns undefined.
   * @example const outcome = evidence.judgementOf("liveness")?.outcome;
   */
  judgementOf(expectation: string): Judgement | undefined;
}

/** A check of the run. It may record events while the run is live. Judging is pure, so it can be repeated offline. */
export interface Expectation {
  /** The check's name in the plan and the verdict. */
  readonly name: string;
  /**
   * Set this to `false` if an overloaded or stalled machine can't make the check fail, so that its failures count
   * even on such a machine. If a judgement lists `violations`, the run ignores `dependsOnPace`, and checks for each
   * violation whether a slow machine explains it.
   */
  readonly dependsOnPace?: boolean;
  /** Watches the network from before the traffic starts until `ctx.signal` aborts, at the end of the `settle` stage. */
  observe?(ctx: RunContext): Promise<void>;
  /** Runs once after the traffic has settled, while the nodes are still up, so that you can query them. */
  collect?(ctx: RunContext): Promise<void>;
  /**
   * Returns the judgement, of which only `outcome` and `summary` are required. `judge` must use only its argument, so
   * that the command `recheck` can judge a recorded run again.
   */
  judge(evidence: Evidence): OwnJudgement;
}

/**
 * A check's request to extend the run, because nodes may be broken but the evidence doesn't prove it yet. `nodes` is
 * empty if the check suspects no node and only needs more time.
 */
export interface Suspicion {
  readonly nodes: readonly string[];
  /** The longest time for which the run should go on to find out, in ms. */
  readonly forMs: number;
  /** Set if the run should continue for this suspicion even after all its steps have passed. */
  readonly alsoAfterSteps?: true;
}

/** How a step ends a node. A kill often has to come at an exact moment, so checks must not wait before it. */
export type StopKind = "stop" | "kill";

/** An object schema whose keys are the option names. Authors can also write a key that ends in `Ms` as a duration. */
export type OptionsSchema = v.GenericSchema & { readonly entries: v.ObjectEntries };

/**
 * Converts a duration of the run to the value that a scenario's author must write to get it. The two differ because a
 * profile such as `fast` scales all durations.
 */
export type AsWritten = (durationMs: number) => number;

/** A property of a check, for code that treats some checks specially. */
export type Trait =
  /** The check detects a slow or stuck network, which may be a symptom of another check's failure. */
  | "seesSymptoms"
  /**
   * The check reports whether the run reached a certain state of the network. If the check also has the trait
   * `hasSeveralStates`, each of its metrics stands for one such state.
   */
  | "namesStates"
  | "hasSeveralStates"
  /** The check judges single cases, so the rest of the run can't undo a violation, unless that is only a delay. */
  | "judgesEachCase"
  /** A violation ends what the check examines. It takes no known bugs, because they would hide the rest. */
  | "stopsAtViolation"
  | "forbidsExits"
  | "readsPanics"
  | "limitsMetrics"
  | "limitsLag"
  | "limitsRate"
  | "runsQueries"
  | "matchesLogs"
  /** The check requires each transaction to pay the minimum fee, computed from our own gas costs. */
  | "judgesFees";

/** A built-in check. Only `judge` is required. The optional parts serve planning, observing and reporting. */
export interface ExpectationKind<Schema extends OptionsSchema = OptionsSchema, Options = v.InferOutput<Schema>> {
  readonly kind: string;
  /** Text that completes "It passes if". The manual lists it, and `plan` prints it unless the check has `describe`. */
  readonly rule: string;
  /** The kinds of violation and warning that it reports, in the order in which `explain` lists them. */
  readonly rules?: Rules;
  /** Schema of its options, with their defaults. Unless their type says otherwise, functions get checked options. */
  readonly options: Schema;
  /**
   * When a plan gets this check automatically: always, with node control, with wallets, with several programs, with the
   * workload that adds the check, or only on request. A scenario can request any check, unless the check belongs to a
   * workload that the scenario lacks.
   */
  readonly comes: "always" | "with-control" | "with-wallets" | "with-programs" | "with-workload" | "on-request";
  /** True if the check judges the blockchain. It then can't be used with nodes that have no blockchain. */
  readonly needsChain: boolean;
  /**
   * True if a stalled or overloaded machine can make the check fail. Ignored if a judgement has `violations` whose
   * rules lack `isWholeCheck`, because the run then decides for each violation separately.
   */
  readonly dependsOnPace: boolean;
  readonly traits?: readonly Trait[];
  readonly planning?: Planning<Options>;
  readonly observing?: Observing<Options>;
  /** Returns the judgement. It must use only the evidence, so that `recheck` can judge again. */
  judge(evidence: Evidence, options: Options): Judgement;
  readonly results?: Results<Options>;
}

/** The parts of a check that describe and validate a plan before the run. */
interface Planning<Options> {
  /** Returns the lines that `plan` prints for it. */
  describe?(options: Options, plan: Plan, forecast: Forecast): readonly string[];
  /**
   * Finds problems with its options in this plan.
   * @param nodeKind the metrics that the plan's nodes are known to have
   */
  object?(options: Options, plan: Plan, forecast: Forecast, nodeKind?: NodeKind): readonly ValidationError[];
  /** Warns about valid settings that may give misleading results. Paths are relative to the plan's root. */
  warn?(
    options: Options,
    plan: Plan,
    forecast: Forecast,
    nodeKind: NodeKind,
    asWritten: AsWritten,
  ): readonly ValidationError[];
  /**
   * Returns default options that depend on the plan's chain, and that replace the defaults of the schema. The plan
   * hasn't been validated yet when this is called.
   */
  defaults?(plan: Plan, nodeKind: NodeKind): Readonly<Record<string, Json>>;
  /**
   * The values to assume for options that older plans lack. Needed where today's defaults would change the verdicts of
   * those runs.
   */
  readonly formerly?: Readonly<Record<string, Json>>;
  /** Returns true if the option at this dotted path is a wall-clock duration, which profiles don't scale. */
  isMachineTime?(options: PlannedComponent["options"], path: string): boolean;
  /**
   * Returns why the check can't judge a network that the run only attaches to, or null if it can. The text continues a
   * sentence that starts with the check's name.
   */
  whyNotAttached?(means: AttachMeans): string | null;
  /** Returns why an option can't change after the run; null if it can. @param path the option's path */
  whyFixed?(path: readonly string[]): Pick<ValidationError, "message" | "hint"> | null;
  /**
   * Returns the highest probability that healthy nodes fail the check by chance. Every statistical check needs this.
   */
  falseAlarm?(options: Options, plan: Plan): number;
  /**
   * Returns the probabilities of a false alarm and of catching a slow chain that the check guarantees. Only for checks
   * that judge how fast the chain grows.
   */
  pacePromise?(options: Options): { readonly falseAlarm: number; readonly power: number };
  /**
   * Returns true if the user wrote a limit that a lighter load could meet more easily, or miss. The planned load is
   * then never lowered to suit the nodes.
   */
  dependsOnLoad?(options: Options): boolean;
  /** Names a limit whose default gets the benefit of a doubt. The same value doesn't, if the user wrote it. */
  readonly lenientDefault?: string;
}

/** The parts of a check that record evidence while the nodes run, and that lengthen or shorten the run. */
interface Observing<Options> {
  /** `observe` and `collect` work as in {@link Expectation}. */
  observe?(ctx: RunContext, options: Options): Promise<void>;
  collect?(ctx: RunContext, options: Options): Promise<void>;
  /**
   * Records evidence from a node that a step is about to stop, because the node's current state will be gone when
   * `collect` runs.
   */
  lookBeforeStop?(ctx: RunContext, node: RunningNode, stop: StopKind): Promise<void>;
  /** Runs after the nodes' last stop, when their logs are complete. */
  readLogs?(ctx: RunContext, options: Options): void;
  /**
   * Creates a predicate that is called once for each event of a live run. If it returns true, the run soon judges this
   * check, and ends early if the check has failed. Only for checks whose failure no later event can undo.
   */
  alarm?(): (event: RunEvent) => boolean;
  /**
   * Returns the nodes that look faulty but need more evidence. The run then extends the judged window, and asks again.
   */
  suspects?(evidence: Evidence, options: Options): Suspicion | null;
  /** Set if the check judges final blocks, so that the run has to wait until the last blocks with traffic are final. */
  readonly awaitsFinality?: true;
  /** Set if the check judges how nodes stop. The run then stops the nodes before it judges the check. */
  readonly judgesStops?: true;
  /** Set if the check needs every planned slot, so that the settle stage must not end early. */
  readonly countsSlots?: true;
}

/** The parts of a check that reports, thresholds and searches use to read its judgement. */
interface Results<Options> {
  /** Returns the names of its numeric metrics, which thresholds can limit. */
  figures?(options: Options): readonly string[];
  /**
   * Returns the bounds of the metrics that aren't exact, because they come from polls, samples or rounding. A threshold
   * takes any other metric as exact.
   */
  measure?(evidence: Evidence, window: Window, options: Options): Readonly<Record<string, Measured | undefined>>;
  /** Returns the samples behind its latency metrics, so that thresholds can limit any percentile of them. */
  latencies?(evidence: Evidence, window: Window): readonly Sample[];
  /** Pairs the metrics of a judgement with their limits. Absent if the expectation has no numeric limits. */
  margins?(judgement: Judgement): readonly Margin[];
  /**
   * Further sections of the run's history in which the diagnosis looks for the cause of a failure, besides the sections
   * that `margins` names.
   */
  readonly topics?: readonly Topic[];
  /**
   * Names the ways in which the check has failed, if the limits that it broke don't tell them apart. When a search
   * shrinks a failing scenario, the smaller scenario must fail in the same ways.
   */
  kindsOfViolation?(judgement: Judgement, recorded: Pick<Evidence, "plan" | "events">): readonly string[];
  /**
   * Returns true if a judgement is inconclusive only because the run tested less than was planned. A search for bugs
   * then still counts the run.
   */
  testedLess?(judgement: Judgement): boolean;
  /**
   * Says what the user can do if the check was not judged. Every check that can stay "not judged" needs this, because
   * the planner records only for these checks that the user named them.
   */
  readonly toJudge?: string;
  /** Returns true if a pass covers only a part of the rule, which isn't enough for a check that the user named. */
  isPartial?(judgement: Judgement, plan: Plan): boolean;
}
