import { kindOf } from "../faults/kinds.ts";
import type { Plan } from "../model/plan.ts";
import { hasSteps } from "../model/steps.ts";
import type { WrittenDocument } from "../plan/written.ts";
import { faultsOf, withFaults } from "./document.ts";

/** Gives a failure several chances in one run: the drive with its faults comes that many times. Null if it has steps. */
export function repeated(document: WrittenDocument, plan: Plan, times: number): WrittenDocument | null {
  if (hasSteps(plan)) return null;
  const faults = faultsOf(document);
  // A node joins only once.
  const repeatable = faults.filter((fault) => !kindOf(fault).joins);
  const later = Array.from({ length: times - 1 }, (_, i) =>
    repeatable.map((fault) => ({ ...fault, atMs: fault.atMs + (i + 1) * plan.durationMs })),
  );
  return withFaults({ ...document, durationMs: times * plan.durationMs }, [...faults, ...later.flat()]);
}
