import { BUILT_IN_EXPECTATIONS, hasTrait } from "../expectations/built-in.ts";
import type { RunEvent } from "../model/events/events.ts";
import { foldFaults } from "../model/evidence/folds/faults.ts";
import { latencyOf } from "../model/evidence/folds/start.ts";
import { foldTransactions } from "../model/evidence/folds/transactions.ts";
import { findWindow } from "../model/evidence/folds/window.ts";
import { latencyMetrics } from "../model/evidence/latency.ts";
import type { Plan } from "../model/plan.ts";
import { isSteps } from "../model/steps.ts";
import { isExpectationThat } from "../model/traits.ts";
import type { Detail, Margin, Metric } from "../model/verdict.ts";
import type { JudgedExpectation } from "../runner/record/judged.ts";
import type { RunReport } from "../runner/record/run-report.ts";
import { loadStages, sendingMs } from "../workloads/traffic/transactions/load.ts";
import { transactionsIn } from "../workloads/traffic/transactions/options.ts";

/** The unit of a metric's raw value. It is empty for counts and for texts. */
export type Unit = "ms" | "%" | "MiB" | "slots" | "tx/s" | "tx/block" | "";

/** A metric or a limit as people read it. */
export interface ShownMetric {
  /** The identifier in `run.json`, such as `inclusionP95Ms`. */
  readonly id: string;
  /** Plain words, such as `p95 latency`. */
  readonly name: string;
  readonly unit: Unit;
  readonly value: Metric;
  /** The value with its unit, such as `7.67s`. */
  readonly text: string;
}

/** The judgement that holds a metric. Some identifiers mean different things in different expectations. */
type Owner = Pick<JudgedExpectation, "kind" | "figures">;

/** Names that don't follow from the identifier. A key with a kind before it applies only to that expectation. */
const NAMES = new Map<string, string | readonly [name: string, unit: Unit]>([
  ["naturalConflict", "chance of a natural conflict"],
  ["highestFinal", "highest final height"],
  ["lowestFinal", "lowest final height"],
  ["looks", "status reports"],
  ["ends", "exits"],
  ["resent", "sent again"],
  ["unexpected", "unexpected exits"],
  ["reorgsDepth1", "reorgs of 1 block"],
  ["reorgsDepth2", "reorgs of 2 blocks"],
  ["reorgsDeeper", "deeper reorgs"],
  ["falseAlarm", "false-alarm probability"],
  ["power", "detection probability"],
  ["powerAtHalfSpeed", "chance to detect half speed"],
  ["longestGap", ["longest gap between blocks", "slots"]],
  ["withinMs", "time allowed"],
  ["cpuPercent", "CPU use"],
  ["residentMiB", "resident memory"],
  ["privateMiB", "private memory"],
  ["readPercent", "blobs read back"],
  ["convergence.slowestMs", "recovery time"],
  ["coverage.skippedPercent", "faults skipped"],
  ["data-availability.includedPercent", "blobs included"],
  ["transaction-inclusion.includedPercent", "transactions included"],
  ["transaction-inclusion.refusedPercent", "transactions refused"],
  ["transaction-inclusion.maxMs", "maximum latency"],
  ["transaction-limit.low", "highest rate that passed"],
  ["transaction-limit.high", "lowest rate that failed"],
]);

const SUFFIXES = [
  ["Ms", "ms"],
  ["Percent", "%"],
  ["MiB", "MiB"],
] as const;

/** Returns the name and the unit of a metric or a limit. An unknown identifier is split into words. */
export function labelOf(id: string, owner?: Owner): Pick<ShownMetric, "name" | "unit"> {
  if (owner && hasTrait("limitsMetrics")(owner)) return thresholdLabel(id);
  // Don't split user-written queries and patterns into words. Show them unchanged.
  if (!/^[a-z][A-Za-z0-9]*$/.test(id) || (owner && hasTrait("runsQueries")(owner))) return { name: id, unit: "" };
  if (owner && hasTrait("limitsRate")(owner) && (id === "rate" || id === "atLeast")) {
    const unit = owner.figures["per"] === "block" ? "tx/block" : "tx/s";
    return { name: id === "rate" ? "throughput" : "minimum throughput", unit };
  }
  const [suffix = "", unit = ""] = SUFFIXES.find(([end]) => id.endsWith(end)) ?? [];
  const known = NAMES.get(`${owner?.kind}.${id}`) ?? NAMES.get(id);
  if (typeof known === "object") return { name: known[0], unit: known[1] };
  const [, measure, rank = ""] = /^(inclusion|arrival)(P\d+|Max)Ms$/.exec(id) ?? [];
  if (measure === undefined) return { name: known ?? wordsOf(id.slice(0, id.length - suffix.length)), unit };
  const latency = owner && isExpectationThat("judgesBlobs")(owner) ? "blob latency" : "latency";
  return { name: `${wordsOf(rank)} ${measure === "arrival" ? "block propagation" : latency}`, unit };
}

/**
 * Returns the label of a threshold's metric or limit. The metric's id is the threshold's subject, and the limit's id
 * adds the comparison operator.
 */
function thresholdLabel(id: string): Pick<ShownMetric, "name" | "unit"> {
  const [, subject = id, op = ""] = /^(.*?)( (?:[<>]=?|==))?$/s.exec(id) ?? [];
  const [, over, kind, figure, node = ""] = /^(?:([\w.]+)\(\s*)?([\w-]+)\.(\w+)\s*\)?( +on +\S+)?$/.exec(subject) ?? [];
  if (kind === undefined || figure === undefined) return { name: id, unit: "" };
  const { name, unit } = labelOf(figure, { kind, figures: {} });
  const of = BUILT_IN_EXPECTATIONS.has(kind) ? "" : ` of ${kind}`;
  return {
    name: `${over === undefined ? "" : `${over} `}${name}${of}${node}${op}`,
    unit: over === "count" ? "" : unit,
  };
}

const WORDS = new Map([
  ["min", "minimum"],
  ["max", "maximum"],
  ["cpu", "CPU"],
  ["p999", "p99.9"],
]);

function wordsOf(identifier: string): string {
  const words = identifier.split(/(?=[A-Z])/).map((word) => word.toLowerCase());
  return words.map((word) => WORDS.get(word) ?? word).join(" ");
}

/** Formats a value with its unit, to about three digits. */
export function valueText(value: Metric, unit: Unit, digits = 3): string {
  if (value === null) return "none";
  if (typeof value === "boolean") return value ? "yes" : "no";
  if (typeof value === "string") return value;
  if (unit === "ms")
    return Math.abs(value) < 1_000 ? `${rounded(value, digits)}ms` : `${rounded(value / 1_000, digits)}s`;
  if (unit === "slots" && value === 1) return "1 slot";
  // A percentage below 100 must not be rounded to 100 %.
  if (unit === "%" && value < 100 && rounded(value, digits) === "100") return valueText(value, unit, digits + 1);
  return `${rounded(value, digits)}${unit && ` ${unit}`}`;
}

function rounded(value: number, digits: number): string {
  if (value !== 0 && Math.abs(value) < 0.001) return value.toExponential(Math.max(1, digits - 2));
  return String(Math.abs(value) >= 10 ** digits ? Math.round(value) : Number(value.toPrecision(digits)));
}

/** Returns a metric or a limit with its name and its formatted value. */
export function showMetric(id: string, value: Metric, owner?: Owner): ShownMetric {
  const { name, unit } = labelOf(id, owner);
  return { id, name, unit, value, text: valueText(value, unit) };
}

/** One of the few metrics that sum up a run. */
export interface KeyMetric extends ShownMetric {
  readonly id: "blocks" | "throughput" | "p50" | "p95" | "p99" | "recovery" | "steps";
  readonly value: number;
  readonly better: "higher" | "lower";
}

const KEY_METRICS = [
  ["blocks", "blocks", "", "higher"],
  ["throughput", "throughput", "tx/s", "higher"],
  ["p50", "p50 latency", "ms", "lower"],
  ["p95", "p95 latency", "ms", "lower"],
  ["p99", "p99 latency", "ms", "lower"],
  ["recovery", "recovery time", "ms", "lower"],
] as const;

/**
 * Returns those key metrics that a run has. Throughput is the included transactions per second of the time in
 * which the plan sends them. Recovery is the longest time from the end of a fault until the nodes shared a chain, or else until the fault had healed.
 * @param events without them, p95 is known only if it had a limit, and recovery only if convergence was judged
 */
export function keyMetrics(
  { expectations, stages }: Pick<RunReport, "expectations" | "stages">,
  events: readonly RunEvent[],
  plan?: Plan,
): readonly KeyMetric[] {
  const of = (kind: string, id: string) => {
    const value = expectations.find((judged) => judged.kind === kind)?.figures[id];
    return typeof value === "number" ? value : undefined;
  };
  const included = of("transaction-throughput", "included") ?? of("transaction-inclusion", "included");
  const driveMs = stages.find(({ stage }) => stage === "drive")?.ms ?? 0;
  const load = plan && transactionsIn(plan);
  const loadMs = load ? sendingMs(loadStages(load), driveMs) : driveMs;
  const p50 = of("transaction-inclusion", "inclusionP50Ms");
  const values = {
    blocks: of("liveness", "blocks") ?? blocksIn(events),
    throughput: included !== undefined && loadMs ? (1_000 * included) / loadMs : undefined,
    p50,
    p95: of("transaction-inclusion", "inclusionP95Ms") ?? (p50 === undefined ? undefined : latencyIn(events, 95)),
    p99: of("transaction-inclusion", "inclusionP99Ms"),
    recovery: of("convergence", "faults") === undefined ? healingIn(events) : of("convergence", "slowestMs"),
  };
  return KEY_METRICS.flatMap(([id, name, unit, better]) => {
    const value = values[id];
    return value === undefined ? [] : [{ id, name, unit, value, text: valueText(value, unit), better }];
  });
}

/** Returns the time that a run's steps took. Steps that didn't pass have ended early, so their time says nothing. */
export function stepsTime({ expectations, stages }: Pick<RunReport, "expectations" | "stages">): readonly KeyMetric[] {
  const value = stages.find(({ stage }) => stage === "drive")?.ms;
  if (value === undefined || !expectations.some((one) => isSteps(one) && one.outcome === "passed")) return [];
  return [{ id: "steps", name: "time of the steps", unit: "ms", value, text: valueText(value, "ms"), better: "lower" }];
}

function blocksIn(events: readonly RunEvent[]): number | undefined {
  const opened = events.find((event) => event.type === "window.opened");
  const closed = events.find((event) => event.type === "window.closed");
  return opened && closed && closed.height > 0 ? closed.height - opened.height : undefined;
}

/**
 * Returns a run's metrics with the latencies that polling alone has seen. A run with a limit on latency reads the
 * nodes' streams, which show each block sooner.
 */
export function asPolled(metrics: readonly KeyMetric[], events: readonly RunEvent[]): readonly KeyMetric[] {
  const polls = events.filter(({ type }) => type !== "block.applied");
  return metrics.map((metric) => {
    const value = /^p\d+$/.test(metric.id) ? latencyIn(polls, Number(metric.id.slice(1))) : undefined;
    return value === undefined ? metric : { ...metric, value, text: valueText(value, metric.unit) };
  });
}

function latencyIn(events: readonly RunEvent[], percent: number): number | undefined {
  const search = findWindow(events);
  if (!("window" in search)) return undefined;
  const included = foldTransactions(events, search.window.closedSeq).filter(
    ({ invalid, startedAt, block }) => invalid === null && startedAt !== null && block !== null,
  );
  const latency = latencyMetrics(
    included.map((life) => latencyOf(life, events)),
    [95],
  )[`inclusionP${percent}Ms`];
  return typeof latency === "number" ? latency : undefined;
}

function healingIn(events: readonly RunEvent[]): number | undefined {
  const ends = new Map(events.filter((event) => event.type === "fault.ended").map(({ fault, t }) => [fault, t]));
  const faults = foldFaults(events);
  // A network that never recovered has no recovery time.
  if (faults.some(({ state }) => state === "unhealed")) return undefined;
  const times = faults.flatMap(({ fault, healedAt }) => {
    const endedAt = ends.get(fault);
    return healedAt === null || endedAt === undefined ? [] : healedAt - endedAt;
  });
  return times.length === 0 ? undefined : times.reduce((longest, ms) => Math.max(longest, ms));
}

/** A metric beside its limit. */
export interface ShownLimit extends Margin, Pick<ShownMetric, "name" | "unit"> {
  /** The value and the limit with their unit. If they differ, both get enough digits to show the difference. */
  readonly valueText: string;
  readonly limitText: string;
}

/** Returns the numeric limits of a judgement. Custom expectations have none. */
export function limitsOf(judged: JudgedExpectation): readonly ShownLimit[] {
  return (BUILT_IN_EXPECTATIONS.get(judged.kind)?.results?.margins?.(judged) ?? []).map((margin) =>
    showLimit(margin, judged),
  );
}

/** Adds the name, the unit and the texts to a margin. */
export function showLimit(margin: Margin, judged: JudgedExpectation): ShownLimit {
  const { value, limit, figure } = margin;
  const { name, unit } = labelOf(figure, judged);
  const digits = [3, 4, 5, 6, 9].find((n) => valueText(value, unit, n) !== valueText(limit, unit, n)) ?? 3;
  return {
    ...margin,
    name,
    unit,
    valueText: valueText(value, unit, digits),
    limitText: valueText(limit, unit, digits),
  };
}

/** Returns the limits that a judgement broke. It can also fail for a reason that has no limit; its summary says which. */
export function brokenLimits(judged: JudgedExpectation, limits = limitsOf(judged)): readonly ShownLimit[] {
  if (judged.outcome === "passed") return [];
  return limits.filter(({ figure, value, side, limit }) => {
    if (value === limit) return judged.limits[`${figure} ${side === "at most" ? "<" : ">"}`] === limit;
    return side === "at most" ? value > limit : value < limit;
  });
}

/** Returns whether a metric is above or below its range. Undefined unless it has limits on both sides. */
export function brokenEnd(judged: JudgedExpectation, figure: string): "too high" | "too low" | undefined {
  const broken = brokenLimits(judged).find(({ name }) => name === figure);
  if (!broken || !limitsOf(judged).some(({ name, side }) => name === figure && side !== broken.side)) return undefined;
  return broken.side === "at most" ? "too high" : "too low";
}

/** Returns the names of the metrics that differ from their `==` limits, which have no margin. */
export function unequalMetrics(judged: JudgedExpectation): readonly string[] {
  if (!BUILT_IN_EXPECTATIONS.has(judged.kind)) return [];
  return Object.entries(judged.figures)
    .filter(([id, value]) => typeof value === "number" && value !== (judged.limits[`${id} ==`] ?? value))
    .map(([id]) => labelOf(id, judged).name);
}

/**
 * Returns the broken limits to show instead of a failure's summary. Returns none if the summary has a result that they
 * don't cover, such as a broken `==` limit.
 */
export function headlineLimits(judged: JudgedExpectation): readonly ShownLimit[] {
  const broken = judged.outcome === "failed" ? brokenLimits(judged) : [];
  const isOmitted = (one: Detail) => one.kind === "result" && !broken.some(({ figure }) => figure === one.figure);
  return hasTrait("limitsMetrics")(judged) && judged.details?.some(isOmitted) ? [] : broken;
}

/** Describes a metric and its limit: `p95 latency was 7.67s, limit 6s`. */
export function limitSentence(shown: ShownLimit): string {
  const { name, unit, side, limitText } = shown;
  const limit = `${side === "at most" ? "limit" : "minimum"} ${limitText}`;
  if (!/^(blocks|blobs|transactions|faults)\b/.test(name)) return `${name} was ${shown.valueText}, ${limit}`;
  return `${shown.valueText} ${unit === "%" ? "of the " : ""}${name}, ${limit}`;
}
