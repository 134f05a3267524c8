import * as v from "valibot";
import { parseDuration } from "../../core/duration.ts";
import { aggregate, USAGE_MEASURES, type UsageMeasure } from "../../model/evidence/folds/samples.ts";
import type { ExpectationKind } from "../../model/expectation.ts";
import type { Plan } from "../../model/plan.ts";
import { parseSelector } from "../../model/telemetry/parse-exposition.ts";
import { available } from "../../plan/nearest.ts";
import { growth } from "../growth.ts";
import { resources } from "../resources.ts";
import type { Comparison } from "./limits.ts";

/**
 * Functions that reduce samples to one value. `p90` is the smallest sample that 90 % of the samples don't exceed. Other
 * percentiles work too, such as `p99.5`.
 */
const SAMPLE_FUNCTIONS = ["count", "sum", "min", "max", "mean", "last", "p50", "p90", "p95", "p99"];
/** Functions for values sampled from nodes. `increase` is the growth of a counter, even across restarts. */
const NODE_FUNCTIONS = ["min", "max", "mean", "last", "increase", "p50", "p90", "p95", "p99"];

/** Returns the percentage of a percentile function such as `p99.5`; null for all others. */
export function percentOf(over: string): number | null {
  const percent = Number(/^p(\d\d?(?:\.\d+)?)$/.exec(over)?.[1] ?? 0);
  return percent > 0 ? percent : null;
}

/** The value that a threshold limits. */
export type ThresholdSubject =
  /** A metric of another expectation. */
  | { readonly kind: "figure"; readonly expectation: string; readonly figure: string }
  /** A metric from every node's `/metrics`, with its labels. */
  | { readonly kind: "metric"; readonly over: string; readonly metric: string }
  /** Resource usage of every node's process. */
  | { readonly kind: "usage"; readonly over: string; readonly measure: UsageMeasure }
  /** A metric that a custom workload or expectation records with `ctx.metric`. */
  | { readonly kind: "sample"; readonly over: string; readonly component: string; readonly metric: string };

const CALL = /^([\w.]+)\(\s*(.+?)\s*\)$/;
const METRIC = /^[a-zA-Z_:][\w:]*(?:\{[^}]*\})?$/;
const MEMBER = /^([A-Za-z0-9][\w-]*)\.(\w+)$/;
const CHECK_METRIC = /^([A-Za-z0-9][\w-]*)\.([^()<>=]*[^()<>=\s])$/;
const FORM = /^\s*(.+?)\s*(<=|>=|<|>|==)\s*(-?\d+(?:\.\d+)?)\s*((?:ms|s|m|h)(?:[\d.]+(?:ms|s|m))*)?\s*$/;
const MALFORMED: ThresholdRefusal = {
  message: "is not a threshold",
  hint: 'Write "transaction-inclusion.inclusionP99Ms < 10s", "max(mempool_transactions_pending) <= 100", "max(resources.residentMiB) < 300" or, for a metric of a custom workload "reads", "p99(reads.readMs) < 200ms".',
};

const ODD_FILTER: ThresholdRefusal = {
  message: "has a label filter that thresholds don't support",
  hint: 'Write each label as name="value", with double quotes. For != and =~, use expectPromql.',
};

/** The reason why a text is not a valid threshold. */
interface ThresholdRefusal {
  readonly message: string;
  readonly hint: string;
}

/**
 * Matches the suffix `on NODE`. It applies only to functions and latencies, because other metrics may have "on" in
 * their names.
 */
const ON_NODE = /(?<=\)|\.(?:inclusion|arrival)\w+Ms) +on +(\S+)$/;

/** Returns the node that a subject is restricted to, if any. */
export function nodeOf(subject: string): string | undefined {
  return ON_NODE.exec(subject)?.[1];
}

/** Refuses a subject that names a node that the plan doesn't have. */
export function whyNotOnNode(subject: string, { topology }: Plan): ThresholdRefusal | undefined {
  const node = nodeOf(subject);
  const names = topology.nodes.map(({ name }) => name);
  return node === undefined || names.includes(node)
    ? undefined
    : notFound(`can't be checked: there is no node ${node}`, node, names);
}

/** Parses the left-hand side of a threshold. */
export function readSubject(written: string): ThresholdSubject | ThresholdRefusal {
  const text = written.replace(ON_NODE, "");
  const [, over = "", argument = ""] = CALL.exec(text) ?? [];
  if (over === "") {
    const [, expectation = "", figure = ""] = CHECK_METRIC.exec(text) ?? [];
    return figure === "" ? MALFORMED : { kind: "figure", expectation, figure };
  }
  const [, component = "", member = ""] = MEMBER.exec(argument) ?? [];
  if (component === "" && !METRIC.test(argument)) return MALFORMED;
  const isOfNodes = measuresNodes({ kind: component });
  const functions = component === "" || isOfNodes ? NODE_FUNCTIONS : SAMPLE_FUNCTIONS;
  if (!functions.includes(over) && percentOf(over) === null) {
    return notFound(`uses the unknown function ${over}`, over, functions);
  }
  if (component === "") return parseSelector(argument) ? { kind: "metric", over, metric: argument } : ODD_FILTER;
  if (!isOfNodes) return { kind: "sample", over, component, metric: member };
  const measure = USAGE_MEASURES.find((one) => one === member);
  if (!measure) return notFound(`uses the unknown measure resources.${member}`, member, USAGE_MEASURES);
  return { kind: "usage", over, measure };
}

/** A threshold as it is stored in the plan. */
export type ThresholdLimit = {
  readonly subject: string;
  readonly op: Comparison;
} & ({ readonly limit: number } | { readonly limitMs: number });

/** Reads `SUBJECT OP NUMBER[UNIT]`. A later check verifies that the plan has the subject. */
export function readThreshold(text: unknown): { readonly value: ThresholdLimit } | ThresholdRefusal {
  const match = typeof text === "string" ? FORM.exec(text) : null;
  if (!match) return MALFORMED;
  const [, name = "", op = "", number = "", unit] = match;
  const subject = readSubject(name);
  if ("message" in subject) return subject;
  const time = timeOf(subject);
  if (time !== null && unit === undefined) {
    return { message: `needs a unit, because ${time} is a time`, hint: "Write a duration, such as 10s." };
  }
  if (time === null && unit !== undefined) {
    return { message: `can't have a unit, because ${name} is a number`, hint: "Remove the unit." };
  }
  const base = { subject: name, op: op as ThresholdLimit["op"] };
  if (unit === undefined) return { value: { ...base, limit: Number(number) } };
  if (Number(number) < 0) return { message: "has a negative duration", hint: "Write a duration, such as 10s." };
  const limitMs = parseDuration(`${number}${unit}`);
  return limitMs === undefined ? MALFORMED : { value: { ...base, limitMs } };
}

/** Returns the subject's name if it is a duration, which is the case if it ends in `Ms`. */
function timeOf(subject: ThresholdSubject): string | null {
  if (subject.kind === "figure" && subject.figure.endsWith("Ms")) return subject.figure;
  return subject.kind === "sample" && subject.over !== "count" && subject.metric.endsWith("Ms") ? subject.metric : null;
}

/** Returns the value that is closest to violating a limit, or violates it most; null without values. */
export function worstValue(values: readonly number[], op: ThresholdLimit["op"]): number | null {
  return aggregate(op.startsWith(">") ? "min" : "max", values);
}

/**
 * Returns the percentile that a latency metric stands for, such as 99.9 for `inclusionP999Ms`. Returns null for the
 * maximum, and undefined for all other metrics.
 */
export function latencyPercent(figure: string): number | null | undefined {
  const [, latency, whole, rest] = LATENCY.exec(figure) ?? [];
  if (latency === undefined) return undefined;
  return whole === undefined ? null : Number(`${whole}.${rest}`);
}

/**
 * Matches the metric name of a latency's percentile or maximum. Every expectation with that latency has a metric for
 * the maximum.
 */
const LATENCY = /^(inclusion|arrival)(?:Max|P(\d\d)(\d*))Ms$/;

/** Returns true if a metric depends on when nodes applied blocks, so that a limit on it needs their streams. */
export function needsStreams(figure: string): boolean {
  return LATENCY.test(figure) || /^reorgs|^deepestReorg$/.test(figure);
}

/** Expectations by kind, with their metrics. */
export type Known = ReadonlyMap<string, Pick<ExpectationKind, "options" | "planning" | "results">>;

/**
 * Returns why a threshold can't be checked in this plan; undefined if it can, or if that only shows at run time.
 * @param metrics the names of the nodes' metrics; undefined if the node kind doesn't list them
 */
export function whyUnknown(
  subject: ThresholdSubject | ThresholdRefusal,
  plan: Plan,
  factories: Known,
  metrics: readonly string[] | undefined,
): ThresholdRefusal | undefined {
  if ("message" in subject) return subject;
  if (subject.kind === "figure") return whyNoMetric(subject, plan, factories);
  if (subject.kind === "sample") return whyNoSample(subject, plan);
  if (subject.kind === "usage") return undefined;
  const name = parseSelector(subject.metric)?.name ?? subject.metric;
  if (!metrics || metrics.includes(name)) return undefined;
  return notFound(`refers to the metric ${name}, which no node exports`, name, metrics);
}

function whyNoMetric(
  { expectation, figure }: Extract<ThresholdSubject, { kind: "figure" }>,
  plan: Plan,
  factories: Known,
): ThresholdRefusal | undefined {
  const others = plan.expectations.filter(({ kind, custom }) => custom || factories.has(kind));
  const component = others.find(({ name }) => name === expectation);
  if (!component) {
    const names = others.map(({ name }) => name);
    const message = `can't be checked: the plan has no expectation ${expectation}`;
    if (!factories.has(expectation))
      return notFound(message, expectation, [...new Set([...names, ...factories.keys()])]);
    const hint = `Add the expectation ${expectation} to the scenario. It currently has ${names.join(", ")}.`;
    return { message, hint };
  }
  // The metrics of a custom expectation are only known at run time.
  const factory = component.custom ? undefined : factories.get(component.kind);
  const figures = factory && (factory.results?.figures?.(v.parse(factory.options, component.options)) ?? []);
  if (!figures || figures.includes(figure)) return undefined;
  // An expectation with latencies can be limited at any percentile.
  if (latencyPercent(figure) && figures.includes(figure.replace(LATENCY, "$1MaxMs"))) return undefined;
  return notFound(`can't be checked: ${expectation} has no figure ${figure}`, figure, figures);
}

function whyNoSample(
  { component: name, metric }: Extract<ThresholdSubject, { kind: "sample" }>,
  plan: Plan,
): ThresholdRefusal | undefined {
  const own = [...plan.workloads, ...plan.expectations].filter(({ custom }) => custom);
  const components = own.filter((one) => one.name === name);
  if (components.length === 0) {
    const message = `refers to ${name}, but the plan has no custom workload or expectation of that name`;
    const known = own.map((one) => one.name);
    return notFound(message, name, known);
  }
  const declared = components.flatMap(({ metrics }) => metrics ?? []);
  if (declared.includes(metric)) return undefined;
  if (declared.length === 0) {
    const message = `refers to a metric of ${name}, which declares no metrics`;
    return { message, hint: `Add metrics: ["${metric}"] to ${name}.` };
  }
  return notFound(`refers to the metric ${metric}, which ${name} doesn't declare`, metric, declared);
}

function notFound(message: string, name: string, known: readonly string[]): ThresholdRefusal {
  return { message, hint: known.length === 0 ? "Remove the threshold." : available(name, known) };
}

/** Returns true for the checks that record how much memory and CPU time the nodes use. */
export function measuresNodes({ kind, custom }: { readonly kind: string; readonly custom?: boolean }): boolean {
  return !custom && (kind === resources.kind || kind === growth.kind);
}
