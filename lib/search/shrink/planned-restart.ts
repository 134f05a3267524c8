import type { WrittenDocument } from "../../plan/written.ts";
import { RefusedPlan } from "../../plan/written.ts";
import { faultsOf, fixedFault, withFaults } from "../generate/document.ts";
import { driveFor } from "../generate/episodes.ts";
import { checked, type Planner, resolvedIfValid } from "../generate/planner.ts";
import type { Failure } from "../triage/failure.ts";

/**
 * If a node restarted only because a known panic crashed it, adds an explicit kill of that node. Otherwise the scenario
 * would stop failing once that panic is fixed. Shrinking first removes the requests that cause the panic, and so keeps
 * the kill.
 */
export function withPlannedRestart(document: WrittenDocument, { trace }: Failure, planner: Planner): WrittenDocument {
  const revived = trace?.story?.revived;
  const before = revived && resolvedIfValid(document, planner);
  if (!revived || !before) return document;
  const forMs = 1_000 * Math.max(1, Math.round(revived.downMs / 1_000));
  const kill = fixedFault({ kind: "kill", targets: [revived.node], forMs }, before.plan.durationMs);
  const faults = [...faultsOf(document), kill];
  const changed = withFaults({ ...document, durationMs: driveFor(faults, before.plan) }, faults);
  return checked(() => planner.resolve(changed), before) instanceof RefusedPlan ? document : changed;
}
