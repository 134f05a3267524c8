import type { SeenEvent } from "./chain.ts";

/** A transaction or blob that a workload's load generator scheduled. Times are in ms on the run's clock. */
export interface Start {
  readonly workload: string;
  /** Position in the workload's schedule, from 0. */
  readonly n: number;
  /** The time at which it was due. */
  readonly intended: number;
  /** The time at which it was first sent; null if it never was. */
  readonly startedAt: number | null;
  /** The reason why the generator skipped it, if it did. */
  readonly missed: string | null;
  /** The nodes that it was submitted to, in order. */
  readonly askedOf: readonly string[];
  /** The canonical block that contains it when the window closes. */
  readonly block: SeenEvent | null;
}

/** A history that a fold is still filling in. */
export type Draft<Life> = { -readonly [K in keyof Life]: Life[K] };

/** By default, a run is inconclusive if a generator missed or delayed more than this percentage of its starts. */
export const MAX_UNHEALTHY_PERCENT = 1;

/** Returns the time from the scheduled start until an observer first saw its block. */
export function latencyOf({ block, intended }: Start): number {
  return (block?.t ?? intended) - intended;
}
