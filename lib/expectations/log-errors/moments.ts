/** What the run was doing when a node logged an error. */

import { Timeline } from "../../evidence/folds/timeline.ts";
import { findWindow } from "../../evidence/folds/window.ts";
import type { RunEvent } from "../../model/events.ts";
import type { Evidence } from "../../model/expectation.ts";

/** A node on another machine dates its lines by another clock. */
export const CLOCK_SLACK_MS = 2_000;
/** A node that gives up ends its services one after the other, within this time. */
const ENDING_MS = 5_000;
/** Nodes log the errors of a lost peer for this long after a fault. */
const RECOVERY_MS = 60_000;

/** Returns false if a node was stopping or ending at a time, or if its disk was full. */
export function ranOn(events: readonly RunEvent[], node: string, t: number): boolean {
  const disk = events.findLast((one) => one.type === "node.disk" && one.node === node && one.t <= t + CLOCK_SLACK_MS);
  const wasFull = (one: RunEvent | undefined) => one?.type === "node.disk" && one.condition === "full";
  const before = events.findLast((one) => one.type === "node.disk" && one.node === node && one.t <= t - ENDING_MS);
  if (wasFull(disk) || wasFull(before)) return false;
  return !events.some((one) => {
    if ((one.type !== "node.stopped" && one.type !== "node.ended") || one.node !== node) return false;
    const from = one.type === "node.stopped" ? one.t - one.ms - CLOCK_SLACK_MS : one.t - ENDING_MS;
    // The next start may follow at once, and its errors count.
    const next = events.find(
      (later) => later.type === "node.started" && later.node === node && later.start > one.start,
    );
    return from <= t && t <= Math.min(one.t + CLOCK_SLACK_MS, next?.t ?? Infinity);
  });
}

/** Returns a test of whether a time lies in the window, with no fault shortly before it. */
export function foldCalmTimes(recorded: Pick<Evidence, "events" | "plan">): (t: number) => boolean {
  const search = findWindow(recorded.events);
  if (!("window" in search)) return () => false;
  const { openedAt, closedAt } = search.window;
  const timeline = new Timeline(recorded);
  return (t) =>
    openedAt <= t &&
    t <= closedAt &&
    !timeline.explains("lost-message", { from: t - RECOVERY_MS, to: t + CLOCK_SLACK_MS });
}
