import type { ValidationError } from "../../model/validation-error.ts";
import type { Forecast } from "../../model/workload.ts";
import { checkClock } from "../clock.ts";
import { checkOptions } from "../components.ts";
import { forecast as forecastOf } from "../forecast.ts";
import {
  type CapabilityRow,
  capabilityMatrix,
  checkCapabilities,
  ingestWithoutEffect,
  limitsWithoutEffect,
  variablesWithoutEffect,
} from "./capabilities.ts";
import { blendAroundRelays, blendWithoutEffect, checkChain, outsideSafeRanges } from "./chain.ts";
import type { CheckContext } from "./context.ts";
import { checkExpectations, checkNoChain, planWarnings } from "./expectations.ts";
import { tooManyHops } from "./late-blocks.ts";
import { checkBackendSize } from "./network.ts";
import { checkPodTemplate } from "./pod-template.ts";
import { checkPrograms } from "./programs.ts";
import { checkPlan, checkUnicode, checkUrlPasswords } from "./resolved.ts";
import { checkServices } from "./services.ts";
import { checkSetup } from "./setup.ts";
import { tooShortToJudge } from "./window.ts";

/** The result of all checks of a plan. */
export interface Findings {
  readonly validationErrors: readonly ValidationError[];
  /**
   * Settings that work poorly with the plan's nodes. They are adjusted if that is allowed, and otherwise left alone.
   */
  readonly suggestions: readonly ValidationError[];
  readonly warnings: readonly ValidationError[];
  /** Absent if the plan has validation errors. */
  readonly sound?: { readonly forecast: Forecast; readonly capabilities: readonly CapabilityRow[] };
}

/** The parts of the plan that the forecast of block rates and durations depends on. */
const FORECAST_READS = ["profile", "nodeKind", "consensus", "chain", "topology", "durationMs"];

/** Runs every check whose inputs are valid, and adds the invalid parts that it finds to `context.wrong`. */
export function checkAll(
  context: CheckContext,
  nodeControl: boolean,
  writtenMs: ReadonlyMap<string, number>,
): Findings {
  const { plan, nodeKind, registry, wrong } = context;
  const validationErrors: ValidationError[] = [];
  const find = (found: readonly ValidationError[]) => {
    validationErrors.push(...found);
    for (const { path } of found) wrong.add(path);
  };
  // Checks of expectations need the workloads' options. Those are usable if they are valid by themselves, even if they
  // conflict with the rest of the plan.
  const hasOptions = wrong.sound("workloads") && checkOptions(plan, "workloads", registry).length === 0;
  find(checkPlan(context));
  find(checkChain(context));
  find(checkNoChain(context));
  if (wrong.sound("deployer", "nodeKind", "programs")) find(checkPrograms(context));
  if (wrong.sound("deployer", "topology")) find(checkBackendSize(context));
  if (wrong.sound("deployer", "topology", "services")) find(checkServices(context));
  if (wrong.sound("deployer")) find(checkClock(plan));
  find(checkPodTemplate(context));
  find(checkSetup(context));
  find(checkUrlPasswords(plan));
  find(checkUnicode(context));
  const capabilities = capabilityMatrix(context);
  if (wrong.sound("deployer", "nodeKind")) find(checkCapabilities(context, capabilities, nodeControl));
  if (!wrong.sound(...FORECAST_READS)) return { validationErrors, suggestions: [], warnings: [] };
  const forecast = forecastOf(plan, nodeKind, registry);
  if (hasOptions) find(checkExpectations(context, forecast));
  const suggestions = [...(nodeKind.suggestions?.(plan) ?? []), ...tooShortToJudge(context, forecast)];
  if (!wrong.isEmpty) return { validationErrors, suggestions, warnings: [] };
  const warnings = [
    ...planWarnings(context, forecast, writtenMs),
    ...tooManyHops(context, forecast),
    ...outsideSafeRanges(context),
    ...blendWithoutEffect(context),
    ...blendAroundRelays(context, capabilities),
    ...ingestWithoutEffect(context),
    ...limitsWithoutEffect(context),
    ...variablesWithoutEffect(context),
  ];
  return { validationErrors, suggestions, warnings, sound: { forecast, capabilities } };
}
