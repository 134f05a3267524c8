import type { RunEvent } from "../model/events/events.ts";
import { failedStep } from "../model/evidence/folds/steps.ts";
import type { Place } from "../plan/call-site.ts";
import type { RunReport } from "../runner/record/run-report.ts";
import type { RunHeader } from "./reporter.ts";
import { type WorkloadProblem, workloadProblems } from "./workload-problems.ts";

/** A line of a user's file, with the path that build servers need. */
export interface Site {
  readonly file: string;
  readonly line: number;
}

/** The step that failed a run, as build servers show it. */
export interface FailedStep {
  readonly title: string;
  /** Absent if the stack didn't show the call. */
  readonly source: Site | undefined;
  /** Names the step and its place, and says what it expected and saw. */
  readonly lines: readonly [headline: string, ...details: string[]];
}

/** A run's report, plus the causes of its verdict that are recorded only in its events. */
export interface WatchedRun extends RunReport {
  readonly step?: FailedStep | undefined;
  readonly workloads?: readonly (Omit<WorkloadProblem, "source"> & { readonly source: Site | undefined })[];
}

/** The only events that {@link watchRun} needs. */
export const WATCHED_EVENTS: readonly RunEvent["type"][] = [
  "step.started",
  "step.ended",
  "workload.ended",
  "workload.unsettled",
];

/** Follows a run's events, and adds to its report what they say about its steps and workloads. */
export function watchRun({ pathOf = (file) => file }: Pick<RunHeader, "pathOf">) {
  const events: RunEvent[] = [];
  const siteOf = (place: Place | undefined) => place && { file: pathOf(place.file), line: place.line };
  const failed = (): FailedStep | undefined => {
    const step = failedStep(events);
    if (!step) return undefined;
    const { title, ended } = step;
    const source = siteOf(step.source);
    const headline = `the ${step.kind ?? "step"} "${title}" failed${source ? ` at ${source.file}:${source.line}` : ""}`;
    const details = ended?.failure ? [`expected: ${ended.failure.expected}`, `seen: ${ended.failure.seen}`] : [];
    return { title, source, lines: [headline, ...details] };
  };
  return {
    event: (event: RunEvent): void => {
      if (WATCHED_EVENTS.includes(event.type)) events.push(event);
    },
    completed: (report: RunReport): WatchedRun => ({
      ...report,
      step: failed(),
      workloads: workloadProblems(report, events).map((one) => ({ ...one, source: siteOf(one.source) })),
    }),
  };
}
