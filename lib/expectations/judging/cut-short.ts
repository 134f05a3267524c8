import type { EventOf, RunEvent } from "../../model/events/events.ts";
import type { ExpectationKind } from "../../model/expectation.ts";
import type { Judgement, Violation } from "../../model/verdict.ts";
import { notJudged, undecided } from "./judgements.ts";

/**
 * Cancels a check's result if the run ended early and the check needed the rest of it. A pass is kept. So is a failure
 * that doesn't depend on timing, or that exceeded its time limit before the run ended.
 * @param stillFails false if, judged with other options, the failure that ended the run is no longer a failure
 */
export function cutShort(judgement: Judgement, cut: EventOf<"window.cut">, stillFails: boolean): Judgement {
  const { outcome, violations = [], figures } = judgement;
  const isComplete = ({ lateSinceMs, atMs = cut.t }: Violation) => lateSinceMs === undefined || atMs < cut.t;
  if (outcome === "passed" || (outcome === "failed" && violations.some(isComplete))) return judgement;
  const why = `the run ended early, because ${cut.expectation} had failed`;
  return stillFails ? notJudged(why, figures) : { ...undecided(why), figures };
}

/**
 * Keeps only the failures that the rest of an interrupted run couldn't have undone: crashes and broken rules.
 * @param check absent for a custom expectation, which may count on a whole run
 */
export function cutOff(
  judgement: Judgement,
  check: ExpectationKind | undefined,
  events: readonly RunEvent[],
): Judgement {
  const { outcome, violations = [], figures } = judgement;
  const rings = check?.observing?.alarm?.();
  if (outcome === "passed" || (outcome === "failed" && rings && events.some(rings))) return judgement;
  const lasting = violations.filter(({ lateSinceMs }) => lateSinceMs === undefined);
  if (outcome !== "failed" || !lasting[0] || !check?.results?.hasKnownFaults)
    return notJudged("the search ended before the run", figures);
  if (lasting.length === violations.length) return judgement;
  return { ...judgement, summary: lasting[0].text, violations: lasting };
}

/** Returns true if a run was judged although its search had interrupted it. */
export function wasCutOff(events: readonly RunEvent[]): boolean {
  return events.some((event) => event.type === "window.cut" && event.expectation === undefined);
}
