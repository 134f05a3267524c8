import type { RunEvent } from "../model/events/events.ts";
import { failedStep } from "../model/evidence/folds/steps.ts";
import { isSteps } from "../model/steps.ts";
import type { Place } from "../plan/call-site.ts";
import type { RunReport } from "../runner/record/run-report.ts";

/** A workload that contributes to a run's verdict. */
export interface WorkloadProblem {
  readonly workload: string;
  readonly outcome: "failed" | "inconclusive";
  readonly what: "failed" | "was abandoned" | "did not settle";
  readonly why: string;
  /** The place in the user's file at which it threw. */
  readonly source?: Place | undefined;
  /** The text of `why` without the source location. */
  readonly unplaced?: string | undefined;
}

/** Returns the workloads that went wrong, unless a failed step or an error of the run says the same. */
export function workloadProblems(
  report: Pick<RunReport, "verdict" | "expectations"> & Partial<Pick<RunReport, "errors">>,
  events: readonly RunEvent[],
): readonly WorkloadProblem[] {
  const { verdict, expectations, errors = [] } = report;
  const hasFailedStep = failedStep(events) !== undefined;
  const thrown = events
    .filter((event) => event.type === "workload.ended")
    .filter(({ outcome, workload }) => outcome === "failed" && !(hasFailedStep && isSteps({ kind: workload })))
    // Skip a workload's error if it is also listed among the run's errors, so that it isn't shown twice.
    .filter(({ why }) => errors.every(({ message }) => message !== why));
  // A workload's error leaves the run inconclusive only if the machine may have caused that error.
  const outcome = verdict === "inconclusive" ? verdict : "failed";
  return [
    ...thrown.map(
      ({ workload, why, source, unplaced }) => ({ workload, outcome, what: "failed", why, source, unplaced }) as const,
    ),
    // List unfinished workloads only if the run was judged, because an aborted run cancels all its workloads.
    ...(expectations.length > 0 ? events.flatMap(unfinishedWork) : []),
  ];
}

function unfinishedWork(event: RunEvent): readonly WorkloadProblem[] {
  const isAbandoned = event.type === "workload.ended" && event.outcome === "cancelled";
  if (!isAbandoned && event.type !== "workload.unsettled") return [];
  const what = isAbandoned ? "was abandoned" : "did not settle";
  return [{ workload: event.workload, outcome: "inconclusive", what, why: event.why }];
}
