/** An action is one thing that a workload does to a node, as a value: an operation or an odd request. */

import * as v from "valibot";

/** When an action begins, and at which node. */
export interface Placed {
  /** Counted from the start of the drive. Without it, the action begins when all earlier ones are over. */
  readonly atMs?: number | undefined;
  /** By default the first node. */
  readonly node?: string | undefined;
}

/** An action of any workload. */
export type Action = Placed & { readonly [field: string]: string | number | undefined };

/**
 * `done`: the nodes took all that they had to take. `refused`: a node refused a request. `unknown`: an answer didn't
 * come, or the action couldn't go on. `not-started`: it sent nothing.
 */
export const OUTCOMES = ["done", "refused", "unknown", "not-started"] as const;
export type Outcome = (typeof OUTCOMES)[number];

export const actionSchema: v.GenericSchema<unknown, Action> = v.record(v.string(), v.union([v.string(), v.number()]));

/** Returns the list of a workload's options. It is undefined if the workload draws its actions at a rate. */
export function listedActions(options: object): readonly Action[] | undefined {
  return "actions" in options ? (options.actions as readonly Action[] | undefined) : undefined;
}
