import * as v from "valibot";
import { must } from "../core/errors.ts";
import type { Expectation, ExpectationKind } from "../model/expectation.ts";
import type { Plan, PlannedComponent } from "../model/plan.ts";
import type { Registry } from "../model/registry.ts";
import type { RunContext } from "../model/run-context.ts";
import { isSteps } from "../model/steps.ts";
import type { Workload } from "../model/workload.ts";
import type { Customs } from "../plan/written.ts";

/** Custom workloads and expectations, by their names in the plan. */
export interface CustomComponents {
  readonly workloads: ReadonlyMap<string, Workload>;
  readonly expectations: ReadonlyMap<string, Expectation>;
  readonly services?: Customs["services"];
  readonly steps?: Customs["steps"];
}

/** An expectation of the plan, ready to observe and judge. */
export interface PlannedExpectation {
  readonly kind: string;
  readonly custom: boolean;
  /** True if a slow or stalled machine can make the expectation fail. */
  readonly dependsOnPace: boolean;
  readonly expectation: Expectation;
  /** A hook that inspects a node before a step stops it. Only built-in expectations have one. */
  readonly lookBeforeStop?: NonNullable<ExpectationKind["observing"]>["lookBeforeStop"];
  readonly readLogs?: (ctx: RunContext) => void;
}

/** Creates the plan's workloads in the plan's order, except for its steps. */
export function makeWorkloads(plan: Plan, registry: Registry, customs: CustomComponents): readonly Workload[] {
  return plan.workloads
    .filter((component) => !isSteps(component))
    .map((component) =>
      component.custom
        ? must(customs.workloads.get(component.name), `custom workload ${component.name}`)
        : must(registry.workloads.get(component.kind), `workload kind ${component.kind}`).create(component, plan),
    );
}

/** Creates the plan's expectations, in the plan's order. */
export function makeExpectations(
  plan: Plan,
  registry: Registry,
  customs: CustomComponents,
): readonly PlannedExpectation[] {
  return plan.expectations.map((component: PlannedComponent) => {
    if (component.custom) {
      const expectation = must(customs.expectations.get(component.name), `custom expectation ${component.name}`);
      return { kind: component.kind, custom: true, dependsOnPace: expectation.dependsOnPace !== false, expectation };
    }
    const kind = must(registry.expectations.get(component.kind), `expectation kind ${component.kind}`);
    const options = v.parse(kind.options, component.options);
    const expectation: Expectation = {
      name: component.name,
      observe: async (ctx) => kind.observing?.observe?.(ctx, options),
      ...(kind.observing?.collect && { collect: async (ctx) => kind.observing?.collect?.(ctx, options) }),
      judge: (evidence) => kind.judge(evidence, options),
    };
    return {
      kind: component.kind,
      custom: false,
      dependsOnPace: kind.dependsOnPace,
      expectation,
      lookBeforeStop: kind.observing?.lookBeforeStop?.bind(kind.observing),
      readLogs: (ctx) => kind.observing?.readLogs?.(ctx, options),
    };
  });
}
