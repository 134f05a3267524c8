import { getOrMake } from "../../../core/get-or-make.ts";
import type { RunEvent } from "../../events/events.ts";

/**
 * Makes a fold run once for each list of events and each `untilSeq`, however many checks ask for it. Events are only
 * ever appended, so a result holds until the list grows. Callers share the result, and must not change it.
 */
export function shared<Result>(
  fold: (events: readonly RunEvent[], untilSeq: number) => Result,
): (events: readonly RunEvent[], untilSeq?: number) => Result {
  const known = new WeakMap<readonly RunEvent[], { readonly length: number; readonly results: Map<number, Result> }>();
  return (events, untilSeq = Number.POSITIVE_INFINITY) => {
    const { length } = events;
    const last = known.get(events);
    const results = last?.length === length ? last.results : new Map<number, Result>();
    known.set(events, { length, results });
    return getOrMake(results, untilSeq, () => fold(events, untilSeq));
  };
}
