import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { CodedError } from "../../core/errors.ts";
import { listRuns } from "../../host/processes/runs.ts";
import { quoteWord } from "../../host/programs/command-words.ts";
import { isSealed, type RecordedStream, readEventFile, readEventsSoFar } from "../../host/run-folder/event-file.ts";
import type { RunEvent } from "../../model/events/events.ts";
import { counted } from "../../model/evidence/text.ts";
import { type PlanLock, readLock } from "../../plan/lock.ts";
import { alteredError, type RunReport, readReport, readRunFile } from "../../runner/record/run-report.ts";
import { type Unfinished, unfinished } from "../../runner/record/unfinished.ts";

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
  const documents = readRunDocuments(folder);
  const path = join(folder, "events.ndjson");
  if (!isHeld(folder, documents.report)) return checked(folder, documents, readEventFile(path));
  // Take the verdict from the report, because the event stream gets its verdict event only when the background runner
  // ends.
  const { events } = readEventsSoFar(path);
  const { verdict, why } = documents.report;
  const { seq = 0, t = 0 } = events.at(-1) ?? {};
  return { ...documents, events: [...events, { v: 1, seq: seq + 1, t, type: "run.verdict", verdict, why }] };
}

/**
 * Returns true if the background runner of `up` still records events. It writes its report early, once the network is
 * up.
 */
function isHeld(folder: string, { kept }: RunReport): boolean {
  return kept && !isSealed(join(folder, "events.ndjson")) && isRunning(folder);
}

const NOT_COPIED = "the events show that the run finished, so its folder was probably copied without this file";

/** A run to look at. It may have been cut off, or still be in progress. */
export interface ViewedRun extends Omit<RecordedRun, "report"> {
  readonly runId: string;
  readonly report: RunReport | Unfinished;
}

/**
 * Like {@link readRecordedRun}, but also reads a run without a report or with an incomplete event stream.
 * @throws CodedError NR-EVIDENCE-*, NR-PLAN-LOCK-*
 */
export function readRunSoFar(folder: string): ViewedRun {
  const { lock, report } = readPlannedRun(folder);
  const { events, ended } = readEventsSoFar(join(folder, "events.ndjson"));
  if (report && ended) return { ...checked(folder, { lock, report }, { events, ended }), runId: report.runId };
  const started = events.find((event) => event.type === "run.started");
  if (started && started.plan !== lock.digest) throw otherPlanError(folder, lock, started.plan);
  const runId = started?.runId ?? basename(folder);
  if (report && isHeld(folder, report)) return { lock, events, runId, report };
  const soFar = unfinished(!report && isRunning(folder) ? "running" : "cut off", events);
  if (!report) {
    const why = ended && soFar.verdict !== "running" ? `run.json is missing: ${NOT_COPIED}` : soFar.why;
    return { lock, events, runId, report: { ...soFar, why } };
  }
  // The disk was full, or the folder was copied incompletely. The report's errors tell which.
  const state = existsSync(join(folder, "events.ndjson"))
    ? `ends after ${counted(events.length, "event")}`
    : "is missing";
  const why = `events.ndjson ${state}, so the verdict in run.json can't be checked`;
  return { lock, events, runId, report: { ...soFar, why, errors: report.errors } };
}

function checked(
  folder: string,
  { lock, report }: Omit<RecordedRun, "events">,
  { events, ended }: RecordedStream,
): RecordedRun {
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
  if (lock.digest !== report.planDigest) throw otherPlanError(folder, lock, report.planDigest);
  return { lock, report, events };
}

function otherPlanError(folder: string, { digest }: PlanLock, used: string): CodedError {
  const message = `the plan's digest is ${digest}, but the run used the plan ${used}`;
  return alteredError(message, join(folder, "plan.lock.json"));
}

function isRunning(folder: string): boolean {
  return listRuns().some(({ runId, runner }) => runId === basename(folder) && runner !== null);
}

/** Checks the parts of the report that repeat the event stream. */
function checkCopies(report: RunReport, events: readonly RunEvent[], at: string): void {
  const check = (what: string, inReport: unknown, inStream: unknown) => {
    if (isDeepStrictEqual(inReport, inStream)) return;
    throw alteredError(`${what} in run.json don't match the event stream`, at);
  };
  const judged = events.flatMap((event) => {
    if (event.type !== "expectation.judged") return [];
    const { v: _v, seq: _seq, t: _t, type: _type, ...judgement } = event;
    return [judgement];
  });
  const errors = events
    .filter((event) => event.type === "error")
    .map(({ v: _v, seq: _seq, t: _t, type: _type, ...error }) => error);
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
  if (isRunning(folder)) {
    const hint = `Wait for it to finish; nomos-run logs ${name} -f follows its nodes' logs.`;
    throw new CodedError("NR-EVIDENCE-CUT", "there is no such file: the run hasn't finished yet", { at, hint });
  }
  if (isSealed(join(folder, "events.ndjson"))) {
    const hint = `Copy the whole folder again. nomos-run why ${name} shows what the events say.`;
    throw new CodedError("NR-EVIDENCE-CUT", `run.json is missing: ${NOT_COPIED}`, { at, hint });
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
