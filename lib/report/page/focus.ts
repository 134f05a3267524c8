import { type RunCulprit, runCulprits } from "../../expectations/diagnosis/culprits.ts";
import type { History } from "../../expectations/diagnosis/history.ts";
import { BLAMELESS } from "../../expectations/diagnosis/victims.ts";
import type { RunEvent } from "../../model/events/events.ts";
import type { JudgedExpectation } from "../../runner/record/judged.ts";
import type { ChartName, Focus, Limit } from "./data.ts";

/** The chart for each kind of failure that has no limit to draw. Other kinds use the chart of the nodes' heights. */
const CHARTS: Readonly<Partial<Record<RunCulprit["topic"], ChartName>>> = {
  "slow-transactions": "latency",
  "lost-transactions": "transactions",
  refusals: "refusals",
  "slow-blobs": "blobs",
  "lost-blobs": "blobs",
};

/**
 * Finds the moment of a run's failure, its step, the nodes behind it, and the charts that show it.
 * @param judged the worst outcome first
 */
export function focusOf(judged: readonly JudgedExpectation[], history: History, events: readonly RunEvent[]): Focus {
  const { failedStep: step } = history;
  // Look for causes only in failed checks, because an inconclusive check blames nobody.
  const failed = judged.filter(({ outcome }) => outcome === "failed");
  const culprits = runCulprits(failed, history);
  const deaths = events.filter((event) => event.type === "node.ended").filter(({ expected }) => !expected);
  const thrown = events.find(
    (event) => event.type === "error" || (event.type === "workload.ended" && event.outcome === "failed"),
  );
  const blamed = culprits.filter(({ cause }) => !BLAMELESS.has(cause)).flatMap(({ node }) => node ?? []);
  const [first] = culprits;
  const chart = first?.cause === "unheard" ? "leaders" : first && CHARTS[first.topic];
  return {
    t: step?.to ?? first?.firstAt ?? deaths[0]?.t ?? thrown?.t ?? null,
    step: step?.number ?? null,
    nodes: [...new Set([...blamed, ...deaths.map(({ node }) => node)])],
    charts: failed.length > 0 || step ? [chart ?? "heights"] : [],
  };
}

/** Returns the charts that can explain a verdict, the best first. */
export function explainingCharts(
  { step, charts }: Focus,
  limits: readonly Limit[],
  ofFailedChecks: readonly ChartName[],
): readonly ChartName[] {
  const broken = limits.filter(({ isBroken }) => isBroken).map(({ chart }) => chart);
  const metrics = limits.map(({ chart }) => chart).filter((chart) => chart.startsWith("metric "));
  return [...(step === null ? [...broken, ...ofFailedChecks, ...charts] : charts), ...metrics, "latency", "heights"];
}
