/**
 * Decides whether a check's failure counts. The check has already left out the violations of known bugs.
 *
 * 1. A failure becomes inconclusive if trouble of the machine explains it.
 * 2. A pass becomes inconclusive if the check stopped recording its evidence.
 * 3. If the run ended early, a check that needed the rest of the run isn't judged.
 */

import type { EventOf, RunEvent } from "../../model/events/events.ts";
import { Excuses } from "../../model/evidence/judgement/excuses.ts";
import type { Evidence } from "../../model/expectation.ts";
import type { Judgement, Violation } from "../../model/verdict.ts";
import { BUILT_IN_EXPECTATIONS, hasTrait } from "../built-in.ts";
import { notJudged, undecided } from "./judgements.ts";
import { unlessBlind } from "./stopped-looking.ts";

interface Check {
  readonly kind: string;
  readonly custom?: boolean;
}

/** Returns a check's judgement as the run reports it. */
export function classify(
  judgement: Judgement,
  check: Check & { readonly name: string; readonly dependsOnPace: boolean },
  { events, judgementOf }: Pick<Evidence, "events" | "judgementOf">,
  excuses = new Excuses(events),
): Judgement {
  const violations = separateViolations({ ...judgement, ...check });
  const weighed = unlessBlind(excuses.weigh(judgement, check.dependsOnPace, violations ?? []), events, check.name);
  const cut = events.findLast((event) => event.type === "window.cut");
  if (!cut || cut.expectation === check.name || weighed.outcome === "passed") return weighed;
  if (cut.expectation === undefined) return cutOff(weighed, violations ?? [], check, events);
  // The early end can't have caused a failure that doesn't depend on timing, or that was complete by then.
  const isProof = violations ? violations.some((one) => isComplete(one, cut)) : !check.dependsOnPace;
  if (weighed.outcome === "failed" && isProof) return weighed;
  const why = `the run ended early, because ${cut.expectation} had failed`;
  // Judged with other options, the failure that ended the run may no longer be a failure.
  const stillFails = judgementOf(cut.expectation)?.outcome === "failed";
  return stillFails ? notJudged(why, weighed.figures) : { ...undecided(why), figures: weighed.figures };
}

/** Returns the violations that are weighed and traced one by one; undefined if the check has failed as a whole. */
export function separateViolations({ kind, custom, violations }: Judgement & Check): Judgement["violations"] {
  const rules = custom ? undefined : BUILT_IN_EXPECTATIONS.get(kind)?.rules;
  const separate = violations?.filter((one) => !rules?.[one.kind]?.isWholeCheck);
  return violations?.length && !separate?.length ? undefined : separate;
}

function isComplete({ lateSinceMs, atMs }: Violation, cut: EventOf<"window.cut">): boolean {
  return lateSinceMs === undefined || (atMs ?? cut.t) < cut.t;
}

/** Keeps only the failures that the rest of an interrupted run couldn't have undone: crashes and broken rules. */
function cutOff(judgement: Judgement, violations: readonly Violation[], check: Check, events: readonly RunEvent[]) {
  const rings = check.custom ? undefined : BUILT_IN_EXPECTATIONS.get(check.kind)?.observing?.alarm?.();
  const hasFailed = judgement.outcome === "failed";
  if (hasFailed && rings && events.some(rings)) return judgement;
  const lasting = violations.filter(({ lateSinceMs }) => lateSinceMs === undefined);
  if (!hasFailed || !lasting[0] || !hasTrait("judgesEachCase")(check))
    return notJudged("the search ended before the run", judgement.figures);
  if (lasting.length === violations.length) return judgement;
  return { ...judgement, summary: lasting[0].text, violations: lasting };
}

/** Returns true if a run was judged although its search had interrupted it. */
export function wasCutOff(events: readonly RunEvent[]): boolean {
  return events.some((event) => event.type === "window.cut" && event.expectation === undefined);
}
