import type { RunEvent } from "../../events/events.ts";
import type { Evidence } from "../../expectation.ts";
import { between, type Measured } from "../measured.ts";
import { firstSeenAt, timeMade } from "./applied.ts";
import type { SeenEvent } from "./chain.ts";
import type { Window } from "./window.ts";

/** A transaction or blob that a workload's load generator scheduled. Times are in ms on the run's clock. */
export interface Start {
  readonly workload: string;
  /** Position in the workload's schedule, from 0. */
  readonly n: number;
  /** The time at which the send was due. */
  readonly intended: number;
  /** Time of the first attempt to send; null if there was none. */
  readonly startedAt: number | null;
  /** Why the generator skipped the send; null if it did not. */
  readonly missed: string | null;
  /** Set if it was skipped or late because no wallet or channel was free. Older runs didn't record that. */
  readonly wasBlocked?: true;
  /** The nodes that were tried, in order. */
  readonly askedOf: readonly string[];
  /** The canonical block that contains the transaction or blob when the window closes. */
  readonly block: SeenEvent | null;
}

/** A history that a fold is still filling in. */
export type Draft<Life> = { -readonly [K in keyof Life]: Life[K] };

/** By default, a run is inconclusive if a generator missed or delayed more than this percentage of its sends. */
export const MAX_UNHEALTHY_PERCENT = 1;

/** Returns the time from the scheduled send until the including block was first seen. */
export function latencyOf({ block, intended }: Start, events: readonly RunEvent[]): number {
  return block ? firstSeenAt(events, block) - intended : 0;
}

/** Returns the time until inclusion with its bounds. A node had the block at some time after it was made. */
export function measureLatency(life: Start, evidence: Pick<Evidence, "events" | "plan">, window: Window): Measured {
  const value = latencyOf(life, evidence.events);
  const made = life.block && timeMade(evidence, window, life.block);
  return between(Math.max(0, (made?.least ?? 0) - life.intended), value, value, made?.blur ?? "polled");
}
