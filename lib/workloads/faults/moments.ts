/** The node states that can determine when a fault starts. */

import * as v from "valibot";
import { nearestOrAll } from "../../plan/nearest.ts";
import { isNot, type Read } from "../../plan/read.ts";

/** The moments that a fault can wait for. */
const AWAITED = ["downloading", "proposed", "finalized", "epoch-change"] as const;
/** The moments that a kill causes by itself. */
const OF_KILLS = ["stopping", "writing"] as const;
export const MOMENTS = [...AWAITED, ...OF_KILLS];

export type AwaitedMoment = (typeof AWAITED)[number];
/** A state of a fault's target. */
export type Moment = "downloading" | "proposed" | "finalized" | "epoch-change" | "stopping" | "writing";

/** A fault with `when` but no start time begins to wait for its moment at this time of the drive, in ms. */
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

/** Returns the moment that a fault waits for; undefined if it starts on time. */
export function awaitedBy(fault: Timed | undefined): AwaitedMoment | undefined {
  return AWAITED.find((moment) => moment === fault?.when);
}

/** Describes a moment for `nomos-run plan`. */
export const MOMENT_TEXTS: Readonly<Record<Moment, string>> = {
  downloading: "while it downloads the chain",
  proposed: "just after it proposed a block",
  finalized: "once it has a final block",
  "epoch-change": "at a change of epoch",
  stopping: "while it stops",
  writing: "between a write and its messages",
};
