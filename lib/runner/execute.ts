import { errorText } from "../core/errors.ts";
import { foldMachineTrouble } from "../model/evidence/folds/machine-trouble.ts";
import { type Verdict, worstVerdict } from "../model/verdict.ts";
import { testFields } from "../scenario/suite/outcome.ts";
import { hasCode } from "./coded.ts";
import { conduct } from "./conduct.ts";
import { fittedLoads } from "./proof-time.ts";
import type { Conducted } from "./record/judged.ts";
import { deciding, describeError, type ReportedError, type RunReport } from "./record/run-report.ts";
import { beginRun, type Run, type RunOptions } from "./run.ts";
import { stageDeadlines } from "./stage-runner.ts";
import { hasStoppedNodes } from "./stages/judge.ts";
import { leftovers } from "./teardown/inventory.ts";
import { leaveToGuardian } from "./teardown/part-from-guardian.ts";
import { inVirtualTime } from "./virtual-time.ts";

/** Records an error in the event stream and in `run.json`. */
type Report = (thrown: unknown) => void;

/**
 * Runs a plan, from its first event to removing everything that the run created, and writes `run.json`. Never rejects:
 * failures become the verdict.
 */
export async function executeRun(options: RunOptions): Promise<RunReport> {
  if (options.plan.clock) return await (await import("./fast-time.ts")).inFastTime(options, execute);
  const time = options.deployer.simulate?.();
  return time ? await inVirtualTime(options, time, execute) : await execute(options);
}

async function execute(options: RunOptions): Promise<RunReport> {
  let isUp = false;
  const run: Run = {
    ...beginRun(options),
    async reportSoFar(end) {
      const rest = { inventory: inventory.unaudited(), kept: true, errors: [], events: recorder.soFar() };
      await folder.writeJson("run.json", run.redact(reportOf(run, end, rest)));
      run.signal.throwIfAborted();
      isUp = true;
    },
  };
  const { clock, folder, interrupt, inventory, machine, recorder, stages } = run;
  const errors: ReportedError[] = [];
  const reported = new Set<unknown>();
  const report = (thrown: unknown) => {
    reported.add(thrown);
    const error = describeError(thrown, stages.current);
    errors.push(error);
    recorder.emit("error", error);
  };

  const end = await conducted(run, report);
  machine?.stop();
  run.realTime?.resume();
  // If the network was started for the user to work with, keep it running even after an error in its runner.
  const kept = await tearDown(run, isUp ? run.keep !== "never" : keeps(run, end.verdict), report);
  const audit = await inventory.audit();
  if (!kept) for (const leftover of leftovers(audit)) report(leftover);
  // Wait one event-loop turn for uncaught errors from the checks. They surface only then, when no stage is left to
  // report them.
  await clock.sleep(0);
  for (const { aborted, reason } of [interrupt, recorder.failed]) {
    if (aborted && !reported.has(reason) && !hasCode(reason, "NR-CORE-INTERRUPTED")) report(reason);
  }

  const ending = () => {
    const verdict: Verdict = worstVerdict([end.verdict, ...errors.map(() => "error" as const)]);
    return { verdict, why: verdict === end.verdict ? end.why : errors.map(({ message }) => message).join("; ") };
  };
  folder.freeReserve();
  recorder.emit("run.verdict", ending());
  const wasWritable = !recorder.failed.aborted;
  const events = await recorder.seal();
  // An error from closing the event stream can only be recorded in the report.
  if (wasWritable && recorder.failed.aborted) errors.push(describeError(recorder.failed.reason, "tear down"));
  return await writeReport(run, reportOf(run, { ...end, ...ending() }, { inventory: audit, kept, errors, events }));
}

function reportOf(
  run: Run,
  end: Conducted,
  rest: Pick<RunReport, "inventory" | "kept" | "errors" | "events">,
): RunReport {
  const { clock, plan, stages } = run;
  const real = run.realTime ?? run;
  const nodeProgram = run.program();
  const facts = {
    nodeKind: plan.nodeKind,
    backend: plan.deployer,
    profile: plan.profile,
    version: nodeProgram?.version,
  };
  const fitted = [...(plan.fitted ?? []), ...(run.fittedToMachine ?? []), ...fittedLoads(run.recorder.events)];
  return {
    v: 1,
    runId: run.runId,
    name: plan.name,
    ...(run.marks && testFields(run.marks, facts)),
    verdict: end.verdict,
    why: end.why,
    decidedBy: deciding(end),
    startedAt: new Date(real.wallAtStart).toISOString(),
    // Compute the end time from the run's clock, because the wall clock may have been adjusted during the run.
    endedAt: new Date(real.wallAtStart + real.clock.now()).toISOString(),
    ...(plan.clock && { fastClockMs: Math.round(clock.now()) }),
    seed: plan.seed,
    deployer: plan.deployer,
    nodeKind: plan.nodeKind,
    ...(nodeProgram && { nodeProgram }),
    ...(fitted.length > 0 && { fitted }),
    profile: plan.profile,
    planDigest: run.digest,
    build: run.build,
    forecast: run.forecast,
    expectations: end.expectations,
    stages: stages.timings,
    ...rest,
  };
}

/** Does the work of the run, and turns an error that stops it into a verdict. */
async function conducted(run: Run, report: Report): Promise<Conducted> {
  const { machine, recorder, signal } = run;
  const readLoad = machine?.measureLoad();
  try {
    const end = await (run.act ?? conduct)(run);
    const cause = end.verdict === "passed" ? null : machine?.causeOf(null);
    if (cause) report(cause);
    return end;
  } catch (thrown) {
    const load = recorder.events.some(({ type }) => type === "machine.load") ? null : readLoad?.();
    if (load) recorder.emit("machine.load", load);
    return { ...endUnjudged(signal.aborted ? signal.reason : thrown, run, report), expectations: [] };
  }
}

/** Writes the report. If that fails, the run's verdict becomes an error, and the caller still gets the report. */
async function writeReport({ folder, redact }: Run, report: RunReport): Promise<RunReport> {
  const document = redact(report);
  try {
    await folder.writeJson("run.json", document);
    return document;
  } catch (thrown) {
    const error = describeError(thrown, "tear down");
    const verdict = worstVerdict([document.verdict, "error"]);
    return {
      ...document,
      verdict,
      decidedBy: deciding({ ...document, verdict }),
      why: error.message,
      errors: [...document.errors, error],
    };
  }
}

/** Errors that mean the network was too slow, or forked before it was judged. A stalled host can cause them too. */
const TIMING_ERRORS = [
  "NR-CORE-DEADLINE",
  "NR-RUN-BASELINE",
  "NR-RUN-DIVERGED",
  "NR-RUN-READY",
  "NR-RUN-STAGE",
] as const;

/** Returns the verdict of a run that `thrown` stopped before it was judged. Reports the error if it is the cause. */
function endUnjudged(thrown: unknown, run: Run, report: Report): Pick<Conducted, "verdict" | "why"> {
  const { interrupt, machine, recorder } = run;
  if (hasCode(interrupt.reason, "NR-CORE-INTERRUPTED"))
    return { verdict: "interrupted", why: errorText(interrupt.reason) };
  const trouble = foldMachineTrouble(recorder.events);
  if (trouble.length > 0 && hasCode(thrown, ...TIMING_ERRORS)) {
    const why = `${trouble.join("; ")}; the run ended before it could be judged: ${errorText(thrown)}`;
    return { verdict: "inconclusive", why };
  }
  const error = machine?.causeOf(thrown) ?? thrown;
  if (error !== undefined) report(error);
  return { verdict: "error", why: errorText(error) };
}

/**
 * Ends the run's work and removes everything that it created, unless its nodes are to stay up.
 * @param report called with each error; none of them stops the teardown
 * @returns whether the nodes stay up
 */
async function tearDown(run: Run, isToStay: boolean, report: Report): Promise<boolean> {
  const { forecast, guardian, plan, stages, teardown } = run;
  const kept = guardian !== null && isToStay && (await leaveToGuardian(guardian, teardown, report));
  const stepTimeoutMs = stageDeadlines(plan, forecast, run.nodeKind)["tear down"] / 2;
  const work = async () => {
    for (const error of await teardown.run(stepTimeoutMs)) report(error);
  };
  try {
    // Uses its own signal: whatever aborted the run must not abort the teardown.
    await stages.run("tear down", work, { signal: new AbortController().signal });
  } catch (thrown) {
    report(thrown);
  }
  return kept;
}

/** Decides whether to leave the nodes up. An interrupted run is removed unless `keep` is `always`. */
function keeps({ broken, keep, recorder }: Run, verdict: Verdict): boolean {
  const isPastPreflight = recorder.events.some(
    (event) => event.type === "stage.started" && (event.stage === "tasks" || event.stage === "reserve"),
  );
  if (broken.signal.aborted || !isPastPreflight) return false;
  if (keep === "on-success") return verdict === "passed";
  if (keep !== "on-failure") return keep === "always";
  return verdict !== "passed" && verdict !== "interrupted" && !hasStoppedNodes(recorder.events);
}
