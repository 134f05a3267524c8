/* The metrics of the page, in the words that the terminal uses too. */

import type { History } from "../../expectations/diagnosis/history.ts";
import { usedBy } from "../../expectations/diagnosis/margin.ts";
import { foldSteps } from "../../model/evidence/folds/steps.ts";
import type { Metric } from "../../model/verdict.ts";
import type { JudgedExpectation } from "../../runner/record/judged.ts";
import type { RunRecord } from "../../runner/start.ts";
import { hasDirection } from "../comparison.ts";
import { brokenLimits, type KeyMetric, keyMetrics, labelOf, limitsOf, showMetric, valueText } from "../metrics.ts";
import { remarksOf, remarkText } from "../remarks.ts";
import type { Row } from "../results.ts";
import type { Change, Pairs, Series, ShownExpectation, ShownMetric } from "./data.ts";
import { ownLimitsOf } from "./own-limits.ts";

/** The first screen has room for this many metrics in a row. */
const MOST_TILES = 7;
const OUTCOMES = ["failed", "inconclusive", "passed", "not judged"] as const;

/** Returns the judgements of a run, the worst outcome first. */
export function worstFirst({ report }: RunRecord): readonly JudgedExpectation[] {
  return OUTCOMES.flatMap((wanted) => report?.expectations.filter(({ outcome }) => outcome === wanted) ?? []);
}

function marginsOf(judged: JudgedExpectation): readonly ShownMetric[] {
  const limits = [...limitsOf(judged), ...ownLimitsOf(judged)];
  const broken = brokenLimits(judged, limits);
  return limits.map((margin) => ({
    name: margin.name,
    text: margin.valueText,
    limit: {
      text: `${margin.side === "at most" ? "limit" : "minimum"} ${margin.limitText}`,
      used: Math.min(1, usedBy(margin)),
      isBroken: broken.some(({ figure, limit }) => figure === margin.figure && limit === margin.limit),
    },
  }));
}

/** Returns the expectations and the workloads that went wrong, the worst outcome first. */
export function shownExpectations(rows: readonly Row[]): readonly ShownExpectation[] {
  const sorted = OUTCOMES.flatMap((wanted) => rows.filter(({ outcome }) => outcome === wanted));
  return sorted.map(({ name, outcome, text, judged }) => {
    const worded = (values: Readonly<Record<string, Metric>> = {}): Pairs =>
      Object.entries(values)
        .map(([id, value]) => showMetric(id, value, judged))
        .map((figure) => [figure.name, figure.text]);
    return {
      name,
      outcome,
      summary: text,
      findings: judged?.findings ?? [],
      remarks: remarksOf(judged ? [judged] : []).map(remarkText),
      margins: judged ? marginsOf(judged) : [],
      figures: worded(judged?.figures),
      limits: worded(judged?.limits),
    };
  });
}

function keyMetricsOf({ report, events, plan }: RunRecord): readonly KeyMetric[] {
  return report && "stages" in report ? keyMetrics(report, events, plan) : [];
}

/**
 * Returns the metrics for the first screen. Other metrics that broke a limit come first, then the key metrics with
 * their limits.
 */
export function tilesOf(record: RunRecord, history: History, series: Series): readonly ShownMetric[] {
  const margins = worstFirst(record).flatMap(marginsOf);
  const judged = keyMetricsOf(record).map(
    ({ name, text }): ShownMetric => margins.find((margin) => margin.name === name) ?? { name, text },
  );
  const key = judged.length > 0 ? judged : countsOf(history, series);
  const broken = margins.filter((margin) => margin.limit?.isBroken && !key.includes(margin)).slice(0, 2);
  const outcomes = foldSteps(record.events).map(({ ended }) => ended?.outcome);
  const passed = outcomes.filter((outcome) => outcome === "passed");
  const steps = outcomes.length === 0 ? [] : [{ name: "steps passed", text: `${passed.length} of ${outcomes.length}` }];
  const spare = key.filter(({ limit }) => !limit?.isBroken).toReversed();
  const dropped = spare.slice(0, Math.max(0, steps.length + broken.length + key.length - MOST_TILES));
  const tiles = [...steps, ...broken, ...key.filter((figure) => !dropped.includes(figure))];
  // Fill the row with general counts, because a run without traffic has few key metrics.
  const more = countsOf(history, series).filter(({ name }) => !tiles.some((tile) => tile.name === name));
  return [...tiles, ...more.slice(0, Math.max(0, 4 - tiles.length))];
}

/** Returns metrics that need no judgement, so a run in progress has them too. */
function countsOf({ blocks, nodes, end }: History, { transactions, percentiles }: Series): readonly ShownMetric[] {
  const up = nodes.filter(({ absences }) => !absences.some(({ cause, to }) => cause !== "clock" && to >= end));
  const chain = blocks.filter(({ isCanonical }) => isCanonical);
  const [offered, included] = ["offered", "included"].map((name) => transactions.values[name]?.at(-1) ?? 0);
  const latencies = Object.entries(percentiles).flatMap(([name, ms]) =>
    ms === null || name === "max" ? [] : { name: `${name} latency`, text: valueText(ms, "ms") },
  );
  const ofChain = [
    { name: "height", text: String(chain.reduce((most, { height }) => Math.max(most, height), 0)) },
    { name: "final blocks", text: String(chain.filter(({ finalAt }) => finalAt !== null).length) },
  ];
  return [
    { name: "nodes up", text: `${up.length} of ${nodes.length}` },
    ...(chain.length > 0 ? ofChain : []),
    ...(offered ? [{ name: "included", text: `${included} of ${offered}` }] : []),
    ...latencies,
  ];
}

/** Returns how the numeric metrics that both runs have changed, the key metrics first. */
export function changesOf(first: RunRecord, second: RunRecord): readonly Change[] {
  const later = new Map(numbersOf(second).map((figure) => [figure.name, figure.value]));
  return numbersOf(first).flatMap(({ id, name, unit, value: before, better, isKey }) => {
    const after = later.get(name);
    if (after === undefined) return [];
    const percent = after === before ? 0 : before === 0 ? null : (100 * (after - before)) / Math.abs(before);
    const isNeutral = better === undefined || !hasDirection(id, first.plan, second.plan);
    const isBetter = isNeutral || after === before ? null : after > before === (better === "higher");
    return { name, before: valueText(before, unit), after: valueText(after, unit), percent, isBetter, isKey };
  });
}

function numbersOf(record: RunRecord) {
  const others = (record.report?.expectations ?? []).flatMap((judged) =>
    Object.entries(judged.figures).flatMap(([id, value]) => {
      if (typeof value !== "number") return [];
      const { name, unit } = labelOf(id, judged);
      const side = limitsOf(judged).find(({ figure }) => figure === id)?.side;
      const better = side && (side === "at most" ? "lower" : "higher");
      return { id, name: `${judged.expectation}: ${name}`, unit, value, better, isKey: false };
    }),
  );
  return [...keyMetricsOf(record).map((figure) => ({ ...figure, isKey: true })), ...others];
}
