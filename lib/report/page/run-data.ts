import { basename } from "node:path";
import { foldHistory } from "../../diagnosis/fold-history.ts";
import { type History, latencyOf, type TxHistory } from "../../diagnosis/history.ts";
import { foldMachineTrouble } from "../../evidence/folds/machine-trouble.ts";
import { quoteWord } from "../../host/programs/command-words.ts";
import { byTime, LogReader, logNames } from "../../host/run-folder/node-logs.ts";
import type { Registry } from "../../model/registry.ts";
import { evidenceOf } from "../../run/recheck.ts";
import type { RunRecord } from "../../run/start.ts";
import { reasonsFor } from "../explanation.ts";
import { brokenLimits, limitSentence } from "../figures.ts";
import { printable, printableOutput } from "../printable.ts";
import { MOST_LINES, type RunData } from "./data.ts";
import { descriptionOf } from "./description.ts";
import { explainingCharts, failureOf } from "./focus.ts";
import { lagsOf, lanesOf } from "./lanes.ts";
import { linesOf } from "./limits.ts";
import { seriesOf } from "./series.ts";
import { shownExpectation, tilesOf, worstFirst } from "./shown-figures.ts";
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
  const { transactions: all, ...rest } = history;
  const transactions = worstTransactions(history).map(rowOf);
  const shown = { ...record, plan };
  const judged = worstFirst(record);
  const trouble = foldMachineTrouble(events);
  const failure = failureOf(judged, history, events);
  const lags = lagsOf(history);
  const lanes = lanesOf(history, lags, failure.nodes);
  const lines = lanes.slice(0, MOST_LINES).map(({ node }) => [node, lags.get(node) ?? []] as const);
  const series = seriesOf(history, events, Object.fromEntries(lines));
  const limits = judged.flatMap((one) => linesOf(one, series, events));
  const isStarved = report?.verdict === "inconclusive" && trouble.length > 0;
  return {
    ...printable({
      name: plan.name,
      why: sentenceOf(record),
      description: descriptionOf(shown, history),
      keyFigures: tilesOf(record, history, series),
      focus: { ...failure, charts: explainingCharts(judged, limits, { step: failure.step, isStarved }) },
      limits,
      facts: factsOf(shown),
      // No reasons are given until the run ends, because transactions in flight would count as lost.
      reasons: report ? reasonsFor(report, trouble, history) : [],
      expectations: judged.map(shownExpectation),
      steps: stepsOf(record),
    }),
    progress: null,
    lanes,
    verdict: report?.verdict ?? "running",
    stages: events.filter((event) => event.type === "stage.ended"),
    plan: JSON.stringify(plan, null, 1),
    history: rest,
    transactions,
    omittedTransactions: all.length - transactions.length,
    series,
    ...logsOf(record),
  };
}

function sentenceOf(record: RunRecord): string {
  const { report, events } = record;
  if (!report) return `stage: ${events.findLast((event) => event.type === "stage.started")?.stage ?? "start"}`;
  const broken = worstFirst(record).flatMap(brokenLimits);
  return report.verdict === "failed" && broken.length > 0 ? broken.map(limitSentence).join("; ") : report.why;
}

function factsOf({ folder, plan, events, command }: RunRecord): RunData["facts"] {
  const started = events.find((event) => event.type === "run.started");
  const load = events.find((event) => event.type === "machine.load");
  const facts = {
    Again: command ?? `nomos-run replay ${quoteWord(basename(folder))}`,
    Run: started?.runId,
    Started: started?.wallTime,
    Seed: plan.seed,
    Backend: plan.deployer,
    "Node kind": plan.nodeKind,
    Profile: plan.profile,
    Build: started?.build,
    Machine:
      load && `${load.cores} processors, ${load.busyPercent} % busy; ${load.stolenPercent} % stolen by the hypervisor`,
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
  // Virtual time begins in 1970.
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
      // Colour codes may split a secret, and escapes may change one.
      hide(printableOutput(hide(text))),
    ]),
    shortenedLogs: logs.filter(({ isShortened }) => isShortened).map(({ name }) => name),
  };
}
