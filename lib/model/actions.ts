/**
 * An action is one request or ledger operation that a workload sends to a node, such as a payment or a malformed API
 * request. Actions are plain data, so a scenario can list them.
 */

import * as v from "valibot";

/** The start time and the target node of an action. */
export interface Placed {
  /**
   * When the action starts, in ms since the workloads began. Without it, the action starts when all earlier actions are
   * over.
   */
  readonly atMs?: number | undefined;
  /** The node that gets the action; by default the first node. */
  readonly node?: string | undefined;
}

/** An action of any workload. */
export type Action = Placed & { readonly [field: string]: string | number | undefined };

/**
 * The outcomes of an action. `done`: the nodes accepted all that they should. `refused`: a node refused a request.
 * `unknown`: an answer didn't come, or the action couldn't go on. `not-started`: it sent nothing.
 */
export const OUTCOMES = ["done", "refused", "unknown", "not-started"] as const;
export type Outcome = (typeof OUTCOMES)[number];

export const actionSchema: v.GenericSchema<unknown, Action> = v.record(v.string(), v.union([v.string(), v.number()]));

/** Returns the list of actions in a workload's options; undefined if the workload generates them at a rate. */
export function listedActions(options: object): readonly Action[] | undefined {
  return "actions" in options ? (options.actions as readonly Action[] | undefined) : undefined;
}
