import type { RunEvent } from "../../model/events/events.ts";
import { atTime } from "../../model/evidence/text.ts";
import type { RunReport } from "./run-report.ts";

/** The state of a run without a verdict. Its members have the meaning of those in `run.json`. */
export interface Unfinished extends Pick<RunReport, "why" | "errors" | "expectations"> {
  readonly verdict: "cut off" | "running";
}

/** Describes a run from the events that it recorded. Judgements that passed are left out, because nothing has passed. */
export function unfinished(verdict: Unfinished["verdict"], events: readonly RunEvent[]): Unfinished {
  const last = events.at(-1);
  const stage = events.findLast((event) => event.type === "stage.started")?.stage;
  const where = stage === undefined ? "before its first stage" : `in the stage ${stage}, ${atTime(last?.t ?? 0)}`;
  const what = verdict === "running" ? "is still in progress" : "was cut off";
  const judged = events.filter((event) => event.type === "expectation.judged");
  return {
    verdict,
    why: `the run ${what} ${where}, so it has no verdict`,
    errors: events.filter((event) => event.type === "error"),
    expectations: judged.filter(({ outcome }) => outcome !== "passed"),
  };
}

export function isUnfinished(report: { readonly verdict?: string }): report is Unfinished {
  return report.verdict === "cut off" || report.verdict === "running";
}
