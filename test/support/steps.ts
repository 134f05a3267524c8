import assert from "node:assert/strict";
import { failedStep } from "../../lib/model/evidence/folds/steps.ts";
import { type ScenarioBuilder, scenario } from "../../lib/scenario/builder/scenario.ts";
import type { StepsFunction } from "../../lib/workloads/steps/steps.ts";
import { type SimulatedRun, simulate } from "./simulate.ts";

/** Returns a full mesh of three nodes. */
export function mesh(): ScenarioBuilder {
  return scenario("steps").topologyWith((t) => t.validators(3).networkFull());
}

/** Simulates steps on a network, by default on {@link mesh}. */
export function simulateSteps(steps: StepsFunction, network = mesh(), seed = "steps"): Promise<SimulatedRun> {
  return simulate(network.steps(steps).build(), { seed });
}

export function assertPassed({ report }: SimulatedRun): void {
  assert.equal(report.verdict, "passed", `${report.why} ${JSON.stringify(report.errors)}`);
}

/** Returns the step that made a run fail, with its failure. */
export function failureIn({ events, report }: SimulatedRun) {
  assert.equal(report.verdict, "failed", report.why);
  const step = failedStep(events);
  assert.ok(step?.ended?.failure, report.why);
  return { ...step, ms: step.ended.ms, ...step.ended.failure };
}

/** Returns the error of a run whose steps are written wrongly. */
export function wrongUseIn({ report }: SimulatedRun) {
  const [error] = report.errors;
  assert.equal(error?.code, "NR-STEP-USE", report.why);
  assert.equal(report.verdict, "error");
  return error;
}
