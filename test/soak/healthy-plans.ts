/**
 * Healthy nodes never fail a plan that `plan` accepts without a warning, and no such run hangs.
 *
 *     node --test --test-name-pattern "plan 7:" test/soak/healthy-plans.ts
 *
 * HEALTHY_SEEDS chooses among the seeds, such as `1,4`. HEALTHY_SERIES names another series of plans.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { HEALTHY_SEEDS, healthyPlan } from "../support/healthy-plan.ts";
import { simulate } from "../support/simulate.ts";

const PLANS = 50;
const SEEDS = process.env["HEALTHY_SEEDS"]?.split(",") ?? HEALTHY_SEEDS;
const SERIES = process.env["HEALTHY_SERIES"] ?? "a";
/** A run that takes this long in real time hangs. The longest needs a few seconds. */
const HANG_MS = 600_000;

for (let index = 0; index < PLANS; index++) {
  test(`plan ${index}: healthy nodes don't fail`, async (t) => {
    const { title, written } = healthyPlan(SERIES, index);
    const began = process.cpuUsage();
    const wrong: string[] = [];
    for (const seed of SEEDS) {
      const { report } = await simulate(written, { seed, interrupt: AbortSignal.timeout(HANG_MS) });
      const { verdict: outcome, expectations, errors } = report;
      const reasons = expectations
        .filter((one) => one.outcome !== "passed")
        .map(
          ({ expectation, summary, findings }) => `${expectation}: ${summary}${findings[0] ? ` (${findings[0]})` : ""}`,
        );
      const text = `seed ${seed} is ${outcome}: ${[...errors.map(({ message }) => message), ...reasons].join("; ")}`;
      const late = report.stages.filter((stage) => stage.outcome === "late").map(({ stage }) => stage);
      if (late.length > 0) wrong.push(`seed ${seed} ran out of time in ${late.join(" and ")}`);
      if (outcome === "inconclusive") t.diagnostic(text);
      else if (outcome !== "passed") wrong.push(text);
    }
    t.diagnostic(`${title}; ${(process.cpuUsage(began).user / 1e6).toFixed(1)} s of CPU time`);
    assert.ok(wrong.length === 0, [title, ...wrong].join("\n"));
  });
}
