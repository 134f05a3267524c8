import { largest, smallest } from "../../core/statistics/extremes.ts";
import { BUILT_IN_EXPECTATIONS, hasTrait } from "../../expectations/built-in.ts";
import { brokenMetrics, limitsTotal, samplesUnder } from "../../expectations/diagnosis/bad-samples.ts";
import type { History, MetricHistory, MetricLimit } from "../../expectations/diagnosis/history.ts";
import type { TimedSample } from "../../model/evidence/folds/samples.ts";
import type { JudgedExpectation } from "../../runner/record/judged.ts";
import { brokenLimits, labelOf, valueText } from "../metrics.ts";
import { type ChartName, type Limit, type MetricChart, MOST_LINES } from "./data.ts";
import { ownLimitsOf } from "./own-limits.ts";

/** A line keeps one sample in each cell of this grid, because more would overlap. */
const COLUMNS = 250;
const ROWS = 40;

const SIDES = { "<": "limit", "<=": "limit", ">": "minimum", ">=": "minimum", "==": "must be" } as const;

/**
 * Returns a chart for each metric, and its limits. A limit on a total gets a chart of its own, which adds the samples up.
 * `ofFailed` names the charts of the metrics that failed custom checks have recorded.
 * @param nodes the nodes in the order in which they deserve a line of their own
 */
export function metricCharts(
  history: History,
  judged: readonly JudgedExpectation[],
  nodes: readonly string[],
): {
  readonly charts: readonly MetricChart[];
  readonly limits: readonly Limit[];
  readonly ofFailed: readonly ChartName[];
} {
  const broken = judged
    .filter((one) => hasTrait("limitsMetrics")(one) && one.outcome !== "passed")
    .flatMap((one) => brokenMetrics(one, history).map(({ limit }) => limit));
  const views = (history.metrics ?? []).flatMap(viewsOf).map((view, i) => ({ ...view, name: `metric ${i}` as const }));
  const own = views.flatMap(({ name: chart, metric }) =>
    judged
      .filter(({ outcome, kind }) => outcome === "failed" && !BUILT_IN_EXPECTATIONS.has(kind))
      .filter(({ expectation }) => metric?.startsWith(`${expectation}.`))
      .map((check) => ({ chart, metric, check })),
  );
  const ownLines = own.flatMap(({ chart, metric, check }) =>
    brokenLimits(check, ownLimitsOf(check))
      .filter(({ figure }) => metric === `${check.expectation}.${figure}`)
      .map(({ name, side, limit, limitText }): Limit => {
        const label = `${name}: ${side === "at most" ? "limit" : "minimum"} ${limitText}`;
        return { chart, value: limit, label, isBroken: true };
      }),
  );
  return {
    ofFailed: own.map(({ chart }) => chart),
    charts: views.map(({ name, title, unit, isTotal, samples }) => ({
      name,
      title,
      unit,
      isTotal,
      lines: linesOf(samples, nodes, history.end),
    })),
    limits: [
      ...ownLines,
      ...views.flatMap(({ name, unit, limits }) =>
        limits.map((one) => ({
          chart: name,
          value: one.limit,
          label: `${one.over}${one.node === null ? "" : ` on ${one.node}`}: ${SIDES[one.op]} ${valueText(one.limit, unit)}`,
          isBroken: broken.includes(one),
        })),
      ),
    ],
  };
}

interface View extends Pick<MetricChart, "title" | "unit" | "isTotal"> {
  /** Set if the view shows the samples of this metric as they are. */
  readonly metric?: string;
  readonly samples: readonly TimedSample[];
  readonly limits: readonly MetricLimit[];
}

function viewsOf(metric: MetricHistory): readonly View[] {
  const { name, samples, isTime, isPerNode } = metric;
  const { unit: named } = labelOf(name.split(".").at(-1) ?? "");
  const unit = isTime ? "ms" : named === "%" || named === "MiB" ? named : "";
  const totals = [...Map.groupBy(metric.limits.filter(limitsTotal), ({ subject }) => subject).values()];
  return [
    {
      metric: name,
      title: `Samples of ${name}`,
      unit,
      isTotal: false,
      samples,
      limits: metric.limits.filter((limit) => !limitsTotal(limit)),
    },
    ...totals.flatMap((limits) =>
      limits.slice(0, 1).map(
        (limit): View => ({
          title: `Running total of ${limit.subject}`,
          unit: limit.over === "count" ? "" : unit,
          isTotal: true,
          samples: runningTotals(samplesUnder(limit, metric), isPerNode),
          limits,
        }),
      ),
    ),
  ];
}

function runningTotals(samples: readonly TimedSample[], isPerNode: boolean): readonly TimedSample[] {
  const totals = new Map<string | null, number>();
  return samples.map((sample) => {
    const node = isPerNode ? sample.node : null;
    const value = (totals.get(node) ?? 0) + sample.value;
    totals.set(node, value);
    return { t: sample.t, node, value };
  });
}

function linesOf(samples: readonly TimedSample[], nodes: readonly string[], end: number): MetricChart["lines"] {
  const values = samples.map(({ value }) => value);
  const [least, most] = [Math.min(0, smallest(values)), largest(values, 0)];
  const sampled = new Set(samples.map(({ node }) => node));
  const all = [...new Set([...nodes.filter((node) => sampled.has(node)), ...sampled])];
  const named = new Set(all.length > MOST_LINES ? all.slice(0, MOST_LINES - 1) : all);
  const groups = Map.groupBy(samples, ({ node }) => (named.has(node) ? node : undefined));
  return [...named, undefined].flatMap((node) => {
    const cells = new Map<string, TimedSample>();
    for (const sample of groups.get(node) ?? []) {
      const row = Math.round((ROWS * (sample.value - least)) / (most - least || 1));
      const cell = `${Math.round((COLUMNS * sample.t) / (end || 1))} ${row}`;
      if (sample.value >= (cells.get(cell)?.value ?? sample.value)) cells.set(cell, sample);
    }
    const points = [...cells.values()].sort((a, b) => a.t - b.t).map(({ t, value }) => [t, value] as const);
    const label = node === undefined ? "others" : (node ?? (all.length > 1 ? "no node" : "all"));
    return points.length === 0 ? [] : { label, points };
  });
}
