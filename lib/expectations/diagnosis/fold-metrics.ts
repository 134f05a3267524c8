import type { RunEvent } from "../../model/events/events.ts";
import { metricSamples, type TimedSample, usageSamples } from "../../model/evidence/folds/samples.ts";
import type { Window } from "../../model/evidence/folds/window.ts";
import type { Plan } from "../../model/plan.ts";
import { hasTrait } from "../built-in.ts";
import { nodeOf, readSubject, type ThresholdLimit } from "../judging/threshold.ts";
import type { MetricHistory, MetricLimit } from "./history.ts";

/** Returns the plan's thresholds. */
export function thresholdsOf({ expectations }: Plan): readonly Pick<MetricLimit, "subject" | "op" | "limit">[] {
  return expectations
    .filter(hasTrait("limitsMetrics"))
    .flatMap(({ options }) => (options["limits"] ?? []) as readonly ThresholdLimit[])
    .map((one) => ({ subject: one.subject, op: one.op, limit: "limitMs" in one ? one.limitMs : one.limit }));
}

/** Collects the samples of each metric that the scenario's own code declares, or that a threshold limits. */
export function foldMetrics(events: readonly RunEvent[], plan: Plan, window: Window): readonly MetricHistory[] {
  const metrics = new Map<string, MetricHistory & { readonly limits: MetricLimit[] }>();
  const add = (name: string, isTime: boolean, samples: () => readonly TimedSample[], isPerNode: boolean) => {
    const metric = metrics.get(name) ?? { name, isTime, isPerNode, samples: samples(), limits: [] };
    metrics.set(name, metric);
    return metric;
  };
  const recorded = events.filter((event) => event.type === "metric.recorded");
  const addOwn = (component: string, metric: string) => {
    const samples = () =>
      recorded
        .filter(({ by, name }) => by === component && name === metric)
        .map(({ t, node = null, value }) => ({ t, node, value }));
    return add(`${component}.${metric}`, metric.endsWith("Ms"), samples, false);
  };
  for (const threshold of thresholdsOf(plan)) {
    const read = readSubject(threshold.subject);
    if (!("over" in read)) continue;
    const metric =
      read.kind === "sample"
        ? addOwn(read.component, read.metric)
        : read.kind === "metric"
          ? add(read.metric, false, () => metricSamples(events, read.metric, window), true)
          : add(`resources.${read.measure}`, false, () => usageSamples(events, read.measure, window), true);
    metric.limits.push({ ...threshold, over: read.over, node: nodeOf(threshold.subject) ?? null });
  }
  for (const { name, metrics: declared = [] } of [...plan.workloads, ...plan.expectations])
    for (const metric of declared) addOwn(name, metric);
  return [...metrics.values()];
}
