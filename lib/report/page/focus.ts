import { findCulprits } from "../../diagnosis/culprits.ts";
import type { Culprit, History } from "../../diagnosis/history.ts";
import { failedStep } from "../../evidence/folds/steps.ts";
import type { RunEvent } from "../../model/events.ts";
import type { JudgedExpectation } from "../../run/stages/judge.ts";
import { brokenLimits } from "../figures.ts";
import type { ChartName, Focus, Limit } from "./data.ts";

/** Finds the moment of a run's failure, its step and the nodes behind it. @param judged the worst outcome first */
export function failureOf(
  judged: readonly JudgedExpectation[],
  history: History,
  events: readonly RunEvent[],
): Omit<Focus, "charts"> {
  const step = failedStep(events);
  const culprits = findCulprits(judged.flatMap(brokenLimits), () => history);
  const deaths = events.filter((event) => event.type === "node.ended").filter(({ expected }) => !expected);
  const thrown = events.find(
    (event) => event.type === "error" || (event.type === "workload.ended" && event.outcome === "failed"),
  );
  const moments = [step?.ended && step.startedAt + step.ended.ms, deaths[0]?.t, thrown?.t, ...culprits.map(momentOf)];
  const nodes = [...(step?.ended?.failure?.nodes ?? []), ...deaths.map(({ node }) => node)];
  return {
    t: moments.find((t) => typeof t === "number") ?? null,
    step: step?.step ?? null,
    nodes: [...new Set(nodes)],
  };
}

function momentOf(_culprit: Culprit): number | undefined {
  return undefined;
}

/** Returns the charts that can explain a verdict, the best first. */
export function explainingCharts(
  judged: readonly JudgedExpectation[],
  limits: readonly Limit[],
  { step, isStarved }: { readonly step: number | null; readonly isStarved: boolean },
): readonly ChartName[] {
  const [worst] = judged;
  const isChainBad = worst !== undefined && worst.outcome === "failed";
  return [
    ...(isStarved ? (["waits"] as const) : []),
    ...(step === null ? [] : (["heights"] as const)),
    ...limits.filter(({ isBroken }) => isBroken).map(({ chart }) => chart),
    ...(isChainBad ? (["heights"] as const) : []),
    "latency",
    "heights",
  ];
}
