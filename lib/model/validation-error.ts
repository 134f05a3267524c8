import type { ErrorCode } from "../core/error-codes.ts";
import type { Json, Plan } from "./plan.ts";

/**
 * A problem found in a plan, before it is traced to a line, flag or variable. `path` is the dotted path of the field.
 * It is relative to the workload or expectation that reports the problem, or otherwise to the plan.
 */
export interface ValidationError {
  readonly code: ErrorCode;
  readonly path: string;
  /** What is wrong, including the value and the limit. */
  readonly message: string;
  /** How to fix the problem. */
  readonly hint: string;
  /**
   * Set if the fix requires different stakes. The problem is then ignored for a plan that takes its stakes from a
   * snapshot.
   */
  readonly needsOtherStakes?: true;
  /** Changes that together remove the problem and keep the meaning of the test. Without them, the plan is refused. */
  readonly fits?: readonly Fit[];
}

/** A change that adapts a plan to its nodes. */
export interface Fit {
  /** Dotted path of the field. It has the same base as the validation error's path, unless `fromRoot` is set. */
  readonly path: string;
  readonly fromRoot?: true;
  readonly to: Json;
  /** Set if the planner may make this change only while the field still has its default value. */
  readonly onlyDefault?: true;
  /**
   * Set if the planner may make this change only if the field wasn't set by the scenario, a flag or an environment
   * variable.
   */
  readonly onlyImplied?: true;
  /** The reason to show for the change, if the message of its validation error isn't suitable. */
  readonly reason?: string;
  /** Set if the change lightens or replaces the load. It isn't allowed if a limit of the scenario depends on the load. */
  readonly changesLoad?: true;
  /** For a change to several fields: the old value to show, and the function that makes the change. */
  readonly rewrite?: { readonly from: Json; apply(plan: Plan): Plan };
}
