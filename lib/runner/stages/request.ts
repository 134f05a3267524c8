/** Finds what a scenario asked for, and its run didn't test. */

import { BUILT_IN_EXPECTATIONS } from "../../expectations/built-in.ts";
import type { RunEvent } from "../../model/events/events.ts";
import { foldProgramStarts } from "../../model/evidence/folds/programs.ts";
import { names } from "../../model/evidence/text.ts";
import { epochSlots } from "../../model/node/chain-definition.ts";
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

/** Returns the programs, the era and the operations that the plan names, and that the run didn't get to test. */
export function findUntested(plan: Plan, events: readonly RunEvent[]): Unmet[] {
  return [...unusedPrograms(plan, events), ...unreachedEra(plan, events), ...unsupportedOperations(events)];
}

function unreachedEra(plan: Plan, events: readonly RunEvent[]): Unmet[] {
  const firstSlot = (plan.chain?.eras?.at(-1)?.epoch ?? 0) * epochSlots(plan);
  if (firstSlot === 0 || events.some((event) => event.type === "block.seen" && event.slot >= firstSlot)) return [];
  const why = `the run saw no block of the era that begins at slot ${firstSlot}`;
  return [{ why, remedy: "let the run last longer, or shorten the epochs" }];
}

function unsupportedOperations(events: readonly RunEvent[]): Unmet[] {
  const asked = events.flatMap((event) => (event.type === "operation.unsupported" && event.asked) || []);
  const remedy = "remove that from the kinds and flaws, or skip the test with .needs()";
  return asked.length > 0 ? [{ why: `this build can't carry ${names(asked)}`, remedy }] : [];
}

function unusedPrograms({ programs = [] }: Plan, events: readonly RunEvent[]): Unmet[] {
  const started = new Set(foldProgramStarts(events).map(({ program }) => program.name));
  return programs
    .filter(({ name }) => !started.has(name))
    .map(({ name }) => ({
      why: `no node ran the program ${name}`,
      remedy: "start a node with it, upgrade a node to it, or remove it",
    }));
}
