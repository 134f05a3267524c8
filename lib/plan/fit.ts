/**
 * Adjusts a plan to what its nodes support. A validation error may carry a fix (a `Fit`) that keeps the meaning of the
 * test. `resolve` applies such fixes and validates again, until none is left.
 */
import { formatDuration } from "../core/duration.ts";
import { hasOwnPace } from "../model/node/node-kind.ts";
import type { Fitted, Json, Plan } from "../model/plan.ts";
import type { Fit, ValidationError } from "../model/validation-error.ts";
import type { CheckContext } from "./checks/context.ts";
import { knownExpectations } from "./components.ts";
import type { Inputs } from "./inputs.ts";
import { replaceField } from "./topology/sets.ts";

/** Returns the adjustment that extends the scenario's duration to `ms`, rounded up to whole seconds. */
export function longerDrive(ms: number): Fit {
  return { path: "durationMs", fromRoot: true, to: Math.ceil(ms / 1_000) * 1_000 };
}

/** Returns the duration that a scenario must state so that `ms` remains after scaling. */
export function durationToWrite(ms: number, timeScale: number): string {
  return formatDuration(timeScale === 1 ? ms : Math.ceil(ms / timeScale / 1_000) * 1_000);
}

/** Returns the adjustment that raises the security parameter k. It applies only if the scenario didn't set k itself. */
export function deeperFinality(k: number): Fit {
  return { path: "consensus.k", fromRoot: true, to: k, onlyDefault: true };
}

/**
 * Returns the validation errors to fix next: the first error whose fix is allowed, plus errors with the same code whose
 * fixes change other fields. The next round of checks finds the remaining errors again.
 */
export function nextFits(
  validationErrors: readonly ValidationError[],
  context: CheckContext,
  inputs: Inputs,
): ValidationError[] {
  const allowed = fittable(validationErrors, context, inputs);
  const changed = new Set<string>();
  return allowed.filter(({ code, fits = [] }) => {
    if (code !== allowed[0]?.code || fits.some(({ path }) => changed.has(path))) return false;
    for (const { path } of fits) changed.add(path);
    return true;
  });
}

function fittable(
  validationErrors: readonly ValidationError[],
  context: CheckContext,
  inputs: Inputs,
): ValidationError[] {
  const { plan, deployer, nodeKind, registry } = context;
  const { document, sources, settings } = inputs;
  const writtenOptions = document.expectations.flatMap(({ name, options }) =>
    Object.keys(options).map((option) => `expectations.${name}.options.${option}`),
  );
  const dependsOnLoad = () =>
    knownExpectations(plan, registry).some(({ kind, options }) => kind.planning?.dependsOnLoad?.(options));
  const isAllowed = ({ path, onlyDefault, onlyImplied, changesLoad }: Fit) => {
    // On an existing network, never adjust consensus or duration. Its chain can't be changed, and may be so slow that a
    // longer run would take hours.
    if (deployer.attaches && (path === "durationMs" || path.startsWith("consensus."))) return false;
    if (path === "durationMs") return settings.lengthens || (hasOwnPace(nodeKind) && !sources.overrideOf(path));
    if (onlyImplied) return !sources.isSet(path);
    if (onlyDefault) return hasOwnPace(nodeKind) && !sources.isSet(path) && !writtenOptions.includes(path);
    // A flag or a variable is given for this particular run, so its value is never adjusted.
    return sources.overrideOf(path) === undefined && !(changesLoad && dependsOnLoad());
  };
  return validationErrors.filter(({ fits }) => fits?.every(isAllowed));
}

/** Applies the fixes that these validation errors suggest, and records them in the plan. */
export function withFits(plan: Plan, validationErrors: readonly ValidationError[]): Plan {
  let fitted = plan;
  for (const { message, fits = [] } of validationErrors)
    for (const fit of fits) fitted = withFit(fitted, fit, fit.reason ?? message);
  return fitted;
}

function withFit(before: Plan, { path, to, rewrite }: Fit, reason: string): Plan {
  const { plan, old } = rewrite ? { plan: rewrite.apply(before), old: rewrite.from } : replaceField(before, path, to);
  if (old === to) return plan;
  const { fitted = [] } = before;
  const earlier = fitted.find((one) => one.path === path);
  const change = { path, from: earlier ? earlier.from : old, to, reason };
  return { ...plan, fitted: [...fitted.filter((one) => one !== earlier), change] };
}

/**
 * Describes the changes to a plan, one text for each reason: `transactions.users from 20 to 30: REASON`.
 * @param nameOf names the field at a path
 */
export function fittedTexts(fitted: readonly Fitted[] = [], nameOf = fieldLabel): string[] {
  const byReason = Map.groupBy(fitted, ({ reason }) => reason);
  return [...byReason].map(
    ([reason, changes]) => `${changes.map((one) => changeText(one, nameOf(one.path))).join(", ")}: ${reason}`,
  );
}

function changeText({ path, from, to }: Fitted, name: string): string {
  const shown = (value: Json) => {
    if (typeof value === "number" && path.endsWith("Ms")) return formatDuration(value);
    return typeof value === "string" ? value : JSON.stringify(value);
  };
  return `${name} from ${shown(from)} to ${shown(to)}`;
}

/** Shortens the path of a field to what a reader needs. */
export function fieldLabel(path: string): string {
  return path === "durationMs" ? "run" : path.replace(/^(workloads|expectations)\.|Ms$/g, "").replace(".options", "");
}
