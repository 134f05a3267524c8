import { failedStep } from "../evidence/folds/steps.ts";
import type { RunEvent } from "../model/events.ts";
import type { RunHeader } from "./reporter.ts";

/** The step that failed a run, as build servers show it. */
export interface FailedStep {
  readonly title: string;
  /** Absent if the stack didn't show the call. */
  readonly source: { readonly file: string; readonly line: number } | undefined;
  /** Names the step and its place, and says what it expected and saw. */
  readonly lines: readonly [headline: string, ...details: string[]];
}

/** Follows a run's events, and keeps only those of its steps. */
export function watchSteps({ pathOf = (file) => file }: Pick<RunHeader, "pathOf">) {
  const events: RunEvent[] = [];
  return {
    event: (event: RunEvent): void => {
      if (event.type === "step.started" || event.type === "step.ended") events.push(event);
    },
    failed: (): FailedStep | undefined => {
      const step = failedStep(events);
      if (!step) return undefined;
      const { title, ended } = step;
      const source = step.source && { file: pathOf(step.source.file), line: step.source.line };
      const headline = `the step "${title}" failed${source ? ` at ${source.file}:${source.line}` : ""}`;
      const details = ended?.failure ? [`expected: ${ended.failure.expected}`, `seen: ${ended.failure.seen}`] : [];
      return { title, source, lines: [headline, ...details] };
    },
  };
}
