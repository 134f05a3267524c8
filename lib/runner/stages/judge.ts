/**
 * Judges a run from its recorded events, and gives the verdict:
 *
 * 1. The nodes are stopped, unless they must stay up, and the checks read the logs.
 * 2. Each check judges the same events once. A check that throws is inconclusive.
 * 3. `classify` weighs each judgement against trouble of the machine and an early end of the run.
 * 4. Unless a check has failed, each check that the user asked for is inconclusive if it had too little to examine.
 * 5. The verdict is the worst outcome of the checks and the workloads. A run is inconclusive if no check examined
 *    anything, or if no node ran one of its programs.
 */

import { copyOf } from "../../core/copy.ts";
import { errorText, must } from "../../core/errors.ts";
import { tallyText } from "../../expectations/diagnosis/culprit-text.ts";
import { talliesOf } from "../../expectations/diagnosis/culprits.ts";
import { foldHistory } from "../../expectations/diagnosis/fold-history.ts";
import type { History } from "../../expectations/diagnosis/history.ts";
import { mainCauseText } from "../../expectations/diagnosis/main-cause.ts";
import { versionTexts } from "../../expectations/diagnosis/versions.ts";
import { classify } from "../../expectations/judging/classify.ts";
import { knownFaultsFor, withAbsentFaults } from "../../expectations/judging/known-faults.ts";
import { withFirst } from "../../model/details.ts";
import type { EventSink, RunEvent } from "../../model/events/events.ts";
import { foldMachineTrouble } from "../../model/evidence/folds/machine-trouble.ts";
import { Excuses } from "../../model/evidence/judgement/excuses.ts";
import { counted } from "../../model/evidence/text.ts";
import type { Evidence, Expectation } from "../../model/expectation.ts";
import { lotteryOf } from "../../model/node/node-kind.ts";
import type { Plan } from "../../model/plan.ts";
import { applyRequest, type Unmet } from "../../model/request.ts";
import { standingOf } from "../../model/standing.ts";
import { isExpectationThat } from "../../model/traits.ts";
import { type Judgement, type Verdict, worstVerdict } from "../../model/verdict.ts";
import type { PlannedExpectation } from "../components.ts";
import { ownError } from "../own-error-text.ts";
import { readJudgement } from "../read-judgement.ts";
import type { Conducted, JudgedExpectation } from "../record/judged.ts";
import { currentSlot, type Network, type Run } from "../run.ts";
import type { Window } from "../window.ts";
import { withLogs } from "./logs-so-far.ts";
import { findUntested, requireEvidence } from "./request.ts";
import { stopNodes, stopsNodes } from "./stop-nodes.ts";

/**
 * Judges a snapshot of the events so far, so that no expectation sees the events of earlier judgements. A recheck sees
 * the same snapshot.
 */
export async function judge(run: Run, { cluster }: Network, window: Window): Promise<Conducted> {
  const { expectations } = window;
  const { nodeKind, plan, recorder, stages } = run;
  const occupancy = lotteryOf(nodeKind, plan);
  const { knownFaults } = nodeKind;
  const judged = await stages.run("judge", async (signal) => {
    if (stopsNodes(run, cluster, () => passesSoFar(run, window, signal))) await stopNodes(run, cluster, signal);
    signal.throwIfAborted();
    readLogs(window, recorder, signal);
    return judgeAll(expectations, { plan, events: eventsToJudge(recorder.events), occupancy, knownFaults }, recorder);
  });
  return { ...verdictOf(judged, recorder.events, plan), expectations: judged };
}

/** Judges the run without recording anything. */
function passesSoFar({ nodeKind, plan, recorder }: Run, window: Window, signal: AbortSignal): boolean {
  const names = window.expectations.map(({ expectation }) => expectation.name);
  let { events } = recorder;
  try {
    ({ events } = withLogs({ events }, window, names, signal));
  } catch {
    // The real judgement reports a log that can't be read.
  }
  const facts = { plan, occupancy: lotteryOf(nodeKind, plan), knownFaults: nodeKind.knownFaults };
  const judged = judgeAll(window.expectations, { ...facts, events: eventsToJudge(events) }, { emit: () => undefined });
  return verdictOf(judged, events, plan).verdict === "passed";
}

/**
 * Evaluates the events that an interrupted run has recorded, without querying the nodes. Returns null unless a check
 * found a violation.
 */
export async function judgeCutOff(run: Run, network: Network, window: Window): Promise<Conducted | null> {
  const { nodeKind, plan, recorder, stages } = run;
  recorder.emit("window.cut", {});
  if (!recorder.events.some(({ type }) => type === "window.closed"))
    recorder.emit("window.closed", { slot: currentSlot(run, network) - 1, height: network.feed.head().height });
  const facts = { plan, occupancy: lotteryOf(nodeKind, plan), knownFaults: nodeKind.knownFaults };
  const work = async (signal: AbortSignal) => {
    readLogs(window, recorder, signal);
    return judgeAll(window.expectations, { ...facts, events: eventsToJudge(recorder.events) }, recorder);
  };
  const judged = await stages.run("judge", work, { signal: new AbortController().signal });
  const hasFailed = judged.some(({ outcome }) => outcome === "failed");
  return hasFailed ? { ...verdictOf(judged, recorder.events, plan), expectations: judged } : null;
}

function readLogs({ context, expectations }: Window, events: EventSink, signal: AbortSignal): void {
  for (const planned of expectations) {
    const { name } = planned.expectation;
    try {
      planned.readLogs?.(context(name, signal));
    } catch (thrown) {
      events.emit("warning", {
        text: `expectation ${name} failed to read the logs: ${errorText(thrown)}`,
        gaveUp: true,
      });
    }
  }
}

const FROM_LOGS: readonly RunEvent["type"][] = ["log.read", "log.panicked", "log.searched"];
const AFTER_THE_RUN: readonly RunEvent["type"][] = [
  ...FROM_LOGS,
  "node.stopped",
  "machine.stalled",
  "machine.waits",
  "backend.away",
];

/**
 * Returns the events up to the judge stage. Of the nodes' final shutdown, it includes only how each node stopped,
 * possible causes of delay and the log contents, so that no expectation mistakes the shutdown for an outage.
 */
export function eventsToJudge(events: readonly RunEvent[]): readonly RunEvent[] {
  const start = judgeStart(events);
  const later = events.slice(start);
  const end = later.findIndex(({ type }) => type === "expectation.judged" || type === "stage.ended");
  const stops = later.slice(0, end < 0 ? undefined : end).filter(({ type }) => AFTER_THE_RUN.includes(type));
  return [...events.slice(0, start), ...stops];
}

/** Returns true if the run has stopped its nodes in order to judge their stops. */
export function hasStoppedNodes(events: readonly RunEvent[]): boolean {
  const start = judgeStart(events);
  return start > 0 && events.slice(start).some(({ type }) => type === "node.stopped");
}

/** Returns the number of events up to and including the start of the judge stage; 0 if it never started. */
function judgeStart(events: readonly RunEvent[]): number {
  return events.findLastIndex((event) => event.type === "stage.started" && event.stage === "judge") + 1;
}

/**
 * Lets every expectation judge the recorded evidence once. An expectation is inconclusive if it throws, or if the
 * machine may have made it fail.
 */
export function judgeAll(
  expectations: readonly PlannedExpectation[],
  recorded: Omit<Evidence, "judgementOf">,
  events: EventSink,
): readonly JudgedExpectation[] {
  const judgements = new Map<string, Judgement | undefined>();
  const excuses = new Excuses(recorded.events);
  const isCut = recorded.events.some((event) => event.type === "window.cut");
  let history: History | undefined;
  const judgementOf = (name: string): Judgement | undefined => {
    const found = expectations.find(({ expectation }) => expectation.name === name);
    if (!found || judgements.has(name)) return judgements.get(name);
    judgements.set(name, undefined);
    const evidence = { ...recorded, knownFaults: knownFaultsFor(recorded, name), judgementOf };
    const bare = judgeOne(found.expectation, found.custom ? copyOfEvidence(evidence) : evidence);
    const judged = found.custom
      ? bare
      : withCulprits(bare, found.kind, recorded.plan, () => (history ??= foldHistory(recorded)));
    const judgement = classify(judged, { ...found, name }, evidence, excuses);
    judgements.set(name, isCut ? judgement : withAbsentFaults(judgement, recorded, name));
    return judgements.get(name);
  };
  const all = expectations.map(({ kind, expectation: { name } }) => ({
    expectation: name,
    kind,
    ...must(judgementOf(name), `the judgement of ${name}`),
  }));
  // A failure often leaves other checks nothing to examine, and reporting that would distract from it.
  const hasFailed = worstOf(all, recorded.events).verdict === "failed";
  return all.map((found) => {
    const judged = hasFailed ? found : requireEvidence(found, recorded.plan);
    events.emit("expectation.judged", {
      ...judged,
      figures: { ...judged.figures },
      limits: { ...judged.limits },
      findings: [...judged.findings],
    });
    return judged;
  });
}

/** Adds a summary of the likely causes, with their counts, before the findings of a check that didn't pass. */
function withCulprits(judgement: Judgement, kind: string, plan: Plan, history: () => History): Judgement {
  if (judgement.outcome === "passed") return judgement;
  const tallies = talliesOf({ ...judgement, kind }, history);
  const culprits = tallies.flatMap((tally) => tallyText(tally, history()));
  const causes = [...new Set(tallies.flatMap((tally) => mainCauseText(tally, history(), plan) ?? []))];
  return withFirst(causes.length > 0 ? { ...judgement, causes } : judgement, "cause", culprits);
}

/** Copies the evidence for custom code, which may sort and change it without affecting other judgements. */
function copyOfEvidence({ plan, events, occupancy, judgementOf }: Evidence): Evidence {
  // For custom code, the events end with the start of the judge stage. Events from the logs go just before that.
  const end = judgeStart(events) || events.length;
  const fromLogs = events.slice(end).filter(({ type }) => FROM_LOGS.includes(type));
  const before = events.slice(0, end).toSpliced(-1, 0, ...fromLogs);
  return { plan: copyOf(plan), events: copyOf(before), occupancy, judgementOf: (name) => copyOf(judgementOf(name)) };
}

function judgeOne(expectation: Expectation, evidence: Evidence): Judgement {
  const intro = "the judgement itself failed: ";
  const undecided = { outcome: "inconclusive", figures: {}, limits: {}, findings: [] } as const;
  try {
    const read = readJudgement(expectation.judge(evidence));
    return "mistake" in read ? { ...undecided, summary: intro + read.mistake } : read;
  } catch (thrown) {
    const { text: summary, ...place } = ownError(thrown, intro);
    return { ...undecided, summary, ...place };
  }
}

/**
 * Returns the verdict of a run that was judged.
 * @param plan omitted for a run that a search has generated, because the user didn't ask for its programs
 */
export function verdictOf(
  judged: Conducted["expectations"],
  events: readonly RunEvent[],
  plan?: Plan,
): Omit<Conducted, "expectations"> {
  const reasons = judged.map(({ expectation, summary }) => `${expectation}: ${summary}`);
  const nothing: Unmet = { why: `nothing was judged: ${reasons.join("; ") || "the plan has no expectation"}` };
  return applyRequest(worstOf(judged, events), [
    ...(judged.some((one) => standingOf(one) === "passed") ? [] : [nothing]),
    ...(plan ? findUntested(plan, events) : []),
  ]);
}

/** Counts the judgements of a run that passed: `8 expectations passed, 2 not judged, 1 warning`. */
export function passedText(judged: readonly Judgement[]): string {
  const passed = judged.filter((one) => standingOf(one) === "passed").length;
  const known = new Set(judged.flatMap((one) => one.known ?? []).map(({ id }) => id)).size;
  const warnings = judged.flatMap((one) => one.warnings ?? []).length;
  return [
    `${counted(passed, "expectation")} passed`,
    ...(passed < judged.length ? [`${judged.length - passed} not judged`] : []),
    ...(known > 0 ? [counted(known, "known bug")] : []),
    ...(warnings > 0 ? [counted(warnings, "warning")] : []),
  ].join(", ");
}

/**
 * A host problem can explain a workload's failure if it occurred at most this long before. The limit is fixed, because
 * nothing records how long the workload had waited.
 */
const WORKLOAD_WAIT_MS = 30_000;

function wasSlowed({ t }: RunEvent, events: readonly RunEvent[]): boolean {
  return new Excuses(events).explains({ lateSinceMs: t - WORKLOAD_WAIT_MS, atMs: t, lateByMs: 0 });
}

/**
 * Returns the worst outcome of the expectations and workloads. A workload that didn't stop or finish in time makes the
 * run inconclusive. The reason for an inconclusive run lists problems on the host first. Any wait that timed out is
 * listed last, whatever the verdict.
 */
export function worstOf(
  judged: Conducted["expectations"],
  events: readonly RunEvent[],
): Omit<Conducted, "expectations"> {
  const trouble = foldMachineTrouble(events);
  const ended = events.filter((event) => event.type === "workload.ended");
  const failed = ended.filter(({ outcome }) => outcome === "failed");
  const abandoned = ended.filter(({ outcome }) => outcome === "cancelled");
  const unsettled = events.filter((event) => event.type === "workload.unsettled");
  const blame = (list: readonly { workload: string; why: string }[], what: string, outcome: Verdict) =>
    list.map(({ workload, why }) => ({ outcome, text: `workload ${workload} ${what}: ${why}` }));
  const reasons = [
    ...failed.flatMap((end) => blame([end], "failed", wasSlowed(end, events) ? "inconclusive" : "failed")),
    ...blame(abandoned, "was abandoned", "inconclusive"),
    ...blame(unsettled, "did not settle", "inconclusive"),
    ...judged.map(({ outcome, expectation, summary }) => ({ outcome, text: `${expectation}: ${summary}` })),
  ];
  const verdict = worstVerdict(reasons.map(({ outcome }) => outcome));
  const givenUp = events.flatMap((event) => (event.type === "warning" && event.gaveUp ? [event.text] : []));
  if (verdict === "passed") {
    const untested = judged.filter(
      ({ kind, figures }) =>
        isExpectationThat("countsSkippedFaults")({ kind }) && (figures["skipped"] || figures["outages"]),
    );
    const why = [passedText(judged), ...untested.map(({ summary }) => summary), ...givenUp].join("; ");
    return { verdict, why };
  }
  const decisive = reasons.filter(({ outcome }) => outcome === verdict).map(({ text }) => text);
  return {
    verdict,
    why: [...(verdict === "inconclusive" ? trouble : []), ...decisive, ...versionTexts(events), ...givenUp].join("; "),
  };
}
