/**
 * Decides whether the metrics keep the scenario's limits:
 *
 * 1. Each limit takes its value from another check's figures, from the samples of custom code, or from each node's
 *    samples.
 * 2. A limit passes if it holds within all the bounds of its value, and fails if it holds nowhere within them. It is
 *    inconclusive otherwise, and also if the value is missing, or if a percentile has too few samples.
 * 3. A limit can't pass if its samples stopped early, or if its figure comes from a check that judged nothing.
 * 4. The check's outcome is the worst outcome of its limits.
 */

import * as v from "valibot";
import { formatDuration, parseDuration } from "../core/duration.ts";
import { measureAll } from "../model/evidence/folds/samples.ts";
import type { Window } from "../model/evidence/folds/window.ts";
import { between, exactly, type Measured, type Sample } from "../model/evidence/measured.ts";
import { atTime } from "../model/evidence/text.ts";
import type { Json } from "../model/plan.ts";
import type { RunContext } from "../model/run-context.ts";
import type { Detail, Metric, Outcome, Topic } from "../model/verdict.ts";
import { notNegative } from "../plan/bounds.ts";
import { recordApplied } from "./judging/follow-streams.ts";
import { inWindow, listed, summarise, worstOutcome } from "./judging/judgements.ts";
import { violation } from "./judging/lateness.ts";
import { COMPARISONS, keepsTo } from "./judging/limits.ts";
import { comparisonMargins } from "./judging/margins.ts";
import { eventsByNode, measureMetric, measureUsage, metricsFor } from "./judging/node-figures.ts";
import {
  judgePercentile,
  minSamples,
  type PercentileLimit,
  type PercentileResult,
  worstText,
} from "./judging/percentiles.ts";
import { recordMetrics, recordUsage, sampleMetrics, sampleUsage } from "./judging/poll-nodes.ts";
import { hasStoppedLooking } from "./judging/stopped-looking.ts";
import {
  type Known,
  latencyPercent,
  measuresNodes,
  needsStreams,
  nodeOf,
  percentOf,
  readSubject,
  type ThresholdLimit,
  type ThresholdSubject,
  whyNotOnNode,
  whyUnknown,
  worstValue,
} from "./judging/threshold.ts";
import { type Judging, withViolations } from "./judging/violations.ts";
import type { BuiltInExpectation } from "./kind.ts";
import { THRESHOLDS_RULES } from "./thresholds.rules.ts";
import { hopelessLimit } from "./transactions/healthy-latency.ts";

const subject = v.pipe(v.string(), v.minLength(1));
const op = v.picklist(COMPARISONS);

/** Limits on the metrics of other expectations, of nodes and of custom code. */
const schema = v.strictObject({
  limits: v.optional(
    v.array(
      v.union([
        v.strictObject({ subject, op, limit: v.pipe(v.number(), v.finite()) }),
        v.strictObject({ subject, op, limitMs: notNegative }),
      ]),
    ),
    [],
  ),
  minSamples,
});

interface Checked {
  readonly outcome: Outcome;
  /** What was found, such as `it was 7s`. */
  readonly text: string;
  readonly value: Metric;
  /** Describes the worst samples; absent if the check passed. */
  readonly worst?: string;
}

/**
 * Expects that metrics of other expectations, metrics of nodes and of custom workloads or expectations, and the nodes'
 * resource use stay within the scenario's limits.
 * @param factories expectations whose metrics can be limited, by kind
 */
export function createThresholds(factories: Known): BuiltInExpectation<typeof schema> {
  return {
    kind: "thresholds",
    rule: "metrics are within your limits",
    rules: THRESHOLDS_RULES,
    options: schema,
    comes: "on-request",
    needsChain: false,
    dependsOnPace: true,
    traits: ["limitsMetrics"],

    planning: {
      describe: ({ limits }) => limits.map(limitText),

      object({ limits }, plan, _forecast, nodeKind) {
        if (limits.length === 0) {
          const hint = 'Call expectThreshold("max(mempool_transactions_pending) <= 100"), or remove the expectation.';
          return [{ code: "NR-PLAN-VALUE", path: "options.limits", message: "thresholds has no limits", hint }];
        }
        return limits.flatMap((limit, i) => {
          const why =
            whyUnknown(readSubject(limit.subject), plan, factories, nodeKind?.program.metrics) ??
            whyNotOnNode(limit.subject, plan);
          if (!why) return [];
          const message = `${limitText(limit)} ${why.message}`;
          return [{ code: "NR-PLAN-EXPECTATION", path: `options.limits.${i}`, message, hint: why.hint }];
        });
      },

      warn({ limits }, plan, forecast) {
        const path = `expectations.${plan.expectations.findIndex(({ kind }) => kind === "thresholds")}.options.limits`;
        return limits.flatMap((limit, i) =>
          limit.op.startsWith("<") ? hopelessLimit(limit.subject, limitOf(limit), `${path}.${i}`, plan, forecast) : [],
        );
      },

      formerly: { minSamples: 1 },
      isMachineTime: ({ limits }, path) => !scalesWithSlots(limits, Number(path.split(".")[1]), factories),
      dependsOnLoad: () => true,
    },

    observing: {
      async observe(ctx, { limits }) {
        const { metrics, usage, streams } = evidenceFor(limits, ctx);
        await Promise.all([
          metrics.length > 0 && recordMetrics(ctx, metrics),
          usage && recordUsage(ctx),
          streams && recordApplied(ctx),
        ]);
      },

      // The last sample shows what has been counted since the last regular one.
      async collect(ctx, { limits }) {
        const { metrics, usage } = evidenceFor(limits, ctx);
        await Promise.all([metrics.length > 0 && sampleMetrics(ctx, metrics), usage && sampleUsage(ctx)]);
      },
    },

    judge: withViolations(
      inWindow((evidence, window, { limits, minSamples }) => {
        const checked = limits.map((limit) => ({
          limit,
          ...check(limit, { evidence, window, minSamples, factories }),
        }));
        const outcome = worstOutcome(checked);
        const broken = checked.filter((one) => one.outcome === "failed");
        const results = checked
          .filter((one) => one.outcome === outcome)
          .map(({ limit, text }) => detail("result", limit, ` ${boundText(limit)}: ${text}`));
        const details = [
          ...results,
          ...checked.flatMap(({ limit, worst }) => (worst ? detail("samples", limit, `: ${worst}`) : [])),
          ...checked
            .filter((one) => outcome === "failed" && one.outcome === "inconclusive")
            .map(({ limit, text }) => detail("samples", limit, ` ${boundText(limit)} wasn't judged: ${text}`)),
        ];
        return {
          ...summarise(
            outcome,
            results.map(({ text }) => text),
          ),
          // If a metric has both a lower and an upper limit, each limit has its own worst value. Report the value for
          // the broken limit.
          figures: Object.fromEntries([...checked, ...broken].map(({ limit, value }) => [limit.subject, value])),
          limits: Object.fromEntries(limits.map((limit) => [`${limit.subject} ${limit.op}`, limitOf(limit)])),
          findings: listed(details.map(({ text }) => text)),
          details,
        };
      }),
    ),

    results: {
      figures: () => [],
      margins: (judgement) => comparisonMargins(judgement, topicOf),
    },
  };
}

/** Returns what this check has to record for its limits. */
function evidenceFor(limits: readonly ThresholdLimit[], { plan }: RunContext) {
  const subjects = limits.map(({ subject }) => readSubject(subject)).filter((subject) => "kind" in subject);
  return {
    metrics: subjects.flatMap((subject) => (subject.kind === "metric" ? metricsFor(subject.metric) : [])),
    // The resources expectation already records the usage, if the plan has it.
    usage: subjects.some(({ kind }) => kind === "usage") && !plan.expectations.some(measuresNodes),
    streams: subjects.some((subject) => subject.kind === "figure" && needsStreams(subject.figure)),
  };
}

function detail(kind: "result" | "samples", { subject }: ThresholdLimit, said: string): Detail {
  return { kind, text: subject + said, figure: subject, said };
}

/** Maps the prefix of a threshold's subject to the kind of problem whose causes explain a violation. */
const TOPICS = [
  ["transaction-inclusion.inclusion", "slow-transactions"],
  ["data-availability.inclusion", "slow-blobs"],
  ["liveness.", "gaps"],
  ["convergence.", "lag"],
] as const;

/** Returns the topic that explains a violation. Limits on one node have none, because the cause may be elsewhere. */
function topicOf(subject: string): Topic | undefined {
  return nodeOf(subject) === undefined ? TOPICS.find(([start]) => subject.startsWith(start))?.[1] : undefined;
}

/**
 * Returns true if threshold `i` limits a time that scales with the slot length. That is unknown for custom
 * expectations, so their metrics don't count.
 */
function scalesWithSlots(limits: Json | undefined, i: number, factories: Known): boolean {
  const limit = Array.isArray(limits) ? (limits[i] as { readonly subject?: Json } | undefined) : undefined;
  const subject = readSubject(typeof limit?.subject === "string" ? limit.subject : "");
  if (!("kind" in subject) || subject.kind !== "figure") return false;
  const of = factories.get(subject.expectation);
  return of !== undefined && !of.planning?.isMachineTime?.({}, "");
}

/** The inputs that all threshold checks of a judgement share. */
interface Context {
  readonly evidence: Judging;
  readonly window: Window;
  readonly minSamples: number | null;
  readonly factories: Known;
}

type Subject<Kind> = Extract<ThresholdSubject, { kind: Kind }>;

function check(limit: ThresholdLimit, context: Context): Checked {
  const subject = readSubject(limit.subject);
  if ("message" in subject) return undecided(subject.message);
  if (subject.kind === "figure") return checkMetric(limit, subject, context);
  const isOwn = subject.kind === "sample";
  const checked = isOwn ? checkSamples(limit, subject, context) : checkNodes(limit, subject, context);
  // Don't pass if the recording stopped early, because the missing samples may have broken the limit.
  const recorder = subject.kind === "usage" ? context.evidence.plan.expectations.find(measuresNodes) : undefined;
  const observer = isOwn ? subject.component : (recorder?.name ?? "thresholds");
  return unlessStopped(checked, observer, context);
}

function unlessStopped(checked: Checked, observer: string, { evidence }: Context): Checked {
  return checked.outcome === "passed" && hasStoppedLooking(evidence.events, observer)
    ? undecided(`${observer} stopped observing early`, checked.value)
    : checked;
}

function checkMetric(limit: ThresholdLimit, { expectation, figure }: Subject<"figure">, context: Context): Checked {
  const { evidence, window, factories } = context;
  const judged = evidence.judgementOf(expectation);
  if (!judged) return undecided("the plan has no such expectation");
  const planned = evidence.plan.expectations.find(({ name }) => name === expectation);
  const factory = planned?.custom ? undefined : factories.get(planned?.kind ?? expectation);
  const percent = latencyPercent(figure);
  const all = percent === undefined ? undefined : factory?.results?.latencies?.(evidence, window);
  const samples = all?.filter(({ node }) => appliesTo(limit, node));
  const recorded = samples && nodeOf(limit.subject) !== undefined ? undefined : judged.figures[figure];
  if (recorded !== undefined && typeof recorded !== "number") return undecided(`the figure is ${recorded}`);
  const measure = (value: number) => {
    const bounds = factory?.results?.measure?.(evidence, window, v.parse(factory.options, planned?.options ?? {}))[
      figure
    ];
    return bounds ? between(bounds.least, value, bounds.most, bounds.blur) : exactly(value);
  };
  const measured = samples?.length
    ? measureAll(`p${percent ?? 100}`, samples, recorded)
    : recorded !== undefined && measure(recorded);
  const known = Object.keys(judged.figures).join(", ");
  const unknown = known === "" ? `${expectation} returned no figures` : `the known figures are ${known}`;
  if (!measured) return undecided(samples ? "it has no samples" : unknown);
  const { value } = measured;
  const checked = checkValue(limit, measured, samples ? (percent ?? null) : null, samples ?? [], context);
  const isEmpty = checked.outcome === "passed" && judged.notJudged;
  return isEmpty
    ? undecided(`${expectation} was not judged: ${judged.summary}`, value)
    : unlessStopped(checked, expectation, context);
}

/** Checks a metric that a custom workload or expectation recorded. All of its samples count, even outside the window. */
function checkSamples(
  limit: ThresholdLimit,
  { over, component, metric }: Subject<"sample">,
  context: Context,
): Checked {
  const samples = context.evidence.events
    .filter((event) => event.type === "metric.recorded")
    .filter(({ by, name, node }) => by === component && name === metric && appliesTo(limit, node))
    .map(({ value, node, t }) => ({
      ...exactly(value),
      of: node === undefined ? atTime(t) : `on ${node} ${atTime(t)}`,
    }));
  const measured = measureAll(over, samples);
  if (!measured) return undecided(`${component} recorded no samples${nodeOf(limit.subject) ? " on that node" : ""}`);
  return checkValue(limit, measured, percentOf(over), samples, context);
}

/** @param samples the samples behind the value; empty if they are unknown */
function checkValue(
  limit: ThresholdLimit,
  measured: Measured,
  percent: number | null,
  samples: readonly Sample[],
  context: Context,
): Checked {
  const { value } = measured;
  const strict = judgePercentile(samples, percent, measured, percentileLimit(limit, context));
  const { outcome, remark } = unlessKnownBug(strict, limit, value, context);
  const text = `it was ${valueText(limit, value)}${remark}`;
  // Don't list the worst samples of a latency limit here, because the diagnosis already names them with their causes.
  const isCounted = outcome === "failed" && limit.op.startsWith("<") && topicOf(limit.subject) !== undefined;
  if (outcome === "passed" || samples.length === 0 || isCounted) return { outcome, text, value };
  const beyond = samples.filter((one) => !keepsTo(one.value, limit.op, limitOf(limit)));
  const furthest = worstText(beyond.length > 0 ? beyond : samples, limit.op, (one) => valueText(limit, one));
  return { outcome, text, value, worst: `the worst were ${furthest}` };
}

/** Records the violation of a limit that has failed. The limit passes if a known bug excuses that violation. */
function unlessKnownBug(
  result: PercentileResult,
  limit: ThresholdLimit,
  value: number,
  { evidence }: Context,
  node?: string,
): PercentileResult {
  if (result.outcome !== "failed") return result;
  const text = `${limitText(limit)}: it was ${valueText(limit, value)}${node ? ` on ${node}` : ""}`;
  const fields = { metric: limit.subject, op: limit.op, limit: limitOf(limit), value };
  return evidence.fails(violation("threshold-broken", text, node ? { node } : {}, fields))
    ? result
    : { ...result, outcome: "passed" };
}

function undecided(why: string, value: Metric = null): Checked {
  return { outcome: "inconclusive", text: why, value };
}

/** Checks the limit on every node, and names those that violate it. */
function checkNodes(limit: ThresholdLimit, subject: Subject<"metric" | "usage">, context: Context): Checked {
  const { evidence, window } = context;
  const { nodes } = evidence.plan.topology;
  const byNode = eventsByNode(evidence, window);
  const found: (PercentileResult & { readonly node: string; readonly value: number })[] = [];
  const missing: string[] = [];
  const judgedBy = percentileLimit(limit, context);
  for (const { name: node } of nodes.filter(({ name }) => appliesTo(limit, name))) {
    const own = byNode.get(node) ?? [];
    const { measured, samples = [] } =
      (subject.kind === "metric"
        ? measureMetric(own, subject.metric, subject.over, window, nodes.length)
        : measureUsage(own, subject.measure, subject.over, window)) ?? {};
    if (!measured) {
      missing.push(node);
      continue;
    }
    const strict = judgePercentile(samples, percentOf(subject.over), measured, judgedBy);
    found.push({ node, value: measured.value, ...unlessKnownBug(strict, limit, measured.value, context, node) });
  }
  const values = found.map(({ value }) => value);
  const value = worstValue(values, limit.op);
  const outcome = worstOutcome(found);
  if (outcome !== "failed" && missing.length > 0) {
    const why =
      subject.kind === "usage" && found.length === 0
        ? "the backend doesn't report the nodes' resource use"
        : `${missing.join(", ")} did not report it`;
    return undecided(why, value);
  }
  const decisive = found.filter((one) => one.outcome === outcome);
  const perNode = decisive.map((one) => `${valueText(limit, one.value)} on ${one.node}`).join(", ");
  return { outcome, text: `it was ${perNode}${decisive[0]?.remark ?? ""}`, value };
}

function appliesTo({ subject }: ThresholdLimit, node: string | undefined): boolean {
  return (nodeOf(subject) ?? node) === node;
}

function valueText(limit: ThresholdLimit, value: number): string {
  const rounded = Number(Math.abs(value) < 1 ? value.toPrecision(3) : value.toFixed(3));
  const isTime = "limitMs" in limit;
  // Rounding must not move a value to the other side of its limit, onto it, or to 0.
  const side = (one: number) => Math.sign(one - limitOf(limit));
  const misleads = (shown: number) => side(shown) !== side(value) || (shown === 0 && value !== 0);
  if (isTime && !misleads(readBack(rounded))) return formatDuration(rounded);
  return `${misleads(rounded) ? value : rounded}${isTime ? "ms" : ""}`;
}

/** Returns a duration as a reader sees it, after the rounding of `formatDuration`. */
function readBack(ms: number): number {
  return Number((parseDuration(formatDuration(ms)) ?? ms).toFixed(3));
}

function percentileLimit(limit: ThresholdLimit, { minSamples }: Context): PercentileLimit {
  return { of: "thresholds", op: limit.op, limit: limitOf(limit), minSamples, shown: (one) => valueText(limit, one) };
}

function limitOf(limit: ThresholdLimit): number {
  return "limitMs" in limit ? limit.limitMs : limit.limit;
}

function limitText(limit: ThresholdLimit): string {
  return `${limit.subject} ${boundText(limit)}`;
}

function boundText(limit: ThresholdLimit): string {
  return `${limit.op} ${"limitMs" in limit ? valueText(limit, limit.limitMs) : limit.limit}`;
}
