import { hasTrait } from "../expectations/built-in.ts";
import { tight } from "../expectations/diagnosis/margin.ts";
import { few } from "../expectations/diagnosis/words.ts";
import { findingsOf } from "../model/details.ts";
import type { RunEvent } from "../model/events/events.ts";
import { excuseText, foldMachineTrouble } from "../model/evidence/folds/machine-trouble.ts";
import { failedStep, stepName } from "../model/evidence/folds/steps.ts";
import { type Standing, standingOf } from "../model/standing.ts";
import { isSteps } from "../model/steps.ts";
import type { Detail } from "../model/verdict.ts";
import type { Place } from "../plan/call-site.ts";
import type { JudgedExpectation } from "../runner/record/judged.ts";
import type { ReportedError, RunReport } from "../runner/record/run-report.ts";
import { messageLines } from "./error-text.ts";
import { headlineLimits, labelOf, limitSentence, limitsOf } from "./metrics.ts";
import { type Remark, remarksOf } from "./remarks.ts";
import { type WorkloadProblem, workloadProblems } from "./workload-problems.ts";

/** One line of the overview: an expectation, or a workload that went wrong. */
export interface Row {
  readonly name: string;
  readonly outcome: Standing;
  readonly text: string;
  /** True if it passed, but came close to a limit. */
  readonly isNear?: boolean;
  readonly judged?: JudgedExpectation;
}

/** Something that went wrong, with all that is known about it. */
export interface Failure {
  readonly outcome: "failed" | "error" | "inconclusive";
  readonly title: string;
  /** Absent if it is the failure of a step, a workload, the machine or the run itself. */
  readonly expectation?: string;
  /** The name of the overview's row that summarises this failure. */
  readonly row?: string;
  /** The main causes. If there are any, the terminal omits the findings, which the command `why` still shows. */
  readonly causes?: readonly string[] | undefined;
  /** Short facts, each with its label. */
  readonly facts?: readonly (readonly [label: string, text: string])[];
  /** Lines to show as they are: a diff, or the end of a log. */
  readonly quoted?: readonly string[];
  /** Causes and details, the most important first. */
  readonly findings?: readonly string[];
  readonly source?: Place | undefined;
  readonly hint?: string | null;
}

/** A run's results for the terminal, before they are fitted to a screen. Failures are in the order of their importance. */
export interface Results {
  readonly rows: readonly Row[];
  readonly failures: readonly Failure[];
  readonly remarks: readonly Remark[];
}

export function resultsOf(
  report: Pick<RunReport, "verdict" | "expectations"> & Partial<Pick<RunReport, "errors">>,
  events: readonly RunEvent[],
): Results {
  const { verdict, expectations, errors = [] } = report;
  const trouble = foldMachineTrouble(events);
  const step = stepFailure(events, expectations, trouble);
  // A mistake in how a step is written is also recorded as an error of the run. Find it, because it has the error code.
  const stepError = errors.find(({ message }) => message === failedStep(events)?.ended?.failure?.seen);
  const workloads = workloadProblems(report, events).map(workloadResult);
  const bad = expectations.filter(({ outcome, kind }) => outcome !== "passed" && !(step && isSteps({ kind })));
  const machine = { outcome: "inconclusive", title: "the machine had problems", findings: trouble } as const;
  const failures = [
    ...(verdict === "inconclusive" && trouble.length > 0 ? [machine] : []),
    ...(step && !stepError ? [step] : []),
    ...workloads.map(({ failure }) => failure),
    ...bad.map((judged) => judgementFailure(judged, trouble)),
    ...errors.map((error) => ({ ...errorFailure(error), source: error === stepError ? step?.source : undefined })),
  ];
  const withStep = (row: Row) => (step && row.judged && isSteps(row.judged) ? { ...row, text: step.title } : row);
  const rank = ({ outcome }: Failure) => (outcome === verdict ? 0 : outcome === "inconclusive" ? 2 : 1);
  return {
    rows: [...expectations.map(rowOf).map(withStep), ...workloads.map(({ row }) => row)],
    failures: failures.toSorted((a, b) => rank(a) - rank(b)),
    remarks: remarksOf(expectations),
  };
}

function rowOf(judged: JudgedExpectation): Row {
  const [name, outcome] = [judged.expectation, standingOf(judged)];
  if (outcome !== "passed") return { name, outcome, judged, text: headlineOf(judged) };
  const limits = limitsOf(judged);
  const [near] = tight(limits).flatMap((margin) => limits.filter((limit) => limit === margin));
  if (near) return { name, outcome, judged, text: `near its limit: ${limitSentence(near)}`, isNear: true };
  // Don't use the summary of the check `thresholds`, because it only repeats the metrics' raw identifiers.
  const isRaw = hasTrait("limitsMetrics")(judged) && limits.length === Object.keys(judged.limits).length;
  return {
    name,
    outcome,
    judged,
    text: isRaw ? limits.map(limitSentence).join("; ") : summaryOf(judged).first,
  };
}

/** Names the limits that broke, or else what the expectation found. */
function headlineOf(judged: JudgedExpectation): string {
  const broken = headlineLimits(judged);
  return broken.length > 0 ? broken.map(limitSentence).join("; ") : summaryOf(judged).first;
}

function judgementFailure(judged: JudgedExpectation, trouble: readonly string[]): Failure {
  const { expectation, source } = judged;
  const outcome = judged.outcome === "failed" ? "failed" : "inconclusive";
  const headline = headlineOf(judged);
  const { first, quoted } = summaryOf(judged);
  const showsSummary = headlineLimits(judged).length === 0;
  const own = findingsOf(judged, { machine: trouble })
    .filter(({ kind, text }) => kind !== "machine" && text !== judged.summary)
    .filter(({ kind }) => !showsSummary || (kind !== "summarised" && kind !== "result"))
    .map((finding) => ("figure" in finding ? inWords(finding, judged) : finding.text));
  // If the check has no detail lines, show its summary instead, because nothing else names the nodes.
  const findings = own.length > 0 || showsSummary ? own : [first];
  return {
    outcome,
    title: `${expectation}: ${headline}`,
    expectation,
    row: expectation,
    quoted,
    source,
    findings,
    causes: judged.causes,
  };
}

/** Formats a finding with the name of its metric instead of the identifier. */
function inWords({ figure, said }: Extract<Detail, { figure: string }>, judged: JudgedExpectation): string {
  return labelOf(figure, judged).name + said;
}

/** Splits the message of a thrown error into its first line and the rest, such as the diff of an assertion. */
function splitMessage(message: string): { first: string; quoted: readonly string[] } {
  const [first = "", ...rest] = message.trim().split(/\r?\n/);
  const quoted = rest.filter((line) => line.trim() !== "");
  return { first: quoted.length > 0 ? first.replace(/:$/, "") : first, quoted };
}

/**
 * Splits a check's summary into its first line and quoted lines. Only a check that threw an error has more than one
 * line.
 */
function summaryOf(judged: JudgedExpectation): ReturnType<typeof splitMessage> {
  const { summary, source, unplaced = summary, details = [] } = judged;
  if (source) return splitMessage(unplaced);
  const results = details.flatMap((one) => (one.kind === "result" ? inWords(one, judged) : [])).join("; ");
  if (results === "" || !hasTrait("limitsMetrics")(judged)) return { first: summary, quoted: [] };
  return { first: details.some(({ kind }) => kind === "machine") ? excuseText(results) : results, quoted: [] };
}

function workloadResult({ workload, outcome, what, why, source, unplaced = why }: WorkloadProblem): {
  row: Row;
  failure: Failure;
} {
  const name = `workload ${workload}`;
  const { first, quoted } = splitMessage(unplaced);
  return {
    row: { name, outcome, text: what === "failed" ? first : `${what}: ${first}` },
    failure: { outcome, title: `${name} ${what}: ${first}`, row: name, quoted, source },
  };
}

function stepFailure(
  events: readonly RunEvent[],
  expectations: readonly JudgedExpectation[],
  trouble: readonly string[],
): Failure | undefined {
  const step = failedStep(events);
  if (!step) return undefined;
  const judged = expectations.find(isSteps);
  const { nodes = step.nodes, expected = "", seen = "" } = step.ended?.failure ?? {};
  const { first, quoted } = splitMessage(seen);
  const findings = judged ? findingsOf(judged, { machine: trouble }) : [];
  // For a step that threw an error, `expected` only repeats the step's title, so it is left out.
  const hasThrown = expected.endsWith(step.title);
  const facts = [
    [nodes.length === 1 ? "node" : "nodes", few(nodes)],
    ["expected", hasThrown ? "" : expected],
    [hasThrown ? "error" : "last seen", first],
  ] as const;
  return {
    outcome: judged?.outcome === "inconclusive" ? "inconclusive" : "failed",
    title: `${stepName(step)} failed: ${step.title}`,
    ...(judged && { row: judged.expectation }),
    facts: facts.filter(([, text]) => text !== ""),
    quoted,
    findings: findings.filter(({ kind }) => kind !== "machine").map(({ text }) => text),
    source: step.source,
  };
}

function errorFailure(error: ReportedError): Failure {
  const { code, hint, stage } = error;
  const [first = "", ...quoted] = messageLines(error);
  return { outcome: "error", title: `error ${code} in ${stage}: ${first}`, quoted, hint };
}
