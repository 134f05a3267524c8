import { CodedError, must } from "../core/errors.ts";
import type { Capability } from "../model/backend/capability.ts";
import type { KubernetesSettings } from "../model/backend/kubernetes.ts";
import type { Expectation } from "../model/expectation.ts";
import type { ChainDefinition } from "../model/node/chain-definition.ts";
import type { Consensus } from "../model/node/node-chain.ts";
import type { Json, NodeEnv, NodeLimits, Observability, Plan, PlannedProgram } from "../model/plan.ts";
import type { ServiceCode } from "../model/service.ts";
import type { Task } from "../model/task.ts";
import type { Workload } from "../model/workload.ts";
import type { Marks } from "./marks.ts";
import type { Problem } from "./problem.ts";
import { problemText } from "./problem.ts";
import type { CustomNodeKind } from "./topology/custom-node-kind.ts";

export type JsonObject = { readonly [key: string]: Json };

/** Settings of custom workloads and checks. */
interface CustomPart {
  /**
   * Your own options, as plain JSON. `--profile fast` shortens each number whose key ends in `Ms`, unless `unscaled`
   * lists the key.
   */
  readonly options?: JsonObject;
  /** Options that profiles must not scale because they are wall-clock durations, such as a request's `timeoutMs`. */
  readonly unscaled?: readonly string[];
  /**
   * The names of the metrics that your code records with `ctx.metric`. A metric's name starts with a letter, and
   * consists of letters, digits and underscores.
   */
  readonly metrics?: readonly string[];
}

/** A custom workload. Its context type omits the faults, because their type is defined in a higher layer. */
export interface WrittenWorkload extends Omit<Workload, "resend">, CustomPart {
  /** Capabilities that the backend and the node kind must have; checked before the run starts. */
  readonly needs?: readonly Capability[];
  /** Returns the checks that are added to the scenario together with the workload. */
  expectations?(): readonly CustomExpectation[];
}

/** A custom check. Its `options` are part of the plan, so `--set` can change them. */
export interface CustomExpectation extends Expectation, CustomPart {
  /**
   * Set by `sometimes`. The check only asks that a state is reached, so in a search it needs to pass in just one trial.
   */
  readonly isState?: true;
}

/** The custom code that a scenario file supplies, by name. */
export interface Customs {
  readonly workloads: ReadonlyMap<string, WrittenWorkload>;
  readonly expectations: ReadonlyMap<string, CustomExpectation>;
  /** Tasks that the scenario passes to `.setup`, or that a file next to it exports. */
  readonly tasks: ReadonlyMap<string, Task>;
  /** The custom node kind; absent if the nodes are of a built-in kind. */
  readonly nodeKind?: CustomNodeKind | undefined;
  readonly services?: ReadonlyMap<string, ServiceCode>;
  /** The function that was passed to `.steps`. The type of its argument is defined in a higher layer. */
  readonly steps?: ((steps: never) => Promise<unknown>) | undefined;
}

/** A workload or expectation as the author wrote it: no defaults, and unscaled durations in ms. */
export interface WrittenComponent {
  readonly kind: string;
  readonly name: string;
  readonly options: JsonObject;
  readonly metrics?: string[];
  /** Options that no profile scales; absent if there are none. */
  readonly unscaled?: string[];
  readonly custom: boolean;
}

type Range = readonly [least: number, most: number];

/** The options of `exploreWith`. They aren't part of the plan. */
export interface SearchBounds {
  readonly nodes?: Range;
  readonly layouts?: readonly Layout[];
  readonly stakes?: Range;
  readonly load?: Range;
  readonly faults?: readonly string[];
  readonly faultCount?: Range;
}

/** The settings that the scenario file makes, before defaults, flags and environment variables are applied. */
export interface WrittenDocument {
  readonly name: string;
  readonly seed: string | null;
  readonly durationMs: number | null;
  readonly topology: {
    readonly layout: Layout;
    readonly validators: number;
    readonly executors: number;
    /** The stake of each node, by its index among all nodes, validators first. */
    readonly stakes: Readonly<Record<number, number>>;
    readonly configPatches: Readonly<Record<number, Json>>;
    /** Limits on the resources of each node. */
    readonly limits: NodeLimits;
    readonly startedBySteps?: true;
    readonly sharedStake?: true;
  };
  readonly consensus: Readonly<Partial<Consensus>>;
  readonly chain?: ChainDefinition;
  readonly programs?: readonly WrittenProgram[];
  readonly nodeEnv?: NodeEnv;
  readonly wallets: Plan["wallets"];
  readonly services?: Plan["services"];
  /** The path of the snapshot to start from. */
  readonly snapshot?: string;
  readonly nodeControl: boolean;
  readonly allowed?: readonly Capability[];
  readonly observability: Observability;
  readonly kubernetes?: Partial<KubernetesSettings>;
  readonly workloads: readonly WrittenComponent[];
  readonly expectations: readonly WrittenComponent[];
  /** Tasks to run before deployment, by name, with options as text. */
  readonly setup: readonly { readonly task: string; readonly options: Readonly<Record<string, string>> }[];
  /** Expectations switched off, by name. */
  readonly without: readonly string[];
  readonly knownFaults?: Plan["knownFaults"];
  readonly failOnKnownFaults?: true;
  /** Set if the scenario needs real proofs. */
  readonly proofs?: "real";
  readonly explore?: SearchBounds;
}

/** A global symbol, so that plans from another copy of this module are recognised. */
const WRITTEN = Symbol.for("nomos-run.written-plan");

/** The result of `build()`, which scenario files export. Everything except `customs` can be serialised. */
export interface WrittenPlan<Wallets extends object = object> {
  /** Exists only as a type, which gives `deploy` the names of the plan's wallets. */
  readonly wallets?: Wallets;
  readonly [WRITTEN]: 1;
  /** The scenario as plain data. */
  readonly document: WrittenDocument;
  /** The source line (`file:line`) of each part, by dotted path in the plan. The empty path is the scenario itself. */
  readonly sites: ReadonlyMap<string, string>;
  /** Warnings about the way a value was written, by dotted path in the plan. */
  readonly warnings?: ReadonlyMap<string, Problem>;
  /** The scenario's own code, such as custom workloads and checks. */
  readonly customs: Customs;
  /** The scenario's title and tags, and the conditions under which it is skipped or expected to fail. */
  readonly marks?: Marks;
  readonly [REFUSED]?: RefusedPlan;
}

/** Brands the builder's result, so that `isWrittenPlan` recognises it. */
export function writtenPlan(parts: Omit<WrittenPlan, typeof WRITTEN>): WrittenPlan {
  return Object.freeze({ [WRITTEN]: 1 as const, ...parts });
}

/** Returns true if `value` was made by `build()`. */
export function isWrittenPlan(value: unknown): value is WrittenPlan {
  return typeof value === "object" && value !== null && (value as { [WRITTEN]?: unknown })[WRITTEN] === 1;
}

export type Source = NonNullable<PlannedProgram["source"]>;

export interface WrittenProgram {
  readonly name: string;
  readonly source?: Source | undefined;
  readonly patch?: JsonObject | undefined;
  readonly embeddedPatch?: JsonObject | undefined;
  readonly mayBeTwin?: true;
  readonly nodes: readonly string[];
}

export type Layout = Plan["topology"]["layout"];

/** What remains usable of a plan after `build()` refused it. */
export interface RefusedDraft {
  /** The plan without the refused values. */
  readonly written: WrittenPlan;
  /** Paths of the refused values. Checks must not rely on these parts of the plan. */
  readonly wrong: readonly string[];
}

/** An error that lists all problems of a plan together. */
export class RefusedPlan extends CodedError {
  readonly what: string;
  readonly problems: readonly Problem[];
  readonly draft: RefusedDraft | undefined;

  /**
   * @param what the refused input: `the plan "chaos"`, `the environment`
   * @param draft allows further checks that depend on flags, backend and node kind
   */
  constructor(what: string, problems: readonly Problem[], draft?: RefusedDraft) {
    const count = problems.length === 1 ? "1 problem" : `${problems.length} problems`;
    super("NR-PLAN-REFUSED", [`${what} was refused: ${count}`, ...problems.map(problemText)].join("\n"));
    this.name = "RefusedPlan";
    this.what = what;
    this.problems = problems;
    this.draft = draft;
  }
}

/** Merges one or more refusals into a single one, without duplicate problems. */
export function allRefused(refused: readonly RefusedPlan[]): RefusedPlan {
  const whats = [...new Set(refused.map(({ what }) => what))];
  const problems = new Map(refused.flatMap((one) => one.problems.map((problem) => [problemText(problem), problem])));
  const what = whats.length === 1 ? must(whats[0], "what was refused") : `each of ${whats.length} plans`;
  return new RefusedPlan(what, [...problems.values()]);
}

/**
 * The property key for the error of a plan that `build()` rejected. It is a global symbol, so that other copies of this
 * module can read it.
 */
const REFUSED = Symbol.for("nomos-run.refused-plan");

/** Returns a placeholder for a plan that `build()` refused. The error appears only if a user chooses this plan. */
export function refusedPlan(written: WrittenPlan, refusal: RefusedPlan): WrittenPlan {
  return Object.freeze({ ...written, [REFUSED]: refusal });
}

/** Returns the reason why `build()` refused an exported plan; undefined if the plan can be used. */
export function refusalOf(plan: WrittenPlan): RefusedPlan | undefined {
  return plan[REFUSED];
}
