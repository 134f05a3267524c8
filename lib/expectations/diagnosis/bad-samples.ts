/* Finds the samples that broke a limit on a metric, and the likely cause of each. */

import { getOrMake } from "../../core/get-or-make.ts";
import { sum } from "../../core/statistics/sum.ts";
import type { TimedSample } from "../../model/evidence/folds/samples.ts";
import { type Span, touch } from "../../model/evidence/span.ts";
import type { Judgement } from "../../model/verdict.ts";
import { keepsTo } from "../judging/limits.ts";
import { blame, blameFault, faultBehind, troubleOf } from "./blame.ts";
import type { Blame, FaultHistory, History, MetricHistory, MetricLimit } from "./history.ts";
import type { Victim } from "./victims.ts";

/** A limit on a metric that a run broke. */
export interface BrokenMetric {
  readonly metric: MetricHistory;
  readonly limit: MetricLimit;
  /** True if the metric was too high, and false if it was too low. */
  readonly isTooHigh: boolean;
}

/** Returns the limits on metrics that this judgement's `figures` violate. */
export function brokenMetrics(
  { figures }: Pick<Judgement, "figures">,
  { metrics = [] }: Pick<History, "metrics">,
): readonly BrokenMetric[] {
  return metrics.flatMap((metric) =>
    metric.limits.flatMap((limit) => {
      const { subject, op } = limit;
      const figure = figures[subject];
      if (typeof figure !== "number" || keepsTo(figure, op, limit.limit)) return [];
      return { metric, limit, isTooHigh: op === "==" ? figure > limit.limit : op.startsWith("<") };
    }),
  );
}

/** Returns true if the limit applies to a total of the samples, and not to their individual values. */
export function limitsTotal({ over }: MetricLimit): boolean {
  return over === "count" || over === "sum" || over === "increase";
}

/** Returns the samples that a limit applies to. For a limit on a total, each has the amount that it adds. */
export function samplesUnder({ over, node }: MetricLimit, metric: MetricHistory): readonly TimedSample[] {
  const samples = node === null ? metric.samples : metric.samples.filter((one) => one.node === node);
  if (over === "count") return samples.map((one) => ({ ...one, value: 1 }));
  if (over !== "increase") return samples;
  const last = new Map<string | null, number>();
  return samples.map((one) => {
    const before = last.get(one.node) ?? one.value;
    last.set(one.node, one.value);
    // A restart resets a counter to 0.
    return { ...one, value: one.value >= before ? one.value - before : one.value };
  });
}

/** Returns the samples that broke a limit, each with what was going on at its time. */
export function badSamples(broken: BrokenMetric, history: History): readonly Victim[] {
  const { metric, limit, isTooHigh } = broken;
  // No single sample is to blame if a total is too low, or if the limit applies only to the last value.
  if (limit.over === "last" || (limitsTotal(limit) && !isTooHigh)) return [];
  const op = limit.op === "==" ? (isTooHigh ? "<=" : ">=") : limit.op;
  const isBad = (value: number) => (limitsTotal(limit) ? value > 0 : !keepsTo(value, op, limit.limit));
  const everyone = history.nodes.map(({ name }) => name);
  return [...Map.groupBy(samplesUnder(limit, metric), ({ node }) => node)].flatMap(([node, samples]) => {
    const nodes = node !== null && everyone.includes(node) ? [node] : everyone;
    // A duration is recorded when it ends, so its period begins that much earlier.
    const seen = samples.map(({ t, value }) => ({
      from: metric.isTime && limit.over !== "count" ? t - Math.max(0, value) : t,
      to: t,
      value,
      isBad: isBad(value),
    }));
    const suspects = faultsThatStandOut(seen, limit, history);
    return seen
      .filter((one) => one.isBad)
      .map((one) => ({
        ...causeOf(one, nodes, suspects, history),
        subject: metric.name,
        size: isTooHigh ? one.value : -one.value,
      }));
  });
}

/**
 * Returns the likely cause of a bad sample. A fault on other nodes counts too, because only the scenario's author knows
 * what the metric depends on.
 */
function causeOf(span: Span, nodes: readonly string[], suspects: History["faults"], history: History): Blame {
  const isAtItsTime = ({ inForce }: FaultHistory) => inForce !== null && touch(inForce, span);
  const fault = faultBehind(span, nodes, { faults: suspects }, 0) ?? suspects.find(isAtItsTime);
  if (fault) return blameFault(fault, span);
  // Don't blame the node if any fault was active: even a fault that isn't to blame may have taken the node down.
  const trouble = history.faults.some(isAtItsTime) ? undefined : troubleOf(span, nodes, history);
  return trouble ?? blame("unknown", span.to);
}

/** A fault is blamed only if bad samples were this many times as frequent during it as outside all faults. */
const STANDS_OUT = 2;

/**
 * Returns the faults during which one node's samples were clearly worse than usual. A limit that is simply too tight
 * thus blames no fault.
 */
function faultsThatStandOut(
  samples: readonly (Span & { readonly isBad: boolean })[],
  { over }: MetricLimit,
  { faults, driveSlots, slotMs }: History,
): History["faults"] {
  const counts = new Map<string | null, { all: number; bad: number }>();
  for (const sample of samples) {
    const names = faults.filter(({ inForce }) => inForce && touch(inForce, sample)).map(({ name }) => name);
    for (const name of names.length > 0 ? names : [null]) {
      const count = getOrMake(counts, name, () => ({ all: 0, bad: 0 }));
      count.all++;
      if (sample.isBad) count.bad++;
    }
  }
  // If the limit is on the number of samples, all of them count as bad, so compare their number per ms instead.
  const frequency = (name: string | null, ms: number) => {
    const { all = 1, bad = 0 } = counts.get(name) ?? {};
    return bad / (over === "count" ? Math.max(slotMs, ms) : all);
  };
  const lengths = faults.map(({ inForce }) => (inForce ? inForce.to - inForce.from : 0));
  const usual = frequency(null, driveSlots * slotMs - sum(lengths));
  return faults.filter(({ name }, i) => frequency(name, lengths[i] ?? 0) >= STANDS_OUT * usual);
}
