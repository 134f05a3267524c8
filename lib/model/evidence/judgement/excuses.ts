import type { RunEvent } from "../../events/events.ts";
import type { Judgement, Violation } from "../../verdict.ts";
import { foldFinalConflict } from "../folds/final-conflict.ts";
import { foldIntervals, withCause } from "../folds/intervals.ts";
import { excused, foldMachineTrouble } from "../folds/machine-trouble.ts";
import { foldProverTrouble } from "../folds/proving.ts";
import type { Silence } from "../folds/timeline.ts";
import { GRACES, NOTICE_MS } from "../graces.ts";
import { joined, type Span, touch } from "../span.ts";

/**
 * A stalled or overloaded machine explains a timeout only if the problem covers this share of the wait, because time
 * limits are generous.
 */
const LEAST_SHARE = 0.25;

/** The part of a finding that says when something was late. */
export type Lateness = Pick<Violation, "lateSinceMs" | "atMs" | "lateByMs">;

/**
 * Decides whether problems of the runner's machine, such as stalls or a lack of CPU time, explain why something in a
 * run was late.
 */
export class Excuses {
  readonly #events: readonly RunEvent[];
  #trouble: readonly string[] | undefined;
  #spans: readonly Span[] | undefined;

  constructor(events: readonly RunEvent[]) {
    this.#events = events;
  }

  /**
   * Describes the machine's problems during the judged window. If the window had none, it describes those of the whole
   * run, because nodes can be late after the window too, such as when they are told to stop.
   */
  get #sentences(): readonly string[] {
    if (this.#trouble) return this.#trouble;
    const inWindow = foldMachineTrouble(this.#events);
    this.#trouble = inWindow.length > 0 ? inWindow : foldMachineTrouble(this.#events, this.#events.at(-1));
    return this.#trouble;
  }

  /**
   * Returns true if the machine's problems and their after-effects cover enough of the time in which something was late
   * to explain the delay.
   */
  explains(late: Lateness): boolean {
    if (late.lateSinceMs === undefined || this.#sentences.length === 0) return false;
    this.#spans ??= troubledTimes(this.#events);
    const span = { from: late.lateSinceMs, to: late.atMs ?? this.#events.at(-1)?.t ?? late.lateSinceMs };
    return covers(this.#spans, span, late.lateByMs);
  }

  /**
   * Makes a failed judgement inconclusive if the machine's problems explain all its violations. A judgement that lists
   * no violations has no time of failure. For such a judgement, any machine problem in the judged window suffices, if a
   * slow machine can make the check fail (`dependsOnPace`).
   */
  weigh(judgement: Judgement, dependsOnPace: boolean, violations = judgement.violations ?? []): Judgement {
    if (judgement.outcome !== "failed") return judgement;
    if (violations.length === 0)
      return dependsOnPace ? excused(judgement, foldMachineTrouble(this.#events)) : judgement;
    return violations.every((one) => this.explains(one)) ? excused(judgement, this.#sentences) : judgement;
  }

  /**
   * Picks the case to report when more than `allowed` cases occurred. If the cases that a slow machine can't explain
   * exceed the limit by themselves, it picks one of them. Otherwise it prefers a case that a slow machine explains.
   */
  decisive<Case extends Lateness>(cases: readonly Case[], allowed: number): Case | undefined {
    const unexplained = cases.filter((one) => !this.explains(one));
    return unexplained.length > allowed ? unexplained[0] : (cases.find((one) => this.explains(one)) ?? cases[0]);
  }
}

function covers(spans: readonly Span[], { from, to }: Span, lateByMs = Number.POSITIVE_INFINITY): boolean {
  const touching = spans.filter((span) => touch(span, { from, to }));
  const coveredMs = touching.reduce((sum, span) => sum + Math.min(to, span.to) - Math.max(from, span.from), 0);
  return touching.length > 0 && coveredMs >= Math.min(lateByMs, LEAST_SHARE * (to - from));
}

/** Returns the periods in which a stalled or overloaded machine, or the backlog afterwards, could slow the network. */
function troubledTimes(events: readonly RunEvent[]): readonly Span[] {
  const intervals = foldIntervals(events);
  const withBacklog = ({ from, to }: Span, graceMs: number) => to + (to - from) + graceMs;
  // Older versions recorded only the machine's average load, so their runs don't show when the machine was overloaded.
  const isUndated = events.some((event) => event.type === "machine.load" && event.waitedPercent === undefined);
  const spans = joined([
    ...joined(withCause(intervals, "stalled", "starved")).map((one) => ({
      from: one.from,
      to: withBacklog(one, GRACES.overload.ms),
    })),
    ...withCause(intervals, "backend").map((one) => ({
      from: one.from - 2 * NOTICE_MS,
      to: withBacklog(one, GRACES.cluster.ms),
    })),
    ...withCause(intervals, "machine-clock"),
    ...(isUndated ? [{ from: -Infinity, to: Infinity }] : []),
    ...(foldProverTrouble(events)?.spans ?? []),
  ]);
  // If a stalled or overloaded machine made nodes finalise different blocks, it explains all later problems too,
  // because those nodes never converge again.
  const conflict = foldFinalConflict(events);
  if (!conflict || !covers(spans, conflict)) return spans;
  return joined([...spans, { from: conflict.from, to: Infinity }]);
}

/**
 * Returns how much of a period remains, in ms, after subtracting the times in which the machine stalled or the nodes
 * lacked CPU time.
 */
export function unexplainedMs(events: readonly RunEvent[], { from, to }: Span): number {
  const intervals = foldIntervals(events);
  const sharedMs = (one: Span, end: number) =>
    Math.max(0, Math.min(end, one.to) - Math.max(from - NOTICE_MS, one.from));
  // It is unknown how long a Kubernetes API server needs to reach every node again after an outage, so count only the
  // time before its first outage.
  const outages = withCause(intervals, "backend").filter((one) => sharedMs(one, to) > 0);
  const end = outages.reduce((first, one) => Math.min(first, one.from - NOTICE_MS), to);
  const slowed = withCause(intervals, "stalled", "starved");
  return Math.max(
    0,
    slowed.reduce((left, one) => left - sharedMs(one, end), end - from),
  );
}

/**
 * Returns true if a node fell silent while pods were starved, and answered again later. Requests pile up meanwhile, and
 * working them off can take much longer than the starvation did.
 */
export function isBacklog(events: readonly RunEvent[], { from, isOpen }: Pick<Silence, "from" | "isOpen">): boolean {
  const starved = withCause(foldIntervals(events), "starved");
  return !isOpen && starved.some(({ isInCluster, to }) => isInCluster && Math.abs(to - from) <= NOTICE_MS);
}

/** Returns true if a machine's clock was set, which shifts every later slot. */
export function wasClockSet(events: readonly RunEvent[]): boolean {
  return withCause(foldIntervals(events), "machine-clock").length > 0;
}
