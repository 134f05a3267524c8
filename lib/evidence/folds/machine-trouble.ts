import { formatDuration } from "../../core/duration.ts";
import { largest } from "../../core/statistics/extremes.ts";
import type { EventOf, RunEvent } from "../../model/events.ts";

/** Shortest standstill that counts by itself, ms; shorter ones count together. */
const LONG_STALL_MS = 1_000;
/** Share of the time from which short standstills count together. */
const MOST_STALLED = 0.01;
/** Smallest step of the wall clock that counts, in slots: nodes follow this clock, so they skip slots or stand still. */
const MOST_STEP_SLOTS = 0.5;
/** Nodes that wait for a processor for this share of the time, in percent, do everything late. */
const STARVED_PERCENT = 50;
/** Shortest total time of such waiting that counts, in slots and in ms: a program that starts beside them causes a little. */
const MOST_STARVED_SLOTS = 4;
const MOST_STARVED_MS = 2_000;
/** Processors at least this busy, in percent, count in runs of older builds, which did not record waiting. */
const MOST_BUSY_PERCENT = 95;

/**
 * Trouble of the machine that makes the network's pace meaningless, a sentence each; empty when there was none. It counts from
 * the chain's start, since a network that was split in its first slots stays split.
 */
export function foldMachineTrouble(events: readonly RunEvent[]): readonly string[] {
  const scheduled = events.find((event) => event.type === "chain.scheduled");
  if (!scheduled) return [];
  const closed = events.find((event) => event.type === "window.closed") ?? events.at(-1);
  const since = events.filter(({ seq }) => seq > scheduled.seq && seq <= (closed?.seq ?? 0));
  const judgedSeq = events.find((event) => event.type === "expectation.judged")?.seq ?? Number.POSITIVE_INFINITY;
  const wholeMs = (closed?.t ?? 0) - scheduled.t;
  return [
    ...stalls(
      since.filter((event) => event.type === "machine.stalled"),
      wholeMs,
    ),
    ...steps(
      since.filter((event) => event.type === "machine.clock"),
      scheduled.slotMs,
    ),
    // The runner also needs the nodes after the window, to read their state.
    ...absences(events.filter((event) => event.type === "backend.away").filter(({ seq }) => seq < judgedSeq)),
    ...unwatchedLoad(events.find((event) => event.type === "machine.load")),
    ...starvation(
      since.filter((event) => event.type === "machine.waits"),
      { wholeMs, slotMs: scheduled.slotMs, load: events.find((event) => event.type === "machine.load") },
    ),
  ];
}

function absences(events: readonly EventOf<"backend.away">[]): string[] {
  const last = events.at(-1);
  const total = events.reduce((sum, { ms }) => sum + ms, 0);
  return last ? [`the cluster's API server didn't answer for ${seconds(total)} (until ${seconds(last.t)})`] : [];
}

function stalls(events: readonly EventOf<"machine.stalled">[], wholeMs: number): string[] {
  return [true, false].flatMap((asleep) => {
    const own = events.filter((event) => event.asleep === asleep);
    const total = own.reduce((sum, { ms }) => sum + ms, 0);
    const longest = largest(
      own.map(({ ms }) => ms),
      0,
    );
    if (longest < LONG_STALL_MS && (total < LONG_STALL_MS || total < MOST_STALLED * wholeMs)) return [];
    const how = asleep ? "was asleep" : "stood still";
    const [only, ...others] = own;
    if (only && others.length === 0) return [`this machine ${how} for ${seconds(only.ms)} (until ${seconds(only.t)})`];
    return [`this machine ${how} ${own.length} times, for ${seconds(total)} in all, ${seconds(longest)} at most`];
  });
}

function steps(events: readonly EventOf<"machine.clock">[], slotMs: number): string[] {
  let offset = 0;
  const furthest = events
    .map((event) => {
      offset += event.stepMs;
      return { t: event.t, offset };
    })
    .toSorted((a, b) => Math.abs(b.offset) - Math.abs(a.offset))[0];
  if (!furthest || Math.abs(furthest.offset) < MOST_STEP_SLOTS * slotMs) return [];
  const way = furthest.offset > 0 ? "forward" : "back";
  return [`this machine's clock was set ${way} by ${seconds(Math.abs(furthest.offset))} (at ${seconds(furthest.t)})`];
}

function starvation(
  events: readonly EventOf<"machine.waits">[],
  run: { wholeMs: number; slotMs: number; load: EventOf<"machine.load"> | undefined },
): string[] {
  const starved = events.filter(({ percent }) => percent >= STARVED_PERCENT);
  const starvedMs = starved.reduce((sum, { ms }) => sum + ms, 0);
  if (starvedMs < MOST_STARVED_MS || starvedMs < MOST_STARVED_SLOTS * run.slotMs) return [];
  const percent = Math.round(starved.reduce((sum, one) => sum + one.percent * one.ms, 0) / starvedMs);
  const text = `the nodes had too little processor time: for ${seconds(starvedMs)} of ${seconds(run.wholeMs)} they waited ${percent} % of the time for a processor`;
  return [`${text}${run.load ? loadText(run.load) : ""}`];
}

function unwatchedLoad(load: EventOf<"machine.load"> | undefined): string[] {
  if (!load || load.waitedPercent !== undefined) return [];
  if (load.busyPercent + load.stolenPercent < MOST_BUSY_PERCENT) return [];
  return [`the processors were fully busy${loadText(load)}`];
}

/** The use of the processors, the share that the host took, and how long a quota throttled the run. */
function loadText({ cores, busyPercent, stolenPercent, quotaCpus, heldBackMs = 0 }: EventOf<"machine.load">): string {
  const quota =
    quotaCpus === undefined || heldBackMs === 0
      ? []
      : [`a quota of ${Number(quotaCpus.toFixed(2))} processors held the run back for ${seconds(heldBackMs)}`];
  const stolen = stolenPercent >= 1 ? [`their host took ${stolenPercent} %`] : [];
  return ` (this machine's ${cores} processors were ${[`${busyPercent} % busy`, ...stolen, ...quota].join(", ")})`;
}

function seconds(ms: number): string {
  return formatDuration(Math.round(ms / 100) * 100);
}
