import assert from "node:assert/strict";
import test from "node:test";
import { BUILT_IN_EXPECTATIONS } from "../../../../lib/expectations/built-in.ts";
import type { ResolvedPlan } from "../../../../lib/plan/resolve.ts";
import { falseAlarmOf } from "../../../../lib/search/generate/false-alarms.ts";
import { componentOf, planOf } from "../../../support/recording.ts";

function boundOf(kind: string, options = {}): number {
  const plan = planOf({ validators: 3, executors: 0 }, { expectations: [componentOf(kind, options)] });
  return falseAlarmOf({ plan, forecast: { naturalConflict: 0 } } as ResolvedPlan, 0);
}

test("the bound on false alarms includes the statistical checks that every plan gets", () => {
  assert.deepEqual(
    ["leadership", "chain-rules", "keep-up", "clean-stop"].map((kind) => boundOf(kind)),
    [2e-6, 1e-6, 1e-9, 0],
  );
});

test("each check with a falseAlarm option adds at least that probability to the bound on false alarms", () => {
  const statistical = [...BUILT_IN_EXPECTATIONS.values()].filter(({ options }) => "falseAlarm" in options.entries);
  assert.ok(statistical.length > 0);
  for (const { kind } of statistical) assert.ok(boundOf(kind, { falseAlarm: 0.001 }) >= 0.001, kind);
});
