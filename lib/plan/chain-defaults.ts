import * as v from "valibot";
import type { NodeKind } from "../model/node/node-kind.ts";
import { type Plan, PlanSchema } from "../model/plan.ts";
import { builtInKind, type Kinds } from "./components.ts";
import type { Sources } from "./sources.ts";
import type { WrittenDocument } from "./written.ts";

/** Gives expectations the defaults that follow from the plan's chain. What a scenario or a flag has set stays. */
export function withChainDefaults(
  plan: Plan,
  nodeKind: NodeKind,
  { document, registry, sources }: { document: WrittenDocument; registry: Kinds; sources: Sources },
): Plan {
  // `--set` may have put anything into the plan, which the checks report later.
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
