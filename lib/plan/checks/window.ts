import { formatDuration } from "../../core/duration.ts";
import type { Plan } from "../../model/plan.ts";
import type { Registry } from "../../model/registry.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import type { Forecast } from "../../model/workload.ts";
import { knownExpectations } from "../components.ts";
import { longerDrive } from "../fit.ts";
import { runMs } from "../forecast.ts";
import type { CheckContext } from "./context.ts";

/** The factor by which a run must be longer if it can stop nodes, because slots with nodes down give less evidence. */
const FAULT_MARGIN = 1.25;

/** Returns the number of slots over which the chain's block rate is checked; 0 if no expectation checks it. */
export function slotsToJudge(plan: Plan, forecast: Forecast, registry: Registry): number {
  if (!knownExpectations(plan, registry).some(({ kind }) => kind.planning?.pacePromise)) return 0;
  const hasFaults = plan.workloads.some(({ kind, custom }) => custom || registry.workloads.get(kind)?.controlsNodes);
  return Math.ceil(forecast.shortestWindowSlots * (hasFaults ? FAULT_MARGIN : 1));
}

/** Suggests a longer duration if the plan's is too short to check the chain's block rate. */
export function tooShortToJudge({ plan, registry }: CheckContext, forecast: Forecast): ValidationError[] {
  const needed = slotsToJudge(plan, forecast, registry);
  if (forecast.windowSlots >= needed) return [];
  const enough = runMs(needed, plan, forecast);
  const message = `it takes ${needed} slots to detect a chain at half speed, but the run has only ${forecast.windowSlots}`;
  const hint = `Use --duration ${formatDuration(enough)} or more.`;
  return [{ code: "NR-PLAN-WINDOW", path: "durationMs", message, hint, fits: [longerDrive(enough)] }];
}
