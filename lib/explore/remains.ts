/** Reads what a failed run has left in its folder. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { nodeFolder } from "../deployers/managed/node-files.ts";
import { foldHistory } from "../diagnosis/fold-history.ts";
import type { Logged } from "../diagnosis/warnings.ts";
import { complaintIn } from "../evidence/log-groups.ts";
import { attempt } from "../host/files/attempt.ts";
import { logLines } from "../host/run-folder/log-lines.ts";
import type { RunEvent } from "../model/events.ts";
import { plainLine, shortened } from "../model/log-text.ts";
import { lotteryOf, type NodeKind } from "../model/node-kind.ts";
import type { Plan } from "../model/plan.ts";
import { isExpectationThat } from "../model/traits.ts";
import { complaintsIn } from "../recorded/culprit-warnings.ts";
import type { RunReport } from "../run/run-report.ts";
import { traced } from "../search/causes.ts";
import { type Failure, failuresOf, type Trace } from "../search/failure.ts";

interface FailedRun {
  readonly folder: string;
  readonly plan: Plan;
  readonly events: readonly RunEvent[];
  readonly report: Pick<RunReport, "verdict" | "expectations">;
  /** Set if the run has failed by not starting. */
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
  const remains = { plan, events, expectations: report.expectations, history, complaints, usualErrors };
  const isUsual = ({ text }: Logged) =>
    usualErrors.some(({ pattern }) => pattern.test(complaintIn(text)?.message ?? ""));
  const unusual = complaints.filter((line) => !isUsual(line));
  return (unstarted ? failures : traced(failures, remains)).map(({ trace, ...failure }) => {
    if (!trace) return failure;
    const logLines = trace.role === "crash" ? lastWords(folder, trace) : [];
    return { ...failure, trace: { ...trace, logLines: logLines.length > 0 ? logLines : nearest(unusual, trace) } };
  });
}

const MOST_LINES = 12;
/** A line that lies further from the trouble would only mislead, unless it names the cause. */
const NEAR_MS = 60_000;

/** Returns the first line of each kind of warning, of those kinds that begin nearest to the trouble. */
function nearest(complaints: readonly Logged[], trace: Trace): string[] {
  const { node, atMs = Infinity, warning } = trace;
  const own = complaints.filter((line) => (node ?? line.node) === line.node);
  const distance = ({ t }: { t: number }) => (atMs === Infinity ? -t : Math.abs(t - atMs));
  const kinds = [...Map.groupBy(own, ({ text }) => complaintIn(text)?.template)].flatMap(([template, lines]) => {
    const line = lines.reduce((best, one) => (distance(one) < distance(best) ? one : best));
    return template === undefined ? [] : [{ ...line, isCause: warning !== undefined && template.startsWith(warning) }];
  });
  return kinds
    .filter((line) => line.isCause || distance(line) <= NEAR_MS)
    .sort((a, b) => Number(b.isCause) - Number(a.isCause) || distance(a) - distance(b))
    .slice(0, MOST_LINES)
    .sort((a, b) => a.t - b.t)
    .map((line) => `${node === undefined ? `${line.node}: ` : ""}${shortened(line.text)}`);
}

/** Returns the lines around the last panic of a node. */
function lastWords(folder: string, { node }: Trace): string[] {
  const recent: string[] = [];
  let words: string[] = [];
  let after = 0;
  for (const line of node === undefined ? [] : (attempt(() => logLines(join(folder, "logs", `${node}.log`))) ?? [])) {
    recent.push(line);
    if (recent.length > MOST_LINES) recent.shift();
    if (/panic/.test(line)) after = 2;
    if (after-- > 0) words = [...recent];
  }
  return words.map((line) => plainLine(line).slice(0, 1_000));
}

/**
 * Removes the state of the nodes that no failure points at. It stays whole if a failure points at none, and after a
 * disagreement, whose evidence is on both sides.
 */
export function dropIdleState(folder: string, plan: Plan, failures: readonly Failure[]): void {
  const suspects = failures.map(({ trace }) => trace?.node);
  const disagree = failures.some(({ expectation: kind }) => isExpectationThat("forbidsForks")({ kind }));
  if (disagree || suspects.includes(undefined)) return;
  for (const { name } of plan.topology.nodes.filter((node) => !suspects.includes(node.name))) {
    attempt(() => rmSync(join(nodeFolder(folder, name), "state"), { recursive: true }));
  }
}
