import { formatDuration } from "../../core/duration.ts";
import { measureAll } from "../../model/evidence/folds/samples.ts";
import { measureLatency } from "../../model/evidence/folds/start.ts";
import { foldTransactions } from "../../model/evidence/folds/transactions.ts";
import type { Window } from "../../model/evidence/folds/window.ts";
import type { Measured, Sample } from "../../model/evidence/measured.ts";
import { names } from "../../model/evidence/text.ts";
import type { Evidence } from "../../model/expectation.ts";
import type { Plan } from "../../model/plan.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import type { Metric, Outcome } from "../../model/verdict.ts";
import type { Forecast } from "../../model/workload.ts";
import type { Bound } from "../judging/margins.ts";
import { judgePercentile, samplesFor } from "../judging/percentiles.ts";
import { hopelessLimit } from "./healthy-latency.ts";
import { txName } from "./transaction-fate.ts";

/** Percentiles of the time until inclusion that a plan can limit: option, metric, name and percent. */
const PERCENTILES = [
  ["p50Ms", "inclusionP50Ms", "p50", 50],
  ["p90Ms", "inclusionP90Ms", "p90", 90],
  ["p95Ms", "inclusionP95Ms", "p95", 95],
  ["p99Ms", "inclusionP99Ms", "p99", 99],
  ["p999Ms", "inclusionP999Ms", "p99.9", 99.9],
  ["maxMs", "inclusionMaxMs", "maximum", null],
] as const;

export const LATENCY_BOUNDS = PERCENTILES.map(
  ([limit, figure]): Bound => [figure, "at most", limit, "slow-transactions"],
);

/** Limits in ms; null or undefined means no limit. */
type Limits = { readonly [Option in (typeof PERCENTILES)[number][0]]?: number | null | undefined } & {
  readonly minSamples: number | null;
};

function limited(limits: Limits) {
  return PERCENTILES.flatMap(([limit, figure, name, percent]) => {
    const ms = limits[limit] ?? null;
    return ms === null ? [] : [{ limit, figure, name, percent, ms }];
  });
}

/** Describes the limits that are set. */
export function limitTexts(limits: Limits): readonly string[] {
  return limited(limits).map(({ name, ms }) => `${name} at most ${formatDuration(ms)}`);
}

/** Checks each latency percentile that has a limit. */
export function slowness(samples: readonly Measured[], latencies: Readonly<Record<string, Metric>>, limits: Limits) {
  return limited(limits).map(({ limit, figure, name, percent, ms }) => {
    const allowedCount = (1 - (percent ?? 100) / 100) * samples.length;
    const hasFewSamples = samples.length < (percent === null ? 1 : (limits.minSamples ?? samplesFor(percent)));
    const result = (outcome: Outcome, text: string) => ({ limit, ms, outcome, text, allowedCount, hasFewSamples });
    const value = latencies[figure];
    const allowed = `(at most ${formatDuration(ms)} allowed)`;
    const measured = typeof value === "number" && measureAll(`p${percent ?? 100}`, samples, value);
    if (!measured) {
      return result("inconclusive", `there are no samples for the ${name} until inclusion ${allowed}`);
    }
    const bound = { of: "transaction-inclusion", op: "<=", limit: ms, minSamples: limits.minSamples } as const;
    const { outcome, remark } = judgePercentile(samples, percent, measured, { ...bound, shown: formatDuration });
    return result(outcome, `${name} until inclusion ${formatDuration(measured.value)}${remark} ${allowed}`);
  });
}

/** Warns about the limits that a healthy network can't keep. @param place the check's index in the plan */
export function hopelessLimits(
  limits: Limits,
  place: number,
  plan: Plan,
  forecast: Forecast,
): readonly ValidationError[] {
  return limited(limits).flatMap(({ limit, figure, ms }) =>
    hopelessLimit(figure, ms, `expectations.${place}.options.${limit}`, plan, forecast),
  );
}

/** Returns the latency of each valid transaction that was sent and included, and the nodes that accepted it. */
export function inclusionSamples(evidence: Evidence, window: Window): readonly Sample[] {
  return foldTransactions(evidence.events, window.closedSeq)
    .filter(({ invalid, startedAt, block }) => invalid === null && startedAt !== null && block !== null)
    .map((life) => {
      const takers = names(life.acceptances.map(({ node }) => node));
      const of = `${txName(life)}${takers === "" ? "" : `, accepted by ${takers}`}`;
      return { ...measureLatency(life, evidence, window), of, node: life.acceptances[0]?.node };
    });
}
