import type { Plan } from "../../model/plan.ts";
import { hasSteps } from "../../model/steps.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { kindOf } from "../../workloads/faults/kinds.ts";
import { actionsOf, withActions } from "../generate/actions.ts";
import { faultsOf, withFaults } from "../generate/document.ts";

/**
 * Repeats the drive with its faults and actions, so that a failure has several chances in one run. Returns null if the
 * scenario has steps.
 */
export function repeated(document: WrittenDocument, plan: Plan, times: number): WrittenDocument | null {
  if (hasSteps(plan)) return null;
  const faults = faultsOf(document);
  // A node joins only once.
  const repeatable = faults.filter((fault) => !kindOf(fault).joins);
  const later = Array.from({ length: times - 1 }, (_, i) =>
    repeatable.map((fault) => ({ ...fault, atMs: fault.atMs + (i + 1) * plan.durationMs })),
  );
  const actions = actionsOf(document);
  const again = Array.from({ length: times - 1 }, (_, i) =>
    actions.map(({ workload, action }, n) => {
      // The first action of a list starts at time 0 if it has no `atMs`.
      const atMs = action.atMs ?? (actions[n - 1]?.workload === workload ? undefined : 0);
      return { workload, action: atMs === undefined ? action : { ...action, atMs: atMs + (i + 1) * plan.durationMs } };
    }),
  );
  const longer = withActions({ ...document, durationMs: times * plan.durationMs }, [...actions, ...again.flat()]);
  return withFaults(longer, [...faults, ...later.flat()]);
}

/** Lets the chain grow for a while before the faults and the timed actions begin. */
export function delayed(document: WrittenDocument, plan: Plan, byMs: number): WrittenDocument {
  const faults = faultsOf(document).map((fault) => ({ ...fault, atMs: fault.atMs + byMs }));
  const actions = actionsOf(document).map(({ workload, action }) => ({
    workload,
    action: action.atMs === undefined ? action : { ...action, atMs: action.atMs + byMs },
  }));
  return withFaults(withActions({ ...document, durationMs: plan.durationMs + byMs }, actions), faults);
}
