/** The process that makes the runs of a search, one at a time. It stays alive, because warm code runs much faster. */

import { rm } from "node:fs/promises";
import { createInterface } from "node:readline";
import { digestOf } from "../../core/canonical-json.ts";
import type { ErrorCode } from "../../core/error-codes.ts";
import { CodedError, errorText, must } from "../../core/errors.ts";
import { wasCutOff } from "../../expectations/judging/classify.ts";
import { dieAfterParent } from "../../host/runtime/parent-watch.ts";
import type { RunEvent } from "../../model/events/events.ts";
import { foldProverTrouble } from "../../model/evidence/folds/proving.ts";
import { clockObstacle, noFastClock, withClock } from "../../plan/clock.ts";
import { wantsDevProofs, withProofs } from "../../plan/proofs.ts";
import { type ResolvedPlan, resolve } from "../../plan/resolve.ts";
import { withCustomNodeKind } from "../../plan/topology/custom-node-kind.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { RefusedPlan } from "../../plan/written.ts";
import { renderError } from "../../report/error-text.ts";
import { hasCode } from "../../runner/coded.ts";
import { fittedLoads } from "../../runner/proof-time.ts";
import type { JudgedExpectation } from "../../runner/record/judged.ts";
import { verdictOf } from "../../runner/stages/judge.ts";
import { findUntested, isUnmet } from "../../runner/stages/request.ts";
import { startRun } from "../../runner/start.ts";
import { sourcesOf } from "../../scenario/loader/kept-sources.ts";
import { markedEnd, testFields } from "../../scenario/suite/outcome.ts";
import { ComparisonObserver } from "../../search/compare/observer.ts";
import { OLD_NAME } from "../../search/compare/old-build.ts";
import { forEitherBuild, programsFor } from "../../search/compare/places.ts";
import { setCountsAside } from "../../search/explore/lines.ts";
import { withRecordedActions } from "../../search/generate/actions.ts";
import { coverageOf, leavesTrialDecided } from "../../search/generate/coverage.ts";
import { documentOf, fixedSchedule, withFaults } from "../../search/generate/document.ts";
import { drawScenario } from "../../search/generate/draw.ts";
import { falseAlarmOf } from "../../search/generate/false-alarms.ts";
import { stateSignals } from "../../search/generate/signals.ts";
import { avoiding } from "../../search/generate/triggers.ts";
import { doubtsOf, leadsIn } from "../../search/triage/lead.ts";
import { startFailure } from "../../search/triage/start-failure.ts";
import { mainFailures } from "../../search/triage/symptoms.ts";
import {
  asLine,
  CANCEL,
  END,
  type Job,
  PROBE,
  REPLY_MARK,
  type Reply,
  type Request,
  type SearchClock,
} from "../../search/workers/protocol.ts";
import {
  dropIdleState,
  failuresIfForbidden,
  loggedSignals,
  testedBuild,
  testedPrograms,
  tracedFailures,
} from "../../search/workers/remains.ts";
import { type CliContext, processContext } from "../context.ts";
import { listenForSignals } from "../interrupts.ts";
import { writeOwn } from "../output.ts";
import { ownSecrets } from "../own-secrets.ts";
import { variablesOf } from "../planning/file-variables.ts";
import { type LoadedPlan } from "../planning/load-plans.ts";
import { commandLine, flagWords } from "../running/again.ts";
import { checkExpectation, isIncurable } from "./bisect-mistakes.ts";
import { hasRealNodes } from "./clock.ts";
import { type OpenSetting, openSetting, withPrograms } from "./setting.ts";

/** A worker has this long to end its run after the search was killed. Then its guardian removes the nodes. */
const ORPHAN_MS = 5_000;
/** The errors of a run whose cluster has removed a pod, or lost a machine. */
const TAKEN_AWAY: readonly string[] = ["NR-K8S-REMOVED", "NR-K8S-MACHINE"] satisfies ErrorCode[];

/** Answers requests until it is told to end. Its input also ends if the search is killed. */
export async function runWorker(): Promise<number> {
  dieAfterParent(ORPHAN_MS);
  const context = processContext();
  let setting: Promise<OpenSetting> | undefined;
  let cancel = new AbortController();
  let answered = Promise.resolve();
  const interrupt = () => cancel.abort(new CodedError("NR-CORE-INTERRUPTED", "the search no longer needs this run"));
  const answer = async (request: Request, cancelled: AbortSignal) => {
    // The search kills a stuck worker itself, so a trial needs no watchdog thread.
    const interrupts = listenForSignals(context);
    const signal = AbortSignal.any([cancelled, interrupts.first]);
    setting ??= openSetting(request.setting, context);
    const reply = await setting.then((open) => runJob(request, open, signal, context)).catch(replyTo);
    interrupts.release();
    writeOwn("stdout", `${REPLY_MARK}${asLine(reply)}\n`);
  };
  for await (const line of createInterface({ input: process.stdin })) {
    if (line === END) break;
    if (line === CANCEL) {
      interrupt();
    } else if (line === PROBE) {
      writeOwn("stdout", `${REPLY_MARK}${PROBE}\n`);
    } else {
      cancel = new AbortController();
      answered = answer(JSON.parse(line) as Request, cancel.signal);
    }
  }
  interrupt();
  await answered;
  return 0;
}

function replyTo(thrown: unknown): Reply {
  if (thrown instanceof RefusedPlan) return { refused: thrown.what, problems: thrown.problems };
  const why = errorText(thrown);
  const clockRefusal = hasCode(thrown, "NR-CLOCK-UNSUPPORTED") ? why : undefined;
  return { trial: { verdict: "error", why, failures: [] }, isSpent: true, clockRefusal };
}

/** @throws CodedError NR-CLOCK-UNSUPPORTED */
function onClock(prepared: Prepared, clock: SearchClock): Prepared {
  const { resolved, command } = prepared;
  if (clock === "real" || resolved.plan.clock || (clock !== "fast" && !hasRealNodes(resolved.plan))) return prepared;
  const plan = withClock(resolved.plan, "fast");
  const obstacle = clockObstacle(plan);
  if (obstacle) throw noFastClock(obstacle);
  const again = command && { command: `${command} --clock fast` };
  return { ...prepared, resolved: { ...resolved, plan, digest: digestOf(plan) }, ...again };
}

/** Gives a run the proofs that its job asks for, and names them in its command. A snapshot's proofs can't change. */
function withProofsOf({ hasRealProofs }: Job, { settings }: OpenSetting, prepared: Prepared): Prepared {
  const { resolved, command } = prepared;
  if (!wantsDevProofs(resolved.plan) || resolved.plan.snapshot) return prepared;
  const plan = hasRealProofs ? withProofs(resolved.plan, "real") : resolved.plan;
  const again = command &&
    settings.wantsDevProofs && { command: `${command} --proofs ${hasRealProofs ? "real" : "dev"}` };
  return { ...prepared, resolved: { ...resolved, plan, digest: digestOf(plan) }, ...again };
}

interface Prepared {
  readonly resolved: ResolvedPlan;
  readonly loaded: LoadedPlan | null;
  readonly refused?: readonly string[];
  readonly themes?: readonly string[];
  readonly command?: string;
  readonly otherTests?: readonly string[] | undefined;
}

let lookedAt: Promise<unknown> | undefined;

/** A node kind knows what a build can carry only after it has looked at that build, and a draw depends on that. */
function lookAtBuild(planner: OpenSetting["planner"], base: WrittenDocument): Promise<unknown> {
  const resolved = planner.resolve(withFaults(base, []), { lengthens: true });
  // The run reports any problem with the program.
  return planner
    .kindOf(resolved)
    .program.prepare({ plan: resolved.plan, runId: "" })
    .catch(() => undefined);
}

async function prepare(job: Job, setting: OpenSetting, context: CliContext, clock: SearchClock): Promise<Prepared> {
  const { flags, original, parts, planner, settings } = setting;
  // The previous job may have loaded another file, or changed variables while it ran.
  variablesOf(context).enter();
  const planOf = (document: WrittenDocument) =>
    (job.both ? withPrograms(setting, programsFor(document, job.both)) : setting).planner.resolve(document);
  if (job.type === "document") return { resolved: planOf(job.document), loaded: original, ...job.asTrial };
  if (job.type === "draw") {
    // Use the current clock, because the search may have fallen back to real time since it planned this trial.
    const space = { ...job.space, isOnFastClock: clock !== "real" };
    if (space.build) await (lookedAt ??= lookAtBuild(planner, space.base));
    const { document, refused, themes } = drawScenario(space, job.seeds, planner, job.mix);
    const leastFaults = job.mix ? 0 : job.space.faultCount[0];
    const spared = avoiding(document, job.avoid ?? [], planner, leastFaults);
    return { resolved: planOf(spared), loaded: original, refused, themes };
  }
  const loaded = await setting.load(job.file);
  const given = settings.seed ?? loaded.plan.document.seed ?? settings.environment?.values.seed;
  const first = resolve(loaded.plan, { ...settings, drawnSeed: `${settings.drawnSeed}-${job.round}` }, parts.registry);
  // Vary the seed in later rounds, unless the run starts from a snapshot, whose keys derive from its seed.
  const isVaried = given && job.round > 1 && !first.plan.snapshot;
  const seed = `${first.plan.seed}-${job.round}`;
  const resolved = isVaried ? resolve(loaded.plan, { ...settings, seed }, parts.registry) : first;
  checkExpectation(resolved.plan, job.bisect?.expectation);
  const others = flags.filter((word) => !word.startsWith("--seed="));
  const command = commandLine(["run", job.file, ...others, ...flagWords("seed", resolved.plan.seed)], context.env);
  return { resolved, loaded, command, otherTests: job.saved && (await setting.namedTestsIn(job.file)) };
}

/** Returns a reply that skips a finding from the fast clock if it would take hours in real time; otherwise null. */
function skipped(job: Job, { plan, marks }: ResolvedPlan): Reply | null {
  if (job.type !== "file" || job.saved?.foundOn !== "fast" || plan.clock || !plan.chain?.publicNetwork) return null;
  const why = "it takes hours without the fast clock";
  const facts = { nodeKind: plan.nodeKind, backend: plan.deployer, profile: plan.profile };
  const expectedFailure = marks && testFields(marks, facts).expectedFailure;
  return { trial: { verdict: "inconclusive", why, failures: [], isSkipped: true, expectedFailure }, isSpent: false };
}

async function runJob(
  { job, out, countsLines = false, setting: { judgesStart, isCompared, clock = "real" } }: Request,
  setting: OpenSetting,
  interrupt: AbortSignal,
  context: CliContext,
): Promise<Reply> {
  const { parts } = setting;
  const bisect = job.type === "file" ? job.bisect : undefined;
  let prepared: Prepared;
  try {
    prepared = await prepare(job, job.programs ? withPrograms(setting, job.programs) : setting, context, clock);
  } catch (thrown) {
    if (job.type !== "file" || !bisect || !isIncurable(thrown, job.file, context)) throw thrown;
    const mistake = renderError(thrown, { debug: false });
    return { trial: { verdict: "error", why: errorText(thrown), failures: [], mistake }, isSpent: true };
  }
  const {
    resolved,
    loaded,
    command,
    themes,
    refused = [],
  } = onClock(withProofsOf(job, setting, prepared), job.isInRealTime ? "real" : clock);
  const { plan, customs, forecast } = resolved;
  const isTrial = job.type === "draw" || (job.type === "document" && job.asTrial !== undefined);
  const unrun = skipped(job, resolved);
  if (unrun) return unrun;
  const events: RunEvent[] = [];
  const observer = isCompared ? new ComparisonObserver() : undefined;
  const started = await startRun({
    parts,
    resolved,
    out,
    interrupt,
    command,
    keep: "never",
    isUnwatched: true,
    observer,
    wantsCounts: (program) => countsLines && !(isCompared && program === OLD_NAME),
    snapshotTo: job.type === "draw" ? job.snapshotTo : undefined,
    endsAt: job.type === "draw" ? undefined : job.endsAt,
    judgesCutOff: isTrial,
    page: job.type === "file",
    scenarioDigest: loaded?.digest ?? null,
    ...(loaded && { scenario: loaded.scenario, sources: sourcesOf(loaded, ownSecrets(context.env)) }),
    onStart: () => (event) => void events.push(event),
  });
  const report = await started.report;
  const counts = setCountsAside(started.folder, out);
  const without = (isLeftOut: (one: JudgedExpectation) => boolean) => {
    const others = report.expectations.filter((one) => !isLeftOut(one));
    return report.verdict === "inconclusive" && others.length > 0 && verdictOf(others, events);
  };
  const judged = report.expectations.filter((one) => !leavesTrialDecided(one, customs));
  const asTrial = without((one) => leavesTrialDecided(one, customs));
  const unstarted = judgesStart ? startFailure(report, events) : null;
  // A search varies and shrinks scenarios, so it asks for evidence of their checks from its trials as a whole.
  // `bisect` needs them all, unless it asks about one check. No other trial makes up for a program, an era or an
  // operation that a file names.
  const isCutShort = job.type === "file" && findUntested(plan, events).length > 0;
  const needsAll = isCutShort || (bisect && bisect.expectation === undefined);
  const whole = (isTrial ? asTrial : !needsAll && without(isUnmet)) || {
    ...report,
    verdict: unstarted ? "failed" : report.verdict,
  };
  // A passing run doesn't make a commit good if the check that `bisect` asks about wasn't judged.
  const unjudged = report.expectations.find((one) => one.notJudged && one.expectation === bisect?.expectation);
  const { verdict, why } =
    unjudged && whole.verdict === "passed"
      ? ({ verdict: "inconclusive", why: `${unjudged.expectation} was not judged: ${unjudged.summary}` } as const)
      : whole;
  const remains = { folder: started.folder, plan, events, report };
  const nodeKind = must(withCustomNodeKind(parts.registry, customs).nodeKinds.get(plan.nodeKind), "the node kind");
  const failures = tracedFailures({ ...remains, unstarted }, nodeKind);
  // Look for anomalies in a rerun just as in its trial. Otherwise a comparison would blame the difference on a build.
  const leads = leadsIn(report.expectations, doubtsOf(asTrial || { verdict, why }, judged, events), { plan, events });
  const isEvidence = verdict === "failed" || (isTrial && leads.length > 0);
  const faults = fixedSchedule(plan, events);
  // Record that the run had real proofs although dev proofs were wanted, as with a snapshot or a build without a test
  // copy.
  const hadReal = setting.settings.wantsDevProofs && report.nodeProgram && !report.nodeProgram.proofs;
  const ran = documentOf(hadReal ? withProofs(plan, "real") : plan, loaded?.plan.document, parts.registry);
  const run = {
    document: withRecordedActions(withFaults(job.both ? forEitherBuild(ran) : ran, faults), events),
    clock: plan.clock,
    proofs: report.nodeProgram?.proofs,
    coverage: {
      ...coverageOf(report.expectations, { plan, events }, customs, wasCutOff(events) ? [] : themes),
      refused,
      falseAlarm: falseAlarmOf(resolved, faults.length),
    },
    naturalConflict: forecast.naturalConflict,
    build: testedBuild(report, events),
    programs: await testedPrograms(report, plan, events),
    observed: observer?.observed(plan, report, events),
    folder: isEvidence ? started.folder : null,
  };
  const signals = isTrial ? [...stateSignals(run.coverage, events), ...loggedSignals(started.folder)] : [];
  if (isEvidence) dropIdleState(started.folder, plan, mainFailures(failures));
  // Delete in the background, so that the next run can start. The search removes any leftovers when it ends.
  else void rm(started.folder, { recursive: true }).catch(() => undefined);
  // Don't reuse this worker after running a scenario's own code: a process loads a file once, so its state would carry
  // over.
  const hasCode =
    plan.services !== undefined ||
    plan.workloads.some(({ custom }) => custom) ||
    [...customs.expectations.values()].some(({ isState }) => !isState);
  return {
    trial: {
      verdict,
      why,
      failures,
      ...(wasCutOff(events) ? { isCutOff: true } : { leads }),
      ...(isTrial && { ifForbidden: failuresIfForbidden(remains, leads, nodeKind) }),
      ...((foldProverTrouble(events) || fittedLoads(events).length > 0) && { hadSlowProver: true }),
      signals,
      run,
      otherTests: prepared.otherTests,
      marked: markedEnd(report),
      expectedFailure: report.expectedFailure,
    },
    counts,
    clockRefusal: report.errors.find(({ code }) => code === "NR-CLOCK-UNSUPPORTED")?.message,
    isSpent: hasCode || report.verdict === "error",
    isLost: verdict === "error" && report.errors.some(({ code }) => TAKEN_AWAY.includes(code)),
  };
}
