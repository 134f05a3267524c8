/** The node states that can determine when a fault starts. */

import * as v from "valibot";
import { nearestOrAll } from "../../plan/nearest.ts";
import { isNot, type Read } from "../../plan/read.ts";

/** The states of a target that a fault with the option `when` can wait for. */
const AWAITED = ["downloading", "proposed", "finalized", "epoch-change"] as const;
/**
 * The values of `when` that only a kill supports. The kill doesn't wait for these states, but brings them about itself.
 */
const OF_KILLS = ["stopping", "writing"] as const;
export const MOMENTS = [...AWAITED, ...OF_KILLS];

export type AwaitedMoment = (typeof AWAITED)[number];
/** A value of a fault's option `when`: the state that the target must be in when the fault starts. */
export type Moment = "downloading" | "proposed" | "finalized" | "epoch-change" | "stopping" | "writing";

/**
 * A fault that has `when` but no start time begins to wait for its target's state this many ms after the workloads
 * start.
 */
export const FIRST_WAIT_MS = 1_000;

export const when = { key: "when", schema: v.optional(v.picklist(MOMENTS)), read: readMoment } as const;

function readMoment(call: string, value: unknown): Read<Moment> {
  const moment = MOMENTS.find((one) => one === value);
  return moment ? { value: moment } : isNot(call, value, "a state of a node", nearestOrAll(String(value), MOMENTS));
}

export interface Timed {
  readonly kind: string;
  readonly when?: Moment | undefined;
}

/**
 * Returns the state of its target that a fault waits for; undefined if the fault simply starts at its scheduled time.
 */
export function awaitedBy(fault: Timed | undefined): AwaitedMoment | undefined {
  return AWAITED.find((moment) => moment === fault?.when);
}

/** Describes each value of a fault's option `when`, for the output of `nomos-run plan`. */
export const MOMENT_TEXTS: Readonly<Record<Moment, string>> = {
  downloading: "while it downloads the chain",
  proposed: "just after it proposed a block",
  finalized: "once it has a final block",
  "epoch-change": "at a change of epoch",
  stopping: "while it stops",
  writing: "between a write and its messages",
};
