import { largest } from "../../core/statistics/extremes.ts";
import type { Judgement, Margin, Topic, Violation } from "../../model/verdict.ts";
import { BUILT_IN_EXPECTATIONS, hasTrait } from "../built-in.ts";
import { separateViolations } from "../judging/classify.ts";
import { healthyLatencyMs } from "../transactions/healthy-latency.ts";
import { type BrokenMetric, badSamples, brokenMetrics } from "./bad-samples.ts";
import { stepTroubles } from "./failed-step.ts";
import type { Cause, History } from "./history.ts";
import { tight, usedBy } from "./margin.ts";
import { BLAMELESS, keyOf, slowAbove, VICTIMS, type Victim } from "./victims.ts";

/** A fault, a node or another cause, with the damage that it did. */
export interface Culprit {
  readonly cause: Cause;
  /** The node to blame, or the first target of the fault; null if the cause is neither. */
  readonly node: string | null;
  /** The name of the fault, such as `chaos 1`; null if no fault is to blame. */
  readonly fault: string | null;
  /** The number of transactions, blobs, slots, blocks, nodes or samples that it harmed. */
  readonly count: number;
  /** The times at which it first and last did harm, in ms on the run's clock. */
  readonly firstAt: number;
  readonly lastAt: number;
  /** The worst-affected item, by a name that the command `why` accepts: `transactions 78`, `validator-1`, `slot 31`. */
  readonly subject: string;
}

/** All problems of one kind, such as slow transactions, counted by cause. */
export interface Tally {
  readonly topic: Topic | "samples";
  /** The metric and its limit, if the topic is `samples`. */
  readonly broken?: BrokenMetric;
  /** The metric and its limit; null if the topic has none. */
  readonly margin: Margin | null;
  /** A latency, lag or gap is counted as a problem above this value; null if the limit is on something else. */
  readonly above: number | null;
  /** The latency of a healthy network in ms, if the limit is below that latency; otherwise null. */
  readonly healthyMs: number | null;
  /** The worst comes first. */
  readonly culprits: readonly Culprit[];
  /**
   * The item that determines the metric, such as the slowest transaction for a maximum. It is shown as the example,
   * whatever its cause.
   */
  readonly extreme?: string | undefined;
}

/** A judgement, with the kind of its expectation. */
type Judged = Judgement & { readonly kind: string };

/** A node, fault or other cause that is blamed for a run's verdict. */
export interface RunCulprit extends Culprit {
  /** The check that failed because of this cause. */
  readonly expectation: string;
  readonly topic: Tally["topic"] | "step" | "rule";
}

/**
 * Returns the culprits of the expectations that didn't pass, the worst first. The same node or fault appears once for
 * each expectation and topic. The culprits of a failed step come first, and blameless causes such as chance come last.
 */
export function runCulprits(
  expectations: readonly (Judged & { readonly expectation: string })[],
  history: History,
): readonly RunCulprit[] {
  const ofStep = culpritsAmong(stepTroubles(history)).map((one) => ({
    expectation: "steps",
    topic: "step" as const,
    ...one,
  }));
  const others = (["failed", "inconclusive"] as const)
    .flatMap((wanted) => expectations.filter(({ outcome }) => outcome === wanted))
    .flatMap((judged) =>
      talliesOf(judged, () => history).flatMap(({ topic, culprits }) =>
        culprits.map((one) => ({ expectation: judged.expectation, topic, ...one })),
      ),
    );
  const ofRules = expectations.flatMap((judged) => {
    const violations = (judged.outcome === "failed" && separateViolations(judged)) || [];
    const culprits = culpritsAmong(violations.flatMap((one) => offenderOf(one, history)));
    return culprits.map((one) => ({ expectation: judged.expectation, topic: "rule" as const, ...one }));
  });
  return [
    ...ofStep,
    ...ofRules,
    ...others.toSorted((a, b) => Number(BLAMELESS.has(a.cause)) - Number(BLAMELESS.has(b.cause))),
  ];
}

function offenderOf({ node, atMs }: Violation, { end }: History): readonly Victim[] {
  return node === undefined
    ? []
    : [{ cause: "broke-rule", node, fault: null, at: atMs ?? end, subject: node, size: 0 }];
}

/** Pairs the metrics of a recorded judgement with their limits. */
export function marginsIn(judged: Judged): readonly Margin[] {
  return BUILT_IN_EXPECTATIONS.get(judged.kind)?.results?.margins?.(judged) ?? [];
}

/**
 * Counts, by cause, the transactions, blocks or other items that made a check fail or nearly fail.
 * @param history called only if there is something to count
 */
export function talliesOf(judged: Judged, history: () => History): readonly Tally[] {
  const hasFailed = judged.outcome === "failed";
  // If the judgement failed, ignore the metrics that stayed within their limits.
  const margins = tight(marginsIn(judged)).filter((margin) => !hasFailed || usedBy(margin) >= 1);
  const own = (hasFailed && BUILT_IN_EXPECTATIONS.get(judged.kind)?.results?.topics) || [];
  const topics = new Set([...own, ...margins.flatMap(({ topic }) => topic ?? [])]);
  return [
    ...[...topics].map((topic) => tally(topic, margins.find((margin) => margin.topic === topic) ?? null, history())),
    ...(hasFailed && hasTrait("limitsMetrics")(judged) ? sampleTallies(judged, history()) : []),
  ].filter(({ culprits }) => culprits.length > 0);
}

function sampleTallies(judged: Judged, history: History): readonly Tally[] {
  const hadFaults = history.faults.some(({ inForce }) => inForce !== null);
  return brokenMetrics(judged, history).flatMap((broken) => {
    const culprits = culpritsAmong(badSamples(broken, history));
    // In a run without faults, it isn't worth reporting that the samples have no known cause.
    const isNews = hadFaults || culprits.some(({ cause }) => cause !== "unknown");
    return isNews ? { topic: "samples" as const, broken, margin: null, above: null, healthyMs: null, culprits } : [];
  });
}

/** The kinds of problem in which each item has a size, such as a latency, that an upper limit applies to. */
const SIZED: ReadonlySet<Topic> = new Set(["slow-transactions", "slow-blobs", "gaps", "lag"]);
/** If a metric only came close to its limit, the items above this share of the metric's value are reported. */
const NEARLY = 0.99;

function tally(topic: Topic, margin: Margin | null, history: History): Tally {
  const limited = margin?.side === "at most" && SIZED.has(topic) ? margin : null;
  const above = limited && (limited.value > limited.limit ? limited.limit : NEARLY * limited.value);
  const healthyMs = limited && topic !== "gaps" ? healthyLatencyMs(limited.figure, history) : null;
  const isHopeless = limited !== null && healthyMs !== null && limited.limit < healthyMs && usedBy(limited) >= 1;
  const victims = VICTIMS[topic](history, above);
  const atMetric = limited ? victims.filter(({ size }) => size >= Math.floor(limited.value)) : [];
  const isMaximum = limited !== null && topic !== "gaps" && atMetric.every(({ size }) => size < limited.value + 1);
  const extreme = isMaximum ? atMetric[0]?.subject : undefined;
  if (!isHopeless) return { topic, margin, above, healthyMs: null, culprits: culpritsAmong(victims), extreme };
  // Even a healthy network would miss the limit, so blame faults and nodes only for items that are clearly slow.
  const slow = slowAbove(null, history);
  const isNamed = ({ cause, size }: Victim) => size > slow && !BLAMELESS.has(cause);
  const ofLimit = victims.map((one): Victim => ({ ...one, cause: "limit", node: null, fault: null }));
  const culprits = [...culpritsAmong(ofLimit), ...culpritsAmong(victims.filter(isNamed))];
  return { topic, margin, above, healthyMs, culprits };
}

/** Every run has bad luck, so chance is listed before a fault or node only if it did this many times as much damage. */
const LUCK = 3;

/** Behaviour that a healthy node also shows now and then. */
const CIRCUMSTANTIAL: ReadonlySet<Cause> = new Set(["dropped", "unheard", "slow"]);
/**
 * Indirect evidence blames a node only if the node affected enough items: at least this fraction of the worst cause's
 * count.
 */
const TELLING = 0.1;

/** Removes the blame from nodes against which there is almost no evidence. */
function acquitted(victims: readonly Victim[]): readonly Victim[] {
  const groups = [...Map.groupBy(victims, keyOf).values()];
  const least =
    TELLING *
    largest(
      groups.map(({ length }) => length),
      0,
    );
  return groups.flatMap((own) =>
    own.length < least && own.every(({ cause }) => CIRCUMSTANTIAL.has(cause))
      ? own.map((one): Victim => ({ ...one, cause: "unknown", node: null }))
      : own,
  );
}

/** Groups the affected items by their cause, the worst cause first. */
function culpritsAmong(victims: readonly Victim[]): readonly Culprit[] {
  const weightOf = (own: readonly Victim[]) => own.length / (own.every(({ cause }) => BLAMELESS.has(cause)) ? LUCK : 1);
  return [...Map.groupBy(acquitted(victims), keyOf).values()]
    .map((own) => ({ own, worst: own.reduce((a, b) => (b.size > a.size ? b : a)) }))
    .sort((a, b) => weightOf(b.own) - weightOf(a.own) || b.worst.size - a.worst.size)
    .map(({ own, worst }) => {
      // One node can do harm in several ways, so report its most frequent one.
      const [commonest] = [...Map.groupBy(own, ({ cause }) => cause)].sort(([, a], [, b]) => b.length - a.length);
      return {
        cause: commonest?.[0] ?? worst.cause,
        node: worst.node,
        fault: worst.fault,
        count: own.length,
        firstAt: own.reduce((first, { at }) => Math.min(first, at), worst.at),
        lastAt: own.reduce((last, { at }) => Math.max(last, at), worst.at),
        subject: worst.subject,
      };
    });
}
