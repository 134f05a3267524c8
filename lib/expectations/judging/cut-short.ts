import type { EventOf } from "../../model/events/events.ts";
import type { Judgement, Violation } from "../../model/verdict.ts";
import { notJudged, undecided } from "./judgements.ts";

/**
 * Withdraws a judgement that lacked the rest of a run which ended early. Passes stay, and so do proofs and the lateness
 * that had broken its limit before the end.
 * @param stillFails false if other options have taken away the failure that ended the run
 */
export function cutShort(judgement: Judgement, cut: EventOf<"window.cut">, stillFails: boolean): Judgement {
  const { outcome, violations = [], figures } = judgement;
  const isComplete = ({ lateSinceMs, atMs = cut.t }: Violation) => lateSinceMs === undefined || atMs < cut.t;
  if (outcome === "passed" || (outcome === "failed" && violations.some(isComplete))) return judgement;
  const why = `the run ended early, because ${cut.expectation} had failed`;
  return stillFails ? notJudged(why, figures) : { ...undecided(why), figures };
}
