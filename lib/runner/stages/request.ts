/** Finds what a scenario asked for, and its run didn't test. */

import { BUILT_IN_EXPECTATIONS } from "../../expectations/built-in.ts";
import type { RunEvent } from "../../model/events/events.ts";
import { foldProgramStarts } from "../../model/evidence/folds/programs.ts";
import type { Plan } from "../../model/plan.ts";
import { applyRequest, type Unmet } from "../../model/request.ts";
import type { Judgement } from "../../model/verdict.ts";
import { isRequested } from "../../plan/request.ts";
import type { JudgedExpectation } from "../record/judged.ts";

/** Makes the pass of a check inconclusive if the user asked for that check, and the run gave it too little to judge. */
export function requireEvidence(judged: JudgedExpectation, plan: Plan): JudgedExpectation {
  const check = plan.expectations.find(({ name }) => name === judged.expectation);
  if (judged.outcome !== "passed" || !check || !isRequested(check, BUILT_IN_EXPECTATIONS)) return judged;
  const results = check.custom ? undefined : BUILT_IN_EXPECTATIONS.get(check.kind)?.results;
  const lacksEvidence = judged.notJudged || results?.isPartial?.(judged, plan);
  const remedy = results?.toJudge ?? "give the check something to examine, or remove it";
  const unmet = lacksEvidence ? [{ why: `asked for, but not judged: ${judged.summary}`, remedy }] : [];
  const { verdict: outcome, why: summary } = applyRequest({ verdict: judged.outcome, why: judged.summary }, unmet);
  return outcome === "passed" ? judged : { ...judged, outcome, summary, notJudged: true };
}

/** Returns true if a check is inconclusive only because the user asked for it. */
export function isUnmet({ outcome, notJudged }: Judgement): boolean {
  return outcome === "inconclusive" && notJudged === true;
}

/** Returns the builds that the plan names, and that no node ran. */
export function unusedPrograms({ programs = [] }: Plan, events: readonly RunEvent[]): Unmet[] {
  const started = new Set(foldProgramStarts(events).map(({ program }) => program.name));
  return programs
    .filter(({ name }) => !started.has(name))
    .map(({ name }) => ({
      why: `no node ran the program ${name}`,
      remedy: "start a node with it, upgrade a node to it, or remove it",
    }));
}
