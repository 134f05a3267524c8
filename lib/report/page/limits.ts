import { hasTrait } from "../../expectations/built-in.ts";
import { thresholdsOf } from "../../expectations/diagnosis/fold-metrics.ts";
import { LATENCY_BOUNDS } from "../../expectations/transactions/inclusion-time.ts";
import type { RunEvent } from "../../model/events/events.ts";
import { STARVED_PERCENT } from "../../model/evidence/folds/intervals.ts";
import type { Plan } from "../../model/plan.ts";
import type { JudgedExpectation } from "../../runner/record/judged.ts";
import { brokenLimits, limitsOf, type ShownLimit, valueText } from "../metrics.ts";
import type { Limit, Series } from "./data.ts";

/** Above this line, the machine is too busy for a verdict. */
export const STARVATION: Limit = {
  chart: "waits",
  value: STARVED_PERCENT,
  label: `too little CPU above ${STARVED_PERCENT} %`,
  isBroken: true,
};

/** Returns the limits of a judgement as lines in charts. */
export function linesOf(judged: JudgedExpectation, series: Series, events: readonly RunEvent[]): readonly Limit[] {
  const broken = brokenLimits(judged);
  const lines = limitsOf(judged).flatMap((margin) => {
    const isBroken = broken.some(({ figure, limit }) => figure === margin.figure && limit === margin.limit);
    const label = `${margin.name}: ${margin.side === "at most" ? "limit" : "minimum"} ${margin.limitText}`;
    const place = placeOf(margin, series, events);
    // Draw some limits only if they were broken, because a healthy run may cross their lines, which would confuse
    // readers.
    return place && (isBroken || place.isAlwaysShown)
      ? { chart: place.chart, value: place.value, label, isBroken }
      : [];
  });
  const { withinMs } = judged.limits;
  if (!hasTrait("limitsLag")(judged) || judged.outcome === "passed" || typeof withinMs !== "number") return lines;
  return [{ chart: "lag", value: withinMs, label: `keep-up: limit ${valueText(withinMs, "ms")}`, isBroken: true }];
}

/** Returns the limit lines of the plan's checks that have no judgement yet, as in a run in progress. */
export function plannedLines(
  plan: Plan,
  judged: readonly JudgedExpectation[],
  series: Series,
  events: readonly RunEvent[],
): readonly Limit[] {
  const thresholds = thresholdsOf(plan);
  // Fill in dummy metrics: a limit is listed only together with its metric, and the value doesn't affect the line.
  const names = [
    ...LATENCY_BOUNDS.map(([figure]) => figure),
    "residentMiB",
    ...thresholds.map(({ subject }) => subject),
  ];
  const figures = Object.fromEntries(names.map((name) => [name, 0]));
  return plan.expectations
    .filter(({ name, custom }) => !custom && !judged.some(({ expectation }) => expectation === name))
    .flatMap(({ name, kind, options }) => {
      const limits = Object.fromEntries(
        hasTrait("limitsMetrics")({ kind })
          ? thresholds.map(({ subject, op, limit }) => [`${subject} ${op}`, limit])
          : Object.entries(options).flatMap(([key, value]) => (typeof value === "number" ? [[key, value]] : [])),
      );
      const open = { expectation: name, kind, outcome: "passed", summary: "", figures, limits, findings: [] } as const;
      return linesOf(open, series, events);
    });
}

interface Place extends Pick<Limit, "chart" | "value"> {
  readonly isAlwaysShown?: true;
}

/** Finds the chart of a limit, and converts it to the unit of that chart. */
function placeOf(
  { figure, topic, unit, value, limit }: ShownLimit,
  series: Series,
  events: readonly RunEvent[],
): Place | null {
  const total = (chart: "transactions" | "blobs", name: string) => series[chart].values[name]?.at(-1) ?? 0;
  // A threshold's metric has the name of its expectation as a prefix.
  const id = figure.split(".").at(-1);
  if (topic === "slow-transactions" && unit === "ms") return { chart: "latency", value: limit, isAlwaysShown: true };
  if (id === "rate" && value > 0)
    return { chart: "transactions", value: (total("transactions", "included") * limit) / value };
  if (topic === "lost-transactions" && unit === "%")
    return { chart: "transactions", value: (total("transactions", "accepted") * limit) / 100 };
  if (topic === "refusals" && unit === "%")
    return { chart: "refusals", value: (total("transactions", "offered") * limit) / 100 };
  if (topic === "lost-blobs" && id === "includedPercent")
    return { chart: "blobs", value: (total("blobs", "dispersed") * limit) / 100 };
  if (id === "longestGap") return { chart: "gaps", value: limit, isAlwaysShown: true };
  if (topic === "gaps" && id === "blocks") {
    const from = events.find((event) => event.type === "window.opened")?.height ?? 0;
    return { chart: "heights", value: from + limit, isAlwaysShown: true };
  }
  if (id === "longestLagMs" || id === "slowestMs") return { chart: "lag", value: limit };
  return id === "residentMiB" ? { chart: "memory", value: limit, isAlwaysShown: true } : null;
}
