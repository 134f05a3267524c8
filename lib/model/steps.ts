import type { PlannedComponent } from "./plan.ts";

/** The kind and name of the workload that runs a scenario's steps, and of the expectation that judges them. */
export const STEPS = "steps";

/** The probability that the lottery alone makes a healthy network miss a default deadline. */
export const FALSE_ALARM = 1e-6;

/** Returns true for the workload that runs the steps, and for the expectation that judges them. */
export function isSteps({ kind }: Pick<PlannedComponent, "kind">): boolean {
  return kind === STEPS;
}

/** Returns true if steps drive this plan. Its duration is then only a limit, because the run ends when they do. */
export function hasSteps({ workloads }: { readonly workloads: readonly Pick<PlannedComponent, "kind">[] }): boolean {
  return workloads.some(isSteps);
}

/** Returns true if a plan has a workload other than its steps. Only such a run must heal and settle. */
export function hasLoad({ workloads }: { readonly workloads: readonly Pick<PlannedComponent, "kind">[] }): boolean {
  return workloads.some((workload) => !isSteps(workload));
}
