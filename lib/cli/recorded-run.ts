import { basename, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { CodedError } from "../core/errors.ts";
import { listRuns } from "../host/processes/runs.ts";
import { quoteWord } from "../host/programs/command-words.ts";
import { readEventFile } from "../host/run-folder/event-file.ts";
import type { RunEvent } from "../model/events.ts";
import { type PlanLock, readLock } from "../plan/lock.ts";
import { alteredError, type RunReport, readReport, readRunFile } from "../run/run-report.ts";

/** A run read from its folder, complete and consistent. */
export interface RecordedRun {
  readonly lock: PlanLock;
  readonly report: RunReport;
  readonly events: readonly RunEvent[];
}

/**
 * Reads a run's evidence and checks that its three documents belong together and are unchanged.
 * @throws CodedError NR-EVIDENCE-*, NR-PLAN-LOCK-*
 */
export function readRecordedRun(folder: string): RecordedRun {
  const { lock, report } = readRunDocuments(folder);
  const { events, ended } = readEventFile(join(folder, "events.ndjson"));
  const at = join(folder, "run.json");
  const started = events.find((event) => event.type === "run.started");
  const recorded = events.findLast((event) => event.type === "run.verdict");
  for (const [what, inReport, inStream] of [
    ["the SHA-256", report.events.sha256, ended.sha256],
    ["the number of lines", report.events.count, ended.count],
    ["the run's id", report.runId, started?.runId],
    ["the plan's digest", report.planDigest, started?.plan],
    ["the verdict", report.verdict, recorded?.verdict],
    ["the reason for the verdict", report.why, recorded?.why],
  ]) {
    if (inReport === inStream) continue;
    throw alteredError(`${what} is ${inStream} in the event stream, and ${inReport} in run.json`, at);
  }
  checkCopies(report, events, at);
  for (const what of ["name", "seed", "profile", "deployer", "nodeKind"] as const) {
    if (report[what] === lock.plan[what]) continue;
    throw alteredError(`the ${what} is ${lock.plan[what]} in the plan, and ${report[what]} in run.json`, at);
  }
  if (lock.digest !== report.planDigest) {
    const message = `the plan's digest is ${lock.digest}, but the run used the plan ${report.planDigest}`;
    throw alteredError(message, join(folder, "plan.lock.json"));
  }
  return { lock, report, events };
}

/** Checks the parts of the report that repeat the event stream. */
function checkCopies(report: RunReport, events: readonly RunEvent[], at: string): void {
  const check = (what: string, inReport: unknown, inStream: unknown) => {
    if (isDeepStrictEqual(inReport, inStream)) return;
    throw alteredError(`${what} in run.json don't match the event stream`, at);
  };
  const judged = events.flatMap((event) => {
    if (event.type !== "expectation.judged") return [];
    const { expectation, kind, outcome, summary, figures, limits, findings } = event;
    return [{ expectation, kind, outcome, summary, figures, limits, findings }];
  });
  const errors = events
    .filter((event) => event.type === "error")
    .map(({ code, message, hint, stage }) => ({ code, message, hint, stage }));
  // If judging was aborted, the stream has some judgements and the report has none.
  if (report.expectations.length > 0 || report.errors.length === 0)
    check("the judgements", report.expectations, judged);
  check("the errors", report.errors, errors);
}

/**
 * Reads a run's plan and report, but not its event stream.
 * @throws CodedError NR-EVIDENCE-CUT, NR-EVIDENCE-ALTERED, NR-PLAN-LOCK-*
 */
export function readRunDocuments(folder: string): Pick<RecordedRun, "lock" | "report"> {
  const { lock, report } = readPlannedRun(folder);
  if (report) return { lock, report };
  const at = join(folder, "run.json");
  const name = quoteWord(folder);
  if (listRuns().some(({ runId, state }) => runId === basename(folder) && state === "running")) {
    const hint = `Wait for it to finish; nomos-run logs ${name} -f follows its nodes' logs.`;
    throw new CodedError("NR-EVIDENCE-CUT", "there is no such file: the run hasn't finished yet", { at, hint });
  }
  throw new CodedError("NR-EVIDENCE-CUT", "there is no such file: the run was cut off, so it has no verdict", {
    at,
    hint: `nomos-run replay ${name} runs it again with the seed ${quoteWord(lock.plan.seed)}; nomos-run logs ${name} shows its nodes' logs.`,
  });
}

/**
 * Reads a run's plan and its report; the report is null when the run was cut off.
 * @throws CodedError NR-EVIDENCE-CUT, NR-EVIDENCE-ALTERED, NR-PLAN-LOCK-*
 */
export function readPlannedRun(folder: string): { readonly lock: PlanLock; readonly report: RunReport | null } {
  const lockPath = join(folder, "plan.lock.json");
  const lock = readRunFile(lockPath);
  if (lock === undefined) {
    throw new CodedError("NR-EVIDENCE-CUT", "there is no such file: the run's plan is missing", {
      at: lockPath,
      hint: "The run was cut off before it began, or the folder was copied without this file. Run its scenario file again.",
    });
  }
  return { lock: readLock(lock, lockPath), report: readReport(folder) };
}
