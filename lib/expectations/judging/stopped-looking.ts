import type { RunEvent } from "../../model/events/events.ts";
import type { Judgement } from "../../model/verdict.ts";
import { conclude } from "./judgements.ts";

/** Returns true if an expectation failed to record some of its evidence. */
export function hasStoppedLooking(events: readonly RunEvent[], expectation: string): boolean {
  return events.some((event) => event.type === "warning" && event.observer === expectation);
}

/**
 * Withdraws the pass of an expectation that stopped recording, because the missing evidence might have shown a failure.
 */
export function unlessBlind(judgement: Judgement, events: readonly RunEvent[], expectation: string): Judgement {
  if (judgement.outcome !== "passed" || !hasStoppedLooking(events, expectation)) return judgement;
  const { notJudged: _notJudged, ...rest } = judgement;
  return { ...rest, ...conclude(false, "it stopped looking, so it can't pass", judgement.summary) };
}
