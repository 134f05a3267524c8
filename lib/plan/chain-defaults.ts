import * as v from "valibot";
import type { NodeKind } from "../model/node/node-kind.ts";
import { type Plan, PlanSchema } from "../model/plan.ts";
import { builtInKind, type Kinds } from "./components.ts";
import type { Sources } from "./sources.ts";
import type { WrittenDocument } from "./written.ts";

/**
 * Fills in the expectation defaults that depend on the plan's chain. Keeps options that the scenario or a flag has set.
 */
export function withChainDefaults(
  plan: Plan,
  nodeKind: NodeKind,
  { document, registry, sources }: { document: WrittenDocument; registry: Kinds; sources: Sources },
): Plan {
  // Skip an invalid plan. `--set` may have put anything into it, which the plan's checks report later.
  if (!v.is(PlanSchema, plan)) return plan;
  const expectations = plan.expectations.map((component) => {
    const isSet = (option: string) =>
      document.expectations.some(({ name, options }) => name === component.name && option in options) ||
      sources.overrideOf(`expectations.${component.name}.options.${option}`) !== undefined;
    const defaults = Object.entries(
      builtInKind(component, registry.expectations)?.planning?.defaults?.(plan, nodeKind) ?? {},
    );
    const open = defaults.filter(([option]) => !isSet(option));
    return open.length === 0
      ? component
      : { ...component, options: { ...component.options, ...Object.fromEntries(open) } };
  });
  return { ...plan, expectations };
}
