import assert from "node:assert/strict";
import test from "node:test";
import { builtIn } from "../../../../lib/cli/registry.ts";
import { withOtherLimits } from "../../../../lib/plan/later-options.ts";
import { RefusedPlan } from "../../../../lib/plan/written.ts";
import { componentOf, planOf } from "../../../support/recording.ts";

const rules = [{ pattern: "panic", flags: "", must: false, nodes: null }];
const plan = planOf(
  { validators: 2, executors: 0 },
  { expectations: [componentOf("logs", { rules }), componentOf("liveness", { falseAlarm: 1e-6, power: 0.95 })] },
);
const judgedBy = (path: string, value: string) =>
  withOtherLimits(plan, [{ path, value, at: `--set ${path}=${value}` }], builtIn().registry).expectations;

test("a recheck can change whether a log pattern must match, but not the pattern", () => {
  for (const [path, value] of [
    ["expectations.logs.rules.0.pattern", "error"],
    ["expectations.0.options.rules.0.nodes", "[]"],
    ["expectations.logs.rules", "[]"],
  ] as const) {
    assert.throws(
      () => judgedBy(path, value),
      (thrown) => thrown instanceof RefusedPlan && /the logs were searched during the run/.test(thrown.message),
      path,
    );
  }
  const [logs] = judgedBy("expectations.logs.rules.0.must", "true");
  assert.deepEqual(logs?.options["rules"], [{ ...rules[0], must: true }]);
});

test("a recheck finds a limit by its expectation's name or position", () => {
  assert.equal(judgedBy("expectations.liveness.power", "0.5")[1]?.options["power"], 0.5);
  assert.equal(judgedBy("expectations.1.options.power", "0.5")[1]?.options["power"], 0.5);
});
