import * as v from "valibot";
import { formatDuration } from "../core/duration.ts";
import { largest, smallest } from "../core/statistics/extremes.ts";
import { aggregate, metricSamples, recordedSamples, usageSamples } from "../evidence/folds/samples.ts";
import type { Window } from "../evidence/folds/window.ts";
import type { Evidence } from "../model/expectation.ts";
import type { Json } from "../model/plan.ts";
import type { Figure, Outcome, Topic } from "../model/verdict.ts";
import { notNegative } from "../plan/limits.ts";
import type { BuiltInExpectation } from "./built-in.ts";
import { atTime, inWindow, listed } from "./findings.ts";
import { recordMetrics, recordUsage } from "./look-at-nodes.ts";
import { comparisonMargins } from "./margins.ts";
import {
  judgePercentile,
  minSamples,
  type PercentileLimit,
  type Sample,
  type Shown,
  worstText,
} from "./percentiles.ts";
import {
  COMPARISONS,
  type Known,
  latencyPercent,
  nodeOf,
  percentOf,
  readSubject,
  type ThresholdLimit,
  type ThresholdSubject,
  whyNotOnNode,
  whyUnknown,
} from "./threshold.ts";

const subject = v.pipe(v.string(), v.minLength(1));
const op = v.picklist(COMPARISONS);

/** Limits on figures of other expectations and on metrics. */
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
  readonly text: string;
  readonly value: Figure;
  /** The samples that are closest to the limit or beyond it; absent when the limit is kept. */
  readonly worst?: string;
}

/** Functions that return the samples behind an expectation's latency figures, by kind. */
export type Latencies = ReadonlyMap<string, (evidence: Evidence, window: Window) => readonly Sample[]>;

type NodeSubject = Extract<ThresholdSubject, { kind: "metric" | "usage" }>;

/**
 * Expects that figures of other expectations, metrics of nodes and of custom workloads or expectations, and the nodes'
 * resource use stay within the scenario's limits.
 * @param factories expectations whose figures can be limited, by kind
 * @param latencies the samples behind the percentiles among these figures
 */
export function createThresholds(
  factories: Known,
  latencies: Latencies = new Map(),
): BuiltInExpectation<typeof schema> {
  return {
    kind: "thresholds",
    options: schema,
    comes: "on-request",
    needsChain: false,
    dependsOnPace: true,
    formerly: { minSamples: 1 },
    isMachineTime: ({ limits }, path) => !isOfChain(limits, Number(path.split(".")[1]), factories),
    figures: () => [],

    margins: (judgement) => comparisonMargins(judgement, topicOf),

    describe: ({ limits }) => limits.map(limitText),

    object({ limits }, plan, _forecast, nodeKind) {
      if (limits.length === 0) {
        const hint = 'Call expectThreshold("max(mempool_transactions_pending) <= 100"), or leave it out.';
        return [{ code: "NR-PLAN-VALUE", path: "options.limits", message: "thresholds has no limits", hint }];
      }
      return limits.flatMap((limit, i) => {
        const why =
          whyUnknown(readSubject(limit.subject), plan, factories, nodeKind?.metrics) ??
          whyNotOnNode(limit.subject, plan);
        if (!why) return [];
        const message = `${limitText(limit)} ${why.message}`;
        return [{ code: "NR-PLAN-EXPECTATION", path: `options.limits.${i}`, message, hint: why.hint }];
      });
    },

    async observe(ctx, { limits }) {
      const subjects = limits.map(({ subject }) => readSubject(subject));
      const metrics = subjects.flatMap((subject) =>
        "kind" in subject && subject.kind === "metric" ? subject.metric : [],
      );
      // If the plan has the expectation on resources, that one already records the usage.
      const looks =
        subjects.some((subject) => "kind" in subject && subject.kind === "usage") &&
        !ctx.plan.expectations.some(({ kind }) => kind === "resources");
      await Promise.all([metrics.length > 0 && recordMetrics(ctx, metrics), looks && recordUsage(ctx)]);
    },

    judge: inWindow((evidence, window, { limits, minSamples }) => {
      const checked = limits.map((limit) => check(limit, minSamples, evidence, window, latencies));
      const worst = (["failed", "inconclusive"] as const).find((one) => checked.some(({ outcome }) => outcome === one));
      const told = checked.filter(({ outcome }) => worst === undefined || outcome === worst).map(({ text }) => text);
      return {
        outcome: worst ?? "passed",
        summary: told.join("; "),
        figures: Object.fromEntries(limits.map(({ subject }, i) => [subject, checked[i]?.value ?? null])),
        limits: Object.fromEntries(limits.map((limit) => [`${limit.subject} ${limit.op}`, limitOf(limit)])),
        findings: listed([...told, ...checked.flatMap(({ worst }) => worst ?? [])]),
      };
    }),
  };
}

/** The culprits of other expectations' figures, by the beginning of a threshold's subject. */
const TOPICS = [
  ["transaction-inclusion.inclusion", "slow-transactions"],
  ["data-availability.inclusion", "slow-blobs"],
  ["liveness.", "gaps"],
  ["convergence.", "lag"],
] as const;

/** A limit for one node has no topic, because the run's culprits may be on other nodes. */
function topicOf(subject: string): Topic | undefined {
  return nodeOf(subject) === undefined ? TOPICS.find(([start]) => subject.startsWith(start))?.[1] : undefined;
}

/**
 * Returns true if a threshold limits a time that depends on slots. Figures of custom expectations can be anything, so they
 * don't count.
 */
function isOfChain(limits: Json | undefined, i: number, factories: Known): boolean {
  const limit = Array.isArray(limits) ? (limits[i] as { readonly subject?: Json } | undefined) : undefined;
  const subject = readSubject(typeof limit?.subject === "string" ? limit.subject : "");
  if (!("kind" in subject) || subject.kind !== "figure") return false;
  const of = factories.get(subject.expectation);
  return of !== undefined && !of.isMachineTime?.({}, "");
}

function check(
  limit: ThresholdLimit,
  minSamples: number | null,
  evidence: Evidence,
  window: Window,
  latencies: Latencies,
): Checked {
  const subject = readSubject(limit.subject);
  if ("message" in subject) return undecided(limit, subject.message);
  if (subject.kind === "metric" || subject.kind === "usage")
    return checkNodes(limit, subject, minSamples, evidence, window);
  if (subject.kind === "sample") {
    const samples = recordedSamples(evidence.events, subject.piece, subject.metric).filter(({ node }) =>
      appliesTo(limit, node),
    );
    const value = aggregate(
      subject.over,
      samples.map((one) => one.value),
    );
    if (value === null) return undecided(limit, `${subject.piece} recorded none`);
    const told = samples.map((one) => ({
      value: one.value,
      of: one.node === undefined ? atTime(one.t) : `${one.node} ${atTime(one.t)}`,
    }));
    return held(limit, minSamples, value, percentOf(subject.over), told);
  }
  const judged = evidence.judgementOf(subject.expectation);
  if (!judged) return undecided(limit, "the plan has no such expectation");
  const percent = latencyPercent(subject.figure);
  const samples =
    percent === undefined
      ? undefined
      : latencies
          .get(subject.expectation)?.(evidence, window)
          .filter(({ node }) => appliesTo(limit, node));
  const figure = judged.figures[subject.figure];
  const values = samples?.map(({ value }) => value);
  const isRecorded = figure !== undefined && nodeOf(limit.subject) === undefined;
  const value = isRecorded || !values ? figure : aggregate(`p${percent ?? 100}`, values);
  const known = Object.keys(judged.figures).join(", ") || "none";
  if (value === undefined) return undecided(limit, `the known figures are ${known}`);
  if (typeof value !== "number") return undecided(limit, `the figure is ${value}`);
  if (!samples) return held(limit, minSamples, value, null, []);
  return held(limit, minSamples, value, percent ?? null, samples);
}

/**
 * Checks a value against its limit.
 * @param samples the samples behind the value; empty when unknown
 */
function held(
  limit: ThresholdLimit,
  minSamples: number | null,
  value: number,
  percent: number | null,
  samples: readonly Sample[],
): Checked {
  const values = samples.map((one) => one.value);
  const { outcome, few } = judgePercentile(values, percent, value, percentileLimit(limit, minSamples));
  const text = `${limitText(limit)}: it was ${valueText(limit, value)}${few && ` ${few}`}`;
  if (outcome === "passed" || samples.length === 0) return { outcome, text, value };
  const furthest = worstText(samples, limit.op, (one) => valueText(limit, one));
  return { outcome, text, value, worst: `${limit.subject}: the worst were ${furthest}` };
}

function undecided(limit: ThresholdLimit, why: string, value: Figure = null): Checked {
  return { outcome: "inconclusive", text: `${limitText(limit)}: ${why}`, value };
}

/** Checks the limit on every node, and names those that exceed it. */
function checkNodes(
  limit: ThresholdLimit,
  subject: NodeSubject,
  minSamples: number | null,
  evidence: Evidence,
  window: Window,
): Checked {
  const samples =
    subject.kind === "metric"
      ? metricSamples(evidence.events, subject.metric, window)
      : usageSamples(evidence.events, subject.measure, window);
  const found: { readonly node: string; readonly value: number; readonly shown: Shown }[] = [];
  const missing: string[] = [];
  const judgedBy = percentileLimit(limit, minSamples);
  for (const { name: node } of evidence.plan.topology.nodes.filter(({ name }) => appliesTo(limit, name))) {
    const own = samples.get(node) ?? [];
    const value = aggregate(subject.over, own);
    if (value === null) missing.push(node);
    else found.push({ node, value, shown: judgePercentile(own, percentOf(subject.over), value, judgedBy) });
  }
  const values = found.map(({ value }) => value);
  const outside = found.filter(({ shown }) => shown.outcome === "failed");
  const open = found.filter(({ shown }) => shown.outcome === "inconclusive");
  const told = (list: typeof found) =>
    list.map(({ node, value }) => `${valueText(limit, value)} on ${node}`).join(", ");
  // The figure is the value that is closest to the limit or furthest beyond it.
  const value = values.length === 0 ? null : limit.op.startsWith(">") ? smallest(values) : largest(values);
  if (outside.length > 0) return { outcome: "failed", text: `${limitText(limit)}: it was ${told(outside)}`, value };
  if (missing.length > 0) {
    const why =
      subject.kind === "usage" && found.length === 0
        ? "the backend doesn't report the nodes' resource use"
        : `${missing.join(", ")} did not show it`;
    return undecided(limit, why, value);
  }
  const [few] = open;
  if (few) return undecided(limit, `it was ${told(open)} ${few.shown.few}`, value);
  return { outcome: "passed", text: `${limitText(limit)}: it was ${told(found)}`, value };
}

function appliesTo({ subject }: ThresholdLimit, node: string | undefined): boolean {
  return (nodeOf(subject) ?? node) === node;
}

function valueText(limit: ThresholdLimit, value: number): string {
  const rounded = Number(Math.abs(value) < 1 ? value.toPrecision(3) : value.toFixed(3));
  return "limitMs" in limit ? formatDuration(rounded) : String(rounded);
}

function percentileLimit(limit: ThresholdLimit, minSamples: number | null): PercentileLimit {
  return { of: "thresholds", op: limit.op, limit: limitOf(limit), minSamples };
}

function limitOf(limit: ThresholdLimit): number {
  return "limitMs" in limit ? limit.limitMs : limit.limit;
}

function limitText(limit: ThresholdLimit): string {
  return `${limit.subject} ${limit.op} ${"limitMs" in limit ? formatDuration(limit.limitMs) : limit.limit}`;
}
