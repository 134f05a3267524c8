import { basename } from "node:path";
import { foldHistory } from "../../expectations/diagnosis/fold-history.ts";
import { type History, latencyOf, type TxHistory } from "../../expectations/diagnosis/history.ts";
import { quoteWord } from "../../host/programs/command-words.ts";
import { byTime, LogReader, logNames } from "../../host/run-folder/node-logs.ts";
import { foldMachineTrouble } from "../../model/evidence/folds/machine-trouble.ts";
import type { Registry } from "../../model/registry.ts";
import { kindName } from "../../model/traits.ts";
import { evidenceOf } from "../../runner/record/recheck.ts";
import { isUnfinished } from "../../runner/record/unfinished.ts";
import type { RunRecord } from "../../runner/start.ts";
import { reasonsFor } from "../explanation.ts";
import { printable, printableOutput } from "../printable.ts";
import { resultsOf } from "../results.ts";
import { MOST_LINES, type RunData } from "./data.ts";
import { descriptionOf } from "./description.ts";
import { explainingCharts, focusOf } from "./focus.ts";
import { lagsOf, lanesOf } from "./lanes.ts";
import { linesOf, plannedLines, STARVATION } from "./limits.ts";
import { metricCharts } from "./metric-charts.ts";
import { seriesOf } from "./series.ts";
import { sentenceOf, shownFailure, warningsAbout } from "./shown-failure.ts";
import { shownExpectations, tilesOf, worstFirst } from "./shown-metrics.ts";
import { stepsOf } from "./shown-steps.ts";
import { rowOf } from "./tx-rows.ts";

/** These limits keep the page of a large run small enough to open within a second. */
const MOST_TRANSACTIONS = 30_000;
const MOST_LOG_BYTES = 4_000_000;

/** Collects the data for a run's HTML report. */
export function runData(record: RunRecord, registry: Registry): RunData {
  const { events, report } = record;
  const plan = record.hide?.(record.plan) ?? record.plan;
  const history = foldHistory(evidenceOf(plan, events, registry));
  const { transactions: all, metrics: _metrics, ...rest } = history;
  const transactions = worstTransactions(history).map(rowOf);
  const shown = { ...record, plan };
  const judged = worstFirst(record);
  const trouble = foldMachineTrouble(events);
  const focus = focusOf(judged, history, events);
  const lags = lagsOf(history);
  const lanes = lanesOf(history, lags, focus.nodes);
  const lines = lanes
    .filter(({ node }) => lags.has(node))
    .slice(0, MOST_LINES)
    .map(({ node }) => [node, lags.get(node) ?? []] as const);
  const series = seriesOf(history, events, Object.fromEntries(lines));
  const isDisturbed = report?.verdict === "inconclusive" && trouble.length > 0;
  const metrics = metricCharts(
    history,
    judged,
    lanes.map(({ node }) => node),
  );
  const limits = [
    ...(isDisturbed ? [STARVATION] : []),
    ...judged.flatMap((one) => linesOf(one, series, events)),
    ...plannedLines(plan, judged, series, events),
    ...metrics.limits,
  ];
  // No reasons are given until the run ends, because transactions in flight would count as lost.
  const reasons = report ? reasonsFor(report, trouble, history) : [];
  const logged = logsOf(record);
  const warnings = warningsAbout(record, history, logged);
  const verdict = report && !isUnfinished(report) ? report.verdict : "interrupted";
  const { rows, failures } = resultsOf({ expectations: [], ...report, verdict }, events);
  return {
    ...printable({
      name: (report && !isUnfinished(report) && report.title) || plan.name,
      why: sentenceOf(record, failures, trouble),
      description: descriptionOf(shown, history),
      keyMetrics: tilesOf(record, history, series),
      failure: report && shownFailure(record, failures, reasons, warnings, history),
      focus: { ...focus, charts: explainingCharts(focus, limits, metrics.ofFailed) },
      limits,
      metrics: metrics.charts,
      facts: factsOf(shown),
      reasons: [...reasons, ...warnings],
      expectations: shownExpectations(rows),
      steps: stepsOf(record),
    }),
    lanes,
    verdict: report?.verdict ?? "running",
    stages: events.filter((event) => event.type === "stage.ended"),
    plan: JSON.stringify(plan, null, 1),
    history: rest,
    transactions,
    omittedTransactions: all.length - transactions.length,
    series,
    ...logged,
  };
}

function factsOf({ folder, plan, events, command, report }: RunRecord): RunData["facts"] {
  const started = events.find((event) => event.type === "run.started");
  const load = events.find((event) => event.type === "machine.load");
  const facts = {
    Again: command ?? `nomos-run replay ${quoteWord(basename(folder))}`,
    Reason: report?.why,
    Run: started?.runId,
    Started: started?.wallTime,
    Seed: plan.seed,
    Backend: plan.deployer,
    "Node kind": kindName(plan.nodeKind),
    Profile: plan.profile,
    Build: started?.build,
    Machine: load && `${load.cores} CPUs, ${load.busyPercent} % busy; ${load.stolenPercent} % stolen by the hypervisor`,
  };
  return Object.entries(facts).flatMap(([name, value]) => (value ? [[name, value] as const] : []));
}

function worstTransactions(history: History): readonly TxHistory[] {
  const { transactions } = history;
  if (transactions.length <= MOST_TRANSACTIONS) return transactions;
  const slowness = (tx: TxHistory) => (tx.sentAt === null ? 0 : (latencyOf(tx, history) ?? history.end));
  return transactions.toSorted((a, b) => slowness(b) - slowness(a)).slice(0, MOST_TRANSACTIONS);
}

/** Overhead of each log line in the page, in bytes. */
const LINE_BYTES = 32;

function logsOf({ folder, events, hide = (text) => text }: RunRecord): Pick<RunData, "logs" | "shortenedLogs"> {
  const started = events.find((event) => event.type === "run.started");
  // A simulated run has no wall time, and its logs count from the Unix epoch.
  const origin = started?.wallTime ? Date.parse(started.wallTime) : 0;
  const names = logNames(folder);
  const bytes = Math.floor(MOST_LOG_BYTES / names.length);
  const logs = names.map((name) => {
    const reader = new LogReader(folder, name);
    const isCut = reader.keepLast(bytes);
    const all = [...reader.lines(true)];
    const lines = all.slice(-Math.ceil(bytes / LINE_BYTES));
    return { name, lines, isShortened: isCut || lines.length < all.length };
  });
  return {
    logs: Array.from(byTime(logs.map(({ lines }) => lines)), ({ time, node, text }) => [
      Math.max(0, Math.round(time - origin)),
      node,
      // Hide secrets before and after cleaning the text, because colour codes may split a secret, and escaping may
      // change one.
      hide(printableOutput(hide(text))),
    ]),
    shortenedLogs: logs.filter(({ isShortened }) => isShortened).map(({ name }) => name),
  };
}
