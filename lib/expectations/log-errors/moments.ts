/** Tells whether a logged error coincides with a stop, a full disk, a fault or a change of role. */

import type { RunEvent } from "../../model/events/events.ts";
import type { Moment } from "../../model/events/log-events.ts";
import { faultsAt } from "../../model/evidence/folds/faults.ts";
import { Timeline } from "../../model/evidence/folds/timeline.ts";
import { findWindow } from "../../model/evidence/folds/window.ts";
import { GRACES } from "../../model/evidence/graces.ts";
import type { Evidence } from "../../model/expectation.ts";

/** The tolerance for log timestamps, because a node on another machine has a different clock. */
export const CLOCK_SLACK_MS = 2_000;

/** Returns false if a node was stopping or exiting at time `t`, or if its disk was full. */
export function ranOn(events: readonly RunEvent[], node: string, t: number): boolean {
  const disk = events.findLast((one) => one.type === "node.disk" && one.node === node && one.t <= t + CLOCK_SLACK_MS);
  const wasFull = (one: RunEvent | undefined) => one?.type === "node.disk" && one.condition === "full";
  const before = events.findLast(
    (one) => one.type === "node.disk" && one.node === node && one.t <= t - GRACES.ending.ms,
  );
  if (wasFull(disk) || wasFull(before)) return false;
  return !events.some((one) => {
    if ((one.type !== "node.stopped" && one.type !== "node.ended") || one.node !== node) return false;
    const from = one.type === "node.stopped" ? one.t - one.ms - CLOCK_SLACK_MS : one.t - GRACES.ending.ms;
    // The node may restart at once, and errors after the restart aren't excused.
    const next = events.find(
      (later) => later.type === "node.started" && later.node === node && later.start > one.start,
    );
    return from <= t && t <= Math.min(one.t + CLOCK_SLACK_MS, next?.t ?? Infinity);
  });
}

/**
 * Returns true if a node's API shows that it became a core node of Blend around time `t`. Its edge service then ends on
 * purpose. If the run or the node ended before the next poll, it is enough that the node was declared as a provider.
 */
export function becameCore(events: readonly RunEvent[], node: string, t: number): boolean {
  const all = events.filter((one) => one.type === "blend.seen");
  const views = all.filter((one) => one.node === node);
  const before = views.findLast((one) => one.t <= t - CLOCK_SLACK_MS);
  const after = views.find((one) => one.t >= t + CLOCK_SLACK_MS);
  if (!before || before.isCore) return false;
  if (after) return after.isCore;
  // If another node has answered two polls since then, this node was polled too and didn't answer. So its whole Blend
  // service may have ended.
  const end = events.find((one) => one.type === "node.ended" && one.node === node && one.t >= t)?.t ?? Infinity;
  const answered = all.filter((one) => one.t >= t + CLOCK_SLACK_MS && one.t <= end).map((one) => one.node);
  const wasAsked = new Set(answered).size < answered.length;
  return !wasAsked && before.providers.some(({ provider }) => provider === node);
}

/** Returns a function that tells what a node was going through at a time. @param start the number of the node's start */
export function foldMoments(events: readonly RunEvent[]): (node: string, start: number, t: number) => Moment {
  const active = faultsAt(events);
  const [answeredAt, askedAt] = [new Map<string, number>(), new Map<string, number>()];
  for (const event of events) {
    if (event.type === "node.answered") answeredAt.set(`${event.node} ${event.start}`, event.t);
    if (event.type === "node.stopped") askedAt.set(`${event.node} ${event.start}`, event.t - event.ms);
  }
  return (node, start, t) => {
    if (t >= (askedAt.get(`${node} ${start}`) ?? Infinity)) return "stop";
    if (t <= (answeredAt.get(`${node} ${start}`) ?? Infinity)) return "start";
    return active(t).length > 0 ? "fault" : "calm";
  };
}

/** Returns a predicate for times that lie in the judged window and have no fault shortly before them. */
export function foldCalmTimes(recorded: Pick<Evidence, "events" | "plan">): (t: number) => boolean {
  const search = findWindow(recorded.events);
  if (!("window" in search)) return () => false;
  const { openedAt, closedAt } = search.window;
  const timeline = new Timeline(recorded);
  return (t) =>
    openedAt <= t &&
    t <= closedAt &&
    !timeline.explains("lost-message", { from: t - GRACES.deadConnection.ms, to: t + CLOCK_SLACK_MS });
}
