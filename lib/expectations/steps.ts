import { largest } from "../core/statistics/extremes.ts";
import { foldFaults } from "../model/evidence/folds/faults.ts";
import { failedCheck, failedStep, foldSteps, type StepLife, stepName } from "../model/evidence/folds/steps.ts";
import { untilPolled } from "../model/evidence/measured.ts";
import { counted, seconds } from "../model/evidence/text.ts";
import { STEPS } from "../model/steps.ts";
import type { Violation } from "../model/verdict.ts";
import { noOptions } from "../plan/bounds.ts";
import { resultWith } from "./judging/judgements.ts";
import { lateIn, violation } from "./judging/lateness.ts";
import type { BuiltInExpectation } from "./kind.ts";
import { STEPS_RULES } from "./steps.rules.ts";

const MOST_WARNINGS = 20;

/** Expects that every step passes, and that each fault that a step injected was seen to take effect. */
export const steps: BuiltInExpectation<typeof noOptions> = {
  kind: STEPS,
  rule: "every step passes",
  rules: STEPS_RULES,
  options: noOptions,
  comes: "with-workload",
  needsChain: false,
  dependsOnPace: true,
  traits: ["stopsAtViolation"],

  judge({ events }) {
    const all = foldSteps(events);
    const passed = all.filter(({ ended }) => ended?.outcome === "passed");
    const longestMs = Math.round(largest([0, ...all.map(({ ended }) => ended?.ms ?? 0)]));
    const figures = { steps: all.length, passed: passed.length, longestMs };
    const result = resultWith({ figures, limits: {}, findings: [] });
    const failed = failedStep(events);
    if (failed?.ended?.failure) {
      const { expected, seen } = failed.ended.failure;
      const text = `${stepText(failed)} failed: expected ${expected}; last seen: ${seen}`;
      const late = lateIn({ from: failed.startedAt, to: failed.startedAt + failed.ended.ms });
      return {
        ...result("failed", text),
        violations: [violation("step-failed", text, failed.ended.isProof ? {} : late)],
      };
    }
    // `byHand` cancels a mistyped line and goes on, so an ended step counts as settled if its parent has passed.
    const settled = new Set(passed.map(({ step }) => step));
    for (const { step, parent, ended } of all) if (ended && parent && settled.has(parent)) settled.add(step);
    const open = all.findLast(({ step }) => !settled.has(step));
    if (open) return result("inconclusive", `the run ended during ${stepText(open)}: ${open.title}`);
    const [first] = all;
    if (!first) return result("inconclusive", "no step ran, so nothing was tested");
    if (all.every(({ isTitle }) => isTitle)) {
      return result("inconclusive", `no step ran inside ${stepText(first)}, so nothing was tested: ${first.title}`);
    }
    const idle = foldFaults(events).find(({ state }) => state === "ineffective");
    if (idle) return result("inconclusive", `the ${idle.kind} of ${idle.target} had no visible effect: ${idle.seen}`);
    const endedAt = largest(all.map(({ startedAt, ended }) => startedAt + (ended?.ms ?? 0)));
    const took = seconds(endedAt - first.startedAt);
    const calls = all.length > 1 ? `, and made ${counted(all.length - 1, "call")}` : "";
    const facts =
      first.kind === "command"
        ? `the command succeeded in ${took}${calls}`
        : `${counted(all.length, "step")} passed in ${took}`;
    const judged = result("passed", facts);
    const parents = new Set(all.map(({ parent }) => parent));
    const empty = all.filter(({ isTitle, step }) => isTitle && !parents.has(step));
    if (empty.length === 0) return judged;
    return { ...judged, warnings: empty.slice(0, MOST_WARNINGS).map(emptyGroup) };
  },

  results: {
    figures: () => ["steps", "passed", "longestMs"],
    // A step that waits for the nodes ends when a poll shows the change.
    measure: ({ plan, judgementOf }) => ({
      longestMs: untilPolled(Number(judgementOf(STEPS)?.figures["longestMs"]), plan),
    }),

    kindsOfViolation(_, { events }) {
      const failed = failedCheck(events);
      return failed ? [failed.name] : [];
    },
  },
};

function emptyGroup(group: StepLife): Violation {
  const text = `no step ran inside ${stepText(group)}: ${group.title}`;
  return { kind: "empty-group", text, fields: { step: group.step } };
}

function stepText(life: StepLife): string {
  const { source } = life;
  return `${stepName(life)}${source ? ` (${source.file.split(/[\\/]/).at(-1)}:${source.line})` : ""}`;
}
