/** Says how exactly a run knows its figures. */

import type { Plan } from "../plan.ts";
import { runsIn } from "../traits.ts";

/** The reason why a figure isn't known exactly. */
export type Blur = "polled" | "streamed" | "sampled" | "ended" | "ticks" | "unanswered" | "inferred" | "anonymous";

/** A figure, and the range in which the truth lies. A bound is infinite if the evidence gives none. */
export interface Measured {
  readonly value: number;
  readonly least: number;
  readonly most: number;
  readonly blur?: Blur | undefined;
}

/** A value that contributes to a percentile. */
export interface Sample extends Measured {
  /** Describes where and when the sample was taken. */
  readonly of: string;
  /** The node that received the block, or that first accepted the transaction or blob. */
  readonly node?: string | undefined;
}

export function exactly(value: number): Measured {
  return { value, least: value, most: value };
}

/** Returns a figure whose range is widened to hold its value, so that a limit can't contradict what reports show. */
export function between(least: number, value: number, most: number, blur: Blur | undefined): Measured {
  return { value, least: Math.min(least, value), most: Math.max(most, value), blur };
}

/**
 * Returns the pause between two requests to one node: a fifth of a slot, between 25 and 400 ms. It is longer for large
 * networks, so that the runner sends at most 250 requests a second.
 * @param isAwaited true if a scripted test waits for changes in the nodes' tips. The pause is then at most 100 ms
 */
export function feedIntervalMs(slotMs: number, nodes: number, isAwaited = false): number {
  return Math.max(25, Math.min(isAwaited ? 100 : 400, slotMs / 5), nodes * 4);
}

/** The time that the requests of one poll may take. Longer delays are trouble of the machine, or a slow node. */
const REQUESTS_MS = 100;
/** The time that a line of a stream may take from a node to the runner's clock. */
const LINE_MS = 100;

/** Returns how long after a change of a node's chain a poll may show it. */
export function pollGapMs({ consensus, topology }: Plan): number {
  return feedIntervalMs(consensus.slotMs, topology.nodes.length) + REQUESTS_MS;
}

/** Returns how long after a change of a node's chain its stream may show it. */
export function streamGapMs({ deployer }: Plan): number {
  return runsIn(deployer, "virtual time") ? 0 : LINE_MS;
}

/** Returns the bounds of a time whose end a poll has shown. */
export function untilPolled(ms: number, plan: Plan): Measured {
  return between(Math.max(0, ms - pollGapMs(plan)), ms, ms, "polled");
}
