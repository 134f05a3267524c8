import * as v from "valibot";
import type { Plan, PlannedComponent } from "../model/plan.ts";
import { builtInKind, checkOptions, type Kinds, scaleDurations } from "./components.ts";
import type { SetField } from "./inputs.ts";
import type { Problem } from "./problem.ts";
import { withRequest } from "./request.ts";
import { shown } from "./shown.ts";
import { Sources } from "./sources.ts";
import { applySets } from "./topology/sets.ts";
import type { JsonObject } from "./written.ts";
import { RefusedPlan } from "./written.ts";

/** Adds the options that didn't exist yet when a plan was recorded. Returns current plans unchanged. */
export function withLaterOptions(plan: Plan, registry: Kinds): Plan {
  return {
    ...plan,
    workloads: plan.workloads.map((component) =>
      completed(component, registry.workloads.get(component.kind)?.options, {}, plan.timeScale),
    ),
    expectations: plan.expectations.map((component) => {
      const kind = registry.expectations.get(component.kind);
      return completed(component, kind?.options, kind?.planning?.formerly ?? {}, 1);
    }),
  };
}

/**
 * Adds missing options to a recorded plan.
 * @param formerly values that differ from today's defaults, so old runs keep their verdicts
 */
function completed(
  component: PlannedComponent,
  schema: v.GenericSchema | undefined,
  formerly: JsonObject,
  timeScale: number,
): PlannedComponent {
  const complete = schema && !component.custom && v.safeParse(schema, component.options);
  if (!complete || !complete.success) return component;
  const later = Object.entries({ ...(complete.output as JsonObject), ...formerly }).filter(
    ([name]) => !Object.hasOwn(component.options, name),
  );
  if (later.length === 0) return component;
  const { options } = scaleDurations(Object.fromEntries(later), timeScale);
  return { ...component, options: { ...component.options, ...options } };
}

/**
 * Changes options of expectations in a recorded plan. Nothing else can change once the run has happened.
 * @param sets `expectations.<name>.<option>`, or the full path from `plan --json`
 * @throws RefusedPlan with everything that can't be set
 */
export function withOtherLimits(plan: Plan, sets: readonly SetField[], registry: Kinds): Plan {
  const problems: Problem[] = [];
  const taken: SetField[] = [];
  for (const set of sets) {
    const refuse = (why: string, hint: string) =>
      problems.push({ code: "NR-PLAN-SET-PATH", at: set.at, message: `${shown(set.path)} can't be set${why}`, hint });
    const [list, name, ...option] = set.path.replace(/^plan\./, "").split(".");
    if (list !== "expectations" || name === undefined || option.length === 0) {
      refuse(
        " for a run that has ended",
        "For a recorded run, you can only change the options of expectations: expectations.<name>.<option>.",
      );
      continue;
    }
    const path = option[0] === "options" ? option.slice(1) : option;
    const component = plan.expectations.find((one, i) => one.name === name || String(i) === name);
    const fixed = component && builtInKind(component, registry.expectations)?.planning?.whyFixed?.(path);
    if (fixed) refuse(`: ${fixed.message}`, fixed.hint);
    else taken.push({ ...set, path: ["expectations", name, "options", ...path].join(".") });
  }
  const sources = new Sources(new Map());
  const changed = applySets(plan, taken, sources);
  problems.push(...changed.problems);
  const invalid = problems.length === 0 ? checkOptions(changed.plan, "expectations", registry) : [];
  problems.push(...invalid.map((validationError) => sources.locate(validationError)));
  if (problems.length > 0) throw new RefusedPlan("the recheck", problems);
  return withRequest(changed.plan, registry.expectations, sources);
}
