import { once } from "node:events";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { CodedError, errorText, must } from "../../core/errors.ts";
import { COUNTS_FOLDER } from "../../host/line-counts/run-counts.ts";
import { systemClock, wallNow } from "../../host/machine/system-clock.ts";
import { cleanRun } from "../../host/processes/runs.ts";
import { eventLines } from "../../host/run-folder/log-lines.ts";
import { JOB_RUN_ID } from "../../host/run-folder/run-id.ts";
import type { RunEvent } from "../../model/events/events.ts";
import { readEnvironment } from "../../plan/environment.ts";
import { commandResult, type Ended, type LeftOut, labelled, type Work } from "../../report/command-result.ts";
import { renderError } from "../../report/error-text.ts";
import type { PageServer } from "../../report/page/server.ts";
import { printable } from "../../report/printable.ts";
import type { Reporter } from "../../report/reporter.ts";
import { testTitle } from "../../report/suite/tests.ts";
import { highlightsOf, resultText } from "../../report/summary.ts";
import type { RunReport } from "../../runner/record/run-report.ts";
import { type Parts, type RunPlace, type StartedRun, type StartOptions, startRun } from "../../runner/start.ts";
import { countsAs } from "../../scenario/suite/outcome.ts";
import { placeOf, type Skipped } from "../../scenario/suite/test.ts";
import type { Baseline } from "../../suites/baseline.ts";
import { openCallRecord } from "../../suites/call-record.ts";
import type { Capacity } from "../../suites/capacity.ts";
import { nextRun } from "../../suites/next-run.ts";
import type { PreparedRun } from "../../suites/prepared-run.ts";
import { Schedule, titleOf } from "../../suites/schedule.ts";
import type { ChosenShard } from "../../suites/shard.ts";
import { longestFirst, ownTimes, TimeRecord, type Times } from "../../suites/times.ts";
import { isCi } from "../ci.ts";
import type { CliContext } from "../context.ts";
import { type EndSignal, verdictExit } from "../exit-codes.ts";
import { type Interrupts, listenForInterrupts } from "../interrupts.ts";
import { notes, notesTo } from "../notes.ts";
import { logToErrors } from "../output.ts";
import { hideOwnSecrets, ownSecrets } from "../own-secrets.ts";
import { passSignalsToCommands } from "../pass-signals.ts";
import { variablesOf } from "../planning/file-variables.ts";
import { IS_CHILD, warnOfIdleVariables } from "../planning/idle-variables.ts";
import { untilSignal } from "../until-signal.ts";
import { commandLine } from "./again.ts";
import type { Batch } from "./batch.ts";
import type { Call } from "./call.ts";
import { runAsJob, tellParent } from "./job.ts";
import { openOutlets } from "./outlets.ts";
import { openReporting, together } from "./reporting.ts";
import { askPrometheus, checkKeeping, checkPause, jobsFor } from "./run-checks.ts";
import type { RunSettings } from "./run-flags.ts";
import { mentionDevProofs } from "./slow-proofs.ts";

/** How often to run the plans, and how many to run concurrently. */
interface Rounds extends Omit<Batch, "cells"> {
  readonly shard?: ChosenShard | undefined;
  readonly leftOut?: readonly LeftOut[];
  readonly skipped?: readonly Skipped[];
  readonly baseline?: Baseline | undefined;
  /** The records that `--times` named. */
  readonly earlier?: Times | undefined;
}
const ONCE: Rounds = { times: 1, untilFailure: false, jobs: 1 };

/**
 * Grace period for writing the report after a second signal. Writing takes a second or two on an idle machine.
 */
const FORCED_MS = 10_000;

/**
 * Runs plans round by round. Stops when one is interrupted or, with `untilFailure`, doesn't pass. Resolves with the exit
 * code of the worst verdict.
 * @param batch absent for commands that make a single run, which `--last-failed` doesn't repeat
 */
export async function runAll(
  prepared: readonly PreparedRun[],
  settings: RunSettings,
  parts: Parts,
  context: CliContext,
  batch?: Rounds,
): Promise<number> {
  checkKeeping(prepared, settings, parts);
  checkPause(settings, context);
  await warnOfIdleVariables(
    context.env,
    prepared.map(({ resolved }) => resolved.plan),
  );
  const rounds = batch ?? ONCE;
  if (settings.inCluster) (await import("./in-cluster.ts")).checkInCluster(prepared, settings, rounds.jobs, context);
  const ordered =
    rounds.jobs === "auto"
      ? longestFirst(prepared, rounds.earlier ?? ownTimes(settings.out, hideOwnSecrets))
      : prepared;
  const schedule = new Schedule(ordered, rounds.times, hideOwnSecrets);
  const { planned } = schedule;
  const { jobs, capacity } = jobsFor(rounds.jobs, prepared, planned, settings);
  await askPrometheus(prepared, settings, context);
  const isSuite = planned + (rounds.skipped?.length ?? 0) > 1 && !settings.verbose;
  const reporters = settings.reporters.map((one) =>
    one.isDefault && isSuite ? { ...one, name: "list" as const } : one,
  );
  const reporting = openReporting(reporters, context);
  reporting.progress(schedule.unfinished());
  const record = batch
    ? openCallRecord(settings, schedule, {
        hide: hideOwnSecrets,
        warn: notes.warn,
        hasJobs: jobs > 1,
        // With --watch, a round's process starts while the round before it still runs.
        begunAt: context.round ? wallNow() : performance.timeOrigin,
        skipped: batch.skipped ?? [],
        baseline: batch.baseline,
        shard: batch.shard,
        leavesOut: context.round?.leavesOut,
      })
    : null;
  using _logs = reporting.isDocument ? logToErrors() : null;
  // With --jobs, each child process sends its traces itself.
  const others =
    jobs > 1 ? [] : await openOutlets(settings, context, reporting.isDocument ? context.errors : context.output);
  const server = settings.ui ? await serve(parts, context) : null;
  const outlets = server ? [...others, server] : others;
  const interrupts = listenForInterrupts(context, (signal) => {
    if (settings.inCluster && signal === "SIGHUP") return;
    const text = interruptNotice(signal);
    if (call.watched && !reporting.isDocument) call.watched.note(text);
    else notes.warn(text);
  });
  const call: Call = { settings, parts, context, interrupts, reporting, outlets, record, watched: null };
  const { failure, runOf, ...work } = await runRounds(schedule, { ...rounds, jobs, capacity }, call).finally(
    interrupts.release,
  );
  const { ended } = work;
  context.round?.ended(prepared, schedule.notPassed());
  const isInterrupted = commandResult(work).verdict === "interrupted";
  const comparisons = (isInterrupted ? undefined : rounds.baseline?.compare(ended)) ?? [];
  for (const one of rounds.baseline?.fallenShort(ended, comparisons) ?? [])
    schedule.end(must(runOf.get(one), "the run's plan"), "failed");
  const result = commandResult({ ...work, comparisons, leftOut: rounds.leftOut ?? [], skipped: rounds.skipped ?? [] });
  const page = await record?.finish(result);
  reporting.finish(ownSecrets().hide(result), page);
  try {
    reporting.close();
  } catch (thrown) {
    if (!failure) throw thrown;
    notes.warn(errorText(thrown));
  }
  if (page && !reporting.isDocument && !reporting.isList) context.output.write(`\nsummary: ${printable(page)}\n`);
  const screen = reporting.isDocument ? context.errors : context.output;
  const text = resultText(result, screen, { lists: planned > 1 && ended.length > 0 && !reporting.isDocument });
  if (text !== "" && !reporting.isList) screen.write(text);
  const counted = [...ended, ...work.repeated]
    .map(({ folder }) => folder)
    .filter((one) => existsSync(join(one, COUNTS_FOLDER)));
  if (counted.length > 0 && context.env[IS_CHILD] === undefined && !interrupts.second.aborted)
    await (await import("./line-counts.ts")).reportLines(counted, settings.out, screen, context);
  // Throw the error so that it sets the exit code. But if a run has failed, that verdict is worse and sets the exit
  // code instead.
  if (failure && result.verdict !== "failed") throw failure.reason;
  if (failure) context.errors.write(renderError(failure.reason, { debug: settings.debug }));
  server?.finish();
  if (server && !failure && !interrupts.first.aborted && !isCi(context.env))
    await untilSignal(`the report is available at ${server.url} until Ctrl-C`, context);
  for (const outlet of outlets) await outlet.close();
  return verdictExit(result.verdict, interrupts.signal);
}

async function serve({ registry }: Parts, { errors }: CliContext): Promise<PageServer> {
  const { servePage } = await import("../../report/page/server.ts");
  const server = await servePage(registry, systemClock);
  notesTo(errors).info(`watch the run at ${server.url}`);
  return server;
}

/** `failure` is the first error that left a run without a verdict. No run begins after it. */
async function runRounds(
  schedule: Schedule,
  rounds: Rounds & { readonly jobs: number; readonly capacity: Capacity | undefined },
  call: Call,
): Promise<
  Pick<Work, "ended" | "repeated" | "planned" | "unfinished" | "stoppedBy" | "error"> & {
    readonly failure?: PromiseRejectedResult | undefined;
    readonly runOf: ReadonlyMap<Ended, PreparedRun>;
  }
> {
  const { interrupts, record, reporting, context } = call;
  const started: Promise<Ended>[] = [];
  const runOf = new Map<Ended, PreparedRun>();
  const taken = new TimeRecord(hideOwnSecrets);
  const repeated: Ended[] = [];
  let isStopped = false;
  let failures = 0;
  const { maxFailures = Number.POSITIVE_INFINITY, retries = 0 } = rounds;
  const attempts = async (run: PreparedRun): Promise<Ended> => {
    for (let left = retries; ; left--) {
      const marking: Marking = (report) =>
        left > 0 && !interrupts.first.aborted && mayBeRepeated(report) ? { ...report, isRepeated: true } : report;
      const ended = await (rounds.jobs > 1 ? runConcurrently : runHere)(run, call, marking);
      if (ended.marked?.state !== "repeated") return ended;
      repeated.push(ended);
      record?.save({ ...ended, title: titleOf(run, hideOwnSecrets) });
    }
  };
  const work = async () => {
    for (;;) {
      using turn = await nextRun(schedule, rounds.capacity, () => isStopped, interrupts.first);
      if (!turn) return;
      const { run } = turn;
      const begunAt = wallNow();
      const running = attempts(run);
      started.push(running);
      const ended = await running;
      runOf.set(ended, run);
      const verdict = countsAs(ended);
      schedule.end(run, verdict);
      if (verdict === "passed" || verdict === "failed") taken.add(run, begunAt, wallNow());
      if (verdict !== "passed") failures++;
      isStopped ||= (rounds.untilFailure && verdict !== "passed") || failures >= maxFailures;
      if (rounds.untilFailure && verdict !== "passed" && verdict !== "interrupted") schedule.dropLaterRounds();
      reporting.progress(schedule.unfinished());
      record?.save({ ...ended, title: titleOf(run, hideOwnSecrets) });
    }
  };
  const stop = () => {
    isStopped = true;
  };
  const workers = await Promise.allSettled(Array.from({ length: rounds.jobs }, () => work().finally(stop)));
  if (schedule.planned > 1 || rounds.shard)
    taken.save(call.settings.out, notes.warn, rounds.shard && rounds.earlier?.given);
  const errors = workers.filter((worker) => worker.status === "rejected");
  const failure = interrupts.signal ? undefined : errors.shift();
  for (const { reason } of errors) context.errors.write(renderError(reason, { debug: false }));
  const isOnPurpose = (rounds.untilFailure || failures >= maxFailures) && !failure && !interrupts.first.aborted;
  const stoppedBy = interrupts.signal ? "signal" : isOnPurpose ? "verdict" : undefined;
  const error = failure && {
    code: failure.reason instanceof CodedError ? failure.reason.code : "NR-CORE-INTERNAL",
    message: errorText(failure.reason),
  };
  const ended = (await Promise.allSettled(started)).flatMap((run) => (run.status === "fulfilled" ? [run.value] : []));
  return {
    ended,
    repeated,
    planned: schedule.planned,
    unfinished: schedule.unfinished(),
    stoppedBy,
    error,
    failure,
    runOf,
  };
}

/** Opens the reporters of a run, and labels its name with the settings that distinguish it from the other runs. */
function reporterOf(run: PreparedRun, place: RunPlace, begunAt: number, call: Call): Reporter {
  const { reporting, outlets, settings, context } = call;
  context.round?.started(run, place.program?.program);
  const { resolved } = run;
  const { sources } = resolved;
  const { plan, fields = [] } = ownSecrets().hide({ plan: resolved.plan, fields: run.fields });
  const siteOf = (expectation: string) => sources.at(`expectations.${expectation}`);
  const name = ownSecrets().hide(resolved.marks?.title ?? plan.name);
  const test = run.test && { title: testTitle({ name, fields }), place: placeOf(run.test), isRepeated: !!run.isRound };
  const header = {
    ...place,
    plan,
    test,
    siteOf,
    title: titleOf(run, hideOwnSecrets),
    begunAt,
    command: commandOf(run, call),
  };
  const shown = { forecast: resolved.forecast, cwd: context.folder, verbose: settings.verbose };
  const reporter = together([reporting, ...outlets].map((each) => each.open({ ...header, ...shown })));
  return {
    ...reporter,
    end: (report) => reporter.end({ ...report, name: labelled(report.title ?? report.name, fields) }),
  };
}

/**
 * Returns the command that repeats a run. Adds --in-cluster, which `again` omits because the Job gets the same
 * arguments.
 */
function commandOf({ again }: PreparedRun, { settings, context }: Call): string {
  return commandLine(settings.inCluster ? [...again, "--in-cluster"] : again, context.env);
}

function finished(run: PreparedRun, report: RunReport, folder: string, begunAt: number, call: Call): Ended {
  const { test, fields = [] } = run;
  const shown = highlightsOf(report);
  const took = { ...shown.took, ms: wallNow() - begunAt, isVirtual: false };
  return {
    test,
    folder,
    fields,
    command: commandOf(run, call),
    ...shown,
    startedAt: new Date(begunAt).toISOString(),
    took,
  };
}

/** Adds `isRepeated` to the report of a run that will be retried. */
type Marking = (report: RunReport) => Parameters<Reporter["end"]>[0];

async function runHere(run: PreparedRun, call: Call, marking: Marking): Promise<Ended> {
  const { settings, parts, context } = call;
  const begunAt = wallNow();
  const onStart: StartOptions["onStart"] = (place) => {
    call.record?.save();
    notes.debug(printable(`running ${commandOf(run, call)} in ${place.folder}`));
    call.watched = reporterOf(run, place, begunAt, call);
    const [{ event: report }, mention] = [call.watched, mentionDevProofs(run.resolved.plan, place.program, context)];
    return (event) => {
      report(event);
      mention(event);
    };
  };
  const here = async () => {
    const keep =
      run.resolved.plan.kubernetes && readEnvironment(context.env).values.keepPods ? "always" : settings.keep;
    const command = commandLine(run.again, context.env);
    const pause = settings.pauses ? await import("./pause.ts") : undefined;
    const onPause: StartOptions["onPause"] = pause && ((paused) => pause.holdPause(paused, call.watched, context));
    const options = { ...run, ...settings, keep, parts, command, onStart, onPause, runId: context.env[JOB_RUN_ID] };
    const { report, folder } = await startInterruptible({ ...options, wantsCounts: () => true }, call.interrupts);
    return { report: await report, folder };
  };
  const there = async () => (await import("./in-cluster.ts")).runInCluster(run, call, onStart);
  try {
    const { folder, ...outcome } = await withVariables(run, context, settings.inCluster ? there : here);
    tellParent(folder, context);
    const report = marking(outcome.report);
    must(call.watched, "the reporter of a run").end(report);
    return finished(run, report, folder, begunAt, call);
  } catch (thrown) {
    call.watched?.abandon();
    throw thrown;
  } finally {
    call.watched = null;
    context.round?.ran(run);
  }
}

/**
 * Executes a run with its file's environment variables. The run's changes to them affect neither other files nor the
 * printed rerun command.
 */
async function withVariables<T>(run: PreparedRun, context: CliContext, work: () => Promise<T>): Promise<T> {
  const variables = variablesOf(context);
  if (!run.variables) variables.share();
  variables.enter(run.variables);
  try {
    return await work();
  } finally {
    for (const name of variables.leave()) {
      const who = printable(run.test?.file ?? run.resolved.plan.name);
      notes.warn(`${who} changed ${name} during its run, which is too late for a setting; set it in the project file`);
    }
  }
}

/**
 * Executes a run in a child process. Its events are replayed after it ends, so that the output of concurrent runs
 * doesn't interleave.
 */
async function runConcurrently(run: PreparedRun, call: Call, marking: Marking): Promise<Ended> {
  const { context, reporting } = call;
  if (!reporting.isList) notes.info(`started: ${printable(commandLine(run.again, context.env))}`);
  const begunAt = wallNow();
  const end = reporting.begin?.(titleOf(run, hideOwnSecrets));
  const { folder, imported, ...outcome } = await runAsJob(run.again, call).finally(end);
  context.round?.ran(run, imported);
  const report = marking(outcome.report);
  const reporter = reporterOf(run, { runId: report.runId, folder, program: report.nodeProgram }, begunAt, call);
  const mention = mentionDevProofs(run.resolved.plan, report.nodeProgram, context);
  for (const line of eventLines(join(folder, "events.ndjson"))) {
    if (!line.endsWith("}")) continue;
    const event = JSON.parse(line) as RunEvent;
    reporter.event(event);
    mention(event);
  }
  reporter.end(report);
  return finished(run, report, folder, begunAt, call);
}

export function interruptNotice(signal: EndSignal): string {
  return `${signal}: taking everything down; a second signal exits immediately`;
}

/** Starts a run that stops on the first signal. After a second one, its report may reject with NR-RUN-FORCED. */
export async function startInterruptible(
  options: Omit<StartOptions, "interrupt">,
  { first, second }: Interrupts,
): Promise<StartedRun> {
  const onSetup = () => ({
    [Symbol.dispose]: passSignalsToCommands(),
    note: (text: string) => notes.info(printable(text)),
  });
  const run = await startRun({ ...options, interrupt: first, onSetup });
  return { ...run, report: Promise.race([run.report, forced(run.runId, second)]) };
}

/** Waits for a second signal, kills the run's processes on this machine and gives the run a moment to record that. */
async function forced(runId: string, second: AbortSignal): Promise<never> {
  await once(second, "abort");
  await cleanRun({ runId, clock: systemClock, graceMs: 0 });
  await systemClock.sleep(FORCED_MS);
  throw new CodedError("NR-RUN-FORCED", `run ${runId} was cut short by a second signal before its report was written`);
}

/** Returns true if `--retries` may repeat a run. A run that found a problem is not repeated, as that could hide it. */
function mayBeRepeated({ verdict, errors, kept, runId }: RunReport): boolean {
  if (verdict !== "inconclusive" || errors.length > 0) return false;
  if (kept) notes.warn(`run ${runId} is inconclusive, but it isn't repeated, because its nodes are kept`);
  return !kept;
}
