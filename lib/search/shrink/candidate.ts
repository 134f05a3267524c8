import type { Plan } from "../../model/plan.ts";
import type { ResolvedPlan } from "../../plan/resolve.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import type { Failure } from "../triage/failure.ts";

/**
 * A smaller scenario, with the name of its change. The name stays the same after other changes, so a round can avoid
 * trying a change twice.
 */
export type Candidate = readonly [change: string, document: WrittenDocument];

/** One way to make a scenario smaller. It lists its largest changes first. */
export type Cut = (document: WrittenDocument, resolved: ResolvedPlan, failure: Failure) => Iterable<Candidate>;

/** Yields a list, then its halves, its quarters and so on. Later parts come first. */
export function* partsOf<T>(items: readonly T[]): Generator<readonly T[]> {
  for (let size = items.length; size > 0; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    for (let end = items.length; end > 0; end -= size) yield items.slice(Math.max(0, end - size), end);
  }
}

/** Returns the unit to which times are rounded for this chain, in ms. */
export function unitOf({ consensus }: Plan): number {
  return consensus.slotMs < 1_000 ? 200 : 1_000;
}
