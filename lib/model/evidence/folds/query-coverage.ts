import type { EventOf } from "../../events/events.ts";
import type { Window } from "./window.ts";

/** The pause between an answer and the next query. */
export const QUERY_INTERVAL_MS = 1_000;
/** A query times out after 5 s. A much longer gap between answers means that no query was running. */
const LONGEST_CYCLE_MS = QUERY_INTERVAL_MS + 6_000;

/** How long one query had each kind of answer during the judged window, in ms. */
export interface QueryCoverage {
  readonly wholeMs: number;
  /** Time without a complete answer: the server was silent, reported an error, or said that data was missing. */
  readonly blindMs: number;
  /** Time in which the server returned a result, complete or not. */
  readonly answeredMs: number;
  /** The part of that time in which the result had a value. */
  readonly valuedMs: number;
}

/** Weights each answer by the time since the previous one, because a timeout takes six times as long as a success. */
export function foldQueryCoverage(
  answers: readonly EventOf<"promql.answered">[],
  { openedAt, closedAt }: Pick<Window, "openedAt" | "closedAt">,
): QueryCoverage {
  const sums = { completeMs: 0, answeredMs: 0, valuedMs: 0 };
  for (const [i, { t, values, error }] of answers.entries()) {
    const before = Math.min(LONGEST_CYCLE_MS, Math.max(0, t - Math.max(openedAt, answers[i - 1]?.t ?? 0)));
    // Extend the last answer to the end of the window, because the window may close before the next query has been
    // answered.
    const after = i === answers.length - 1 ? Math.min(2 * QUERY_INTERVAL_MS, closedAt - t) : 0;
    const hasValue = Object.keys(values).length > 0;
    if (error === null) sums.completeMs += before + after;
    if (error === null || hasValue) sums.answeredMs += before + after;
    if (hasValue) sums.valuedMs += before + after;
  }
  const wholeMs = closedAt - openedAt;
  const blindMs = Math.max(0, wholeMs - sums.completeMs);
  return { wholeMs, blindMs, answeredMs: sums.answeredMs, valuedMs: sums.valuedMs };
}
