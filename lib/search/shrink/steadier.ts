/** Shrinking can leave a scenario that fails only with its own seed, which is of no use on another build. */
import { hasSteps } from "../../model/steps.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import type { Rate } from "../trial.ts";
import { unitOf } from "./candidate.ts";
import { kindsIn } from "./cuts.ts";
import { accepting } from "./guesses.ts";
import { delayed } from "./repeated.ts";
import type { ShrinkOptions } from "./shrink.ts";

/**
 * A scenario counts as reliable once it fails with this many seeds. A simulation asks for more, as its runs are cheap.
 */
const FAILING_SEEDS = { exact: 6, other: 3 };
const PASSING_SEEDS = 2;
const DELAY_BLOCKS = 12;

export function needsItsSeed({ failed, runs }: Rate): boolean {
  return 2 * failed < runs;
}

/**
 * Returns a scenario that has the same parts as the smallest one, but fails with most seeds. It starts its faults
 * later, or has the nodes and times of an earlier shrinking step.
 * @param earlier the scenarios that have failed during shrinking, the largest first
 */
export async function steadierForm(
  smallest: WrittenDocument,
  earlier: readonly WrittenDocument[],
  { planner, failure, isExact, measure, signal }: Omit<ShrinkOptions, "jobs" | "onSmaller">,
): Promise<WrittenDocument | undefined> {
  const resolved = planner.resolve(smallest);
  const { plan, forecast } = resolved;
  const step = 5 * unitOf(plan);
  const byMs = step * Math.ceil((DELAY_BLOCKS * forecast.blockIntervalMs) / step);
  const later = hasSteps(plan) ? [] : [delayed(smallest, plan, byMs)].filter(accepting(resolved, failure, planner));
  const larger = earlier.find((form) => form !== smallest && kindsIn(form).length === kindsIn(smallest).length);
  for (const form of later.concat(larger ?? [])) {
    const failing: WrittenDocument[] = [];
    // One run at a time keeps the result the same with any number of workers.
    for (let runs = 0; runs - failing.length < PASSING_SEEDS; runs++) {
      const seeded = { ...form, seed: `${plan.seed}-${runs + 1}` };
      if ((await measure(seeded, ({ tries }) => 1 - tries, signal)).failed > 0) failing.push(seeded);
      if (failing.length === FAILING_SEEDS[isExact ? "exact" : "other"]) return failing[0];
    }
  }
  return undefined;
}
