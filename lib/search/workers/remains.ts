/** Reads failures, logs and coverage signals from the folder of a finished run. */

import { rmSync } from "node:fs";
import { isAbsolute, join } from "node:path";
import { canonicalJson } from "../../core/canonical-json.ts";
import { nodeFolder } from "../../deployers/managed/node-files.ts";
import { foldHistory } from "../../expectations/diagnosis/fold-history.ts";
import { knownFaultsFor } from "../../expectations/judging/known-faults.ts";
import { logErrors } from "../../expectations/log-errors.ts";
import { attempt } from "../../host/files/attempt.ts";
import { programDigest } from "../../host/programs/running-program.ts";
import { logLines } from "../../host/run-folder/log-lines.ts";
import { logNames } from "../../host/run-folder/node-logs.ts";
import type { RunEvent } from "../../model/events/events.ts";
import { lotteryOf, type NodeKind } from "../../model/node/node-kind.ts";
import type { Plan } from "../../model/plan.ts";
import { isExpectationThat, kindName, nodeKindHas } from "../../model/traits.ts";
import type { RunReport } from "../../runner/record/run-report.ts";
import { eventsToJudge } from "../../runner/stages/judge.ts";
import { complaintsIn } from "../../suites/recorded/culprit-warnings.ts";
import { logSignals } from "../generate/signals.ts";
import { traced } from "../triage/causes.ts";
import { type Failure, failuresOf, type Trace } from "../triage/failure.ts";
import { type Role, roleOf } from "../triage/identity.ts";
import { isFrequentError, type Lead } from "../triage/lead.ts";
import { type Logs, lastWords, logClues } from "../triage/log-clues.ts";
import type { TestedProgram } from "../trial.ts";

interface FailedRun {
  readonly folder: string;
  readonly plan: Plan;
  readonly events: readonly RunEvent[];
  readonly report: Pick<RunReport, "verdict" | "expectations">;
  /** Set if the run failed because its network didn't start. */
  readonly unstarted?: Failure | null;
}

/** Returns the failures of a run, each with its trace and the lines of the logs that belong to it. */
export function tracedFailures(
  { folder, plan, events, report, unstarted }: FailedRun,
  nodeKind: NodeKind,
): readonly Failure[] {
  const failures = unstarted ? [unstarted] : failuresOf(report, { plan, events });
  if (failures.length === 0) return failures;
  const complaints = [...complaintsIn(folder, events)];
  const history = foldHistory({ plan, events, occupancy: lotteryOf(nodeKind, plan) });
  const { usualErrors = [] } = nodeKind.program;
  const logs = logsOf(folder, events, usualErrors);
  const remains = { plan, events, expectations: report.expectations, history, complaints, usualErrors, logs };
  const all = unstarted ? failures : traced(failures, remains);
  return all.map(({ trace, ...failure }) =>
    trace ? { ...failure, trace: withLogs(trace, roleOf(failure), all, logs) } : failure,
  );
}

/** Judges a run again, with a check that fails on its frequent errors. That saves a repeat of the whole trial. */
export function failuresIfForbidden(run: FailedRun, leads: readonly Lead[], nodeKind: NodeKind): readonly Failure[] {
  const { plan, events, report } = run;
  const failOn = leads.filter(isFrequentError).flatMap(({ stem }) => stem ?? []);
  if (failOn.length === 0) return [];
  const { kind } = logErrors;
  const judgementOf = (name: string) => report.expectations.find(({ expectation }) => expectation === name);
  const facts = { plan, occupancy: lotteryOf(nodeKind, plan), knownFaults: nodeKind.knownFaults };
  const evidence = { ...facts, events: eventsToJudge(events), judgementOf };
  const knownFaults = knownFaultsFor(evidence, kind);
  const strict = logErrors.judge({ ...evidence, knownFaults }, { failOnUnusual: false, failOn });
  const expectations = [{ ...strict, expectation: kind, kind }];
  return tracedFailures({ ...run, report: { verdict: strict.outcome, expectations } }, nodeKind);
}

function logsOf(folder: string, events: readonly RunEvent[], usualErrors: Logs["usualErrors"]): Logs {
  const wallTime = events.find((event) => event.type === "run.started")?.wallTime;
  const timeOf = (wanted: RunEvent["type"]) => events.find(({ type }) => type === wanted)?.t;
  return {
    nodes: logNames(folder).filter((name) => events.some((one) => one.type === "node.started" && one.node === name)),
    linesOf: (node) => logLines(join(folder, "logs", `${node}.log`)),
    // A simulated run begins at the Unix epoch.
    startedAt: wallTime ? Date.parse(wallTime) : 0,
    openedAt: timeOf("window.opened") ?? 0,
    closedAt: timeOf("window.closed") ?? Infinity,
    usualErrors,
  };
}

/** The tolerance for log timestamps, because a node on another machine has a different clock. */
const CLOCK_SLACK_MS = 2_000;

function withLogs(trace: Trace, role: Role, all: readonly Failure[], logs: Logs): Trace {
  const { node, atMs = logs.closedAt, story } = trace;
  const others = logs.nodes.filter((name) => name !== node);
  const unblamed = others.filter((name) => !all.some((one) => one.trace?.node === name));
  // A delay can last until the end of the run, so later log lines may explain it too.
  const until = role === "symptom" ? Math.max(atMs, logs.closedAt) : atMs + CLOCK_SLACK_MS;
  const healthy = unblamed.length > 0 ? unblamed : others;
  const clues = logClues(logs, { node, healthy, until, restartedAt: story?.restartedAt });
  const isCrash = role === "crash";
  return {
    ...trace,
    // Don't report missing log lines for a crashed node, because it lacks all later lines anyway.
    clues: isCrash ? { ...clues, missing: [] } : clues,
    ...(node !== undefined && role !== "symptom" && lastWords(logs, node, isCrash ? until : atMs, isCrash)),
  };
}

export function loggedSignals(folder: string): readonly string[] {
  return logSignals(logNames(folder).map((name) => logLines(join(folder, "logs", `${name}.log`))));
}

/** Describes the build of the nodes that a run has tested. */
export function testedBuild({ nodeKind, nodeProgram, build }: RunReport, events: readonly RunEvent[]): string {
  if (!nodeProgram || nodeKindHas(nodeKind, "isEmbedded"))
    return `${kindName(nodeKind)} nodes, run by nomos-run ${build}`;
  // Prefer the version from the running node, because only that includes the commit of a build from source.
  const { version } = events.find((event) => event.type === "build.found") ?? nodeProgram;
  return `${nodeKind} node ${version}${nodeProgram.proofs ? " with dev proofs" : ""}, ${nodeProgram.program}`;
}

/** Identifies the programs of a run, so that a search notices if a compiler replaces one. */
export async function testedPrograms(
  { nodeKind, nodeProgram }: RunReport,
  { programs }: Plan,
  events: readonly RunEvent[],
): Promise<TestedProgram[]> {
  const started = events.flatMap((event) => (event.type === "node.started" && event.program) || []);
  const named = [...new Map(started.map((build) => [build.name, build])).values()].map((one) => {
    // Ignore the test copy's checksum, because a build is the same whether the original or its test copy runs.
    const { name, copySha256: _, ...build } = one;
    const source = programs?.find((other) => other.name === name)?.source?.name;
    return { name: source ? `the ${name} build, ${source},` : `the ${name} build`, digest: canonicalJson(build) };
  });
  if (named.length > 0 || !nodeProgram || nodeKindHas(nodeKind, "isEmbedded")) return named;
  const { program, version } = nodeProgram;
  // A program file that is missing now was replaced during the run. An image has no file, so only its version
  // identifies it.
  const sha256 = isAbsolute(program) ? await programDigest(program).catch(() => "gone") : "";
  return [{ name: program, digest: `${version} ${sha256}` }];
}

/**
 * Deletes the state of the nodes that no failure blames. It keeps all state if a failure blames no node, or if nodes
 * disagree, because the evidence is then on both sides.
 */
export function dropIdleState(folder: string, plan: Plan, failures: readonly Failure[]): void {
  const suspects = failures.map(({ trace }) => trace?.node);
  const disagree = failures.some(({ expectation: kind }) => isExpectationThat("forbidsForks")({ kind }));
  if (disagree || suspects.includes(undefined)) return;
  for (const { name } of plan.topology.nodes.filter((node) => !suspects.includes(node.name))) {
    attempt(() => rmSync(join(nodeFolder(folder, name), "state"), { recursive: true }));
  }
}
