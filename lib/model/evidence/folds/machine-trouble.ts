import { largest } from "../../../core/statistics/extremes.ts";
import { sumBy } from "../../../core/statistics/sum.ts";
import { withFirst } from "../../details.ts";
import type { EventOf, RunEvent } from "../../events/events.ts";
import type { Judgement } from "../../verdict.ts";
import { seconds } from "../text.ts";
import { STARVED_PERCENT } from "./intervals.ts";
import { foldProverTrouble } from "./proving.ts";

/** A stall of this length is always reported. Shorter ones are added up. */
const LONG_STALL_MS = 1_000;
/** Short stalls are reported once they add up to this fraction of the run. */
const MAX_STALLED = 0.01;
/** A wall clock jump of this many slots is reported, because it makes nodes skip or repeat slots. */
const MAX_STEP_SLOTS = 0.5;
/** CPU starvation is reported once its total reaches both limits, because any program launch causes a little. */
const MAX_STARVED_SLOTS = 4;
const MAX_STARVED_MS = 2_000;
/** Older builds didn't record waiting times, so their runs count as overloaded at this processor load. */
const MAX_BUSY_PERCENT = 95;

/**
 * Describes problems of the machine that invalidate timing results, one sentence each. They count from the start of the
 * chain, because a network that forks in its first slots stays forked.
 * @param last the last event that counts; by default the end of the judged window
 */
export function foldMachineTrouble(events: readonly RunEvent[], last?: RunEvent): readonly string[] {
  const scheduled = events.find((event) => event.type === "chain.scheduled");
  if (!scheduled) return [];
  const closed = last ?? events.find((event) => event.type === "window.closed") ?? events.at(-1);
  const since = events.filter(({ seq }) => seq > scheduled.seq && seq <= (closed?.seq ?? 0));
  const judgedSeq = events.find((event) => event.type === "expectation.judged")?.seq ?? Number.POSITIVE_INFINITY;
  const wholeMs = (closed?.t ?? 0) - scheduled.t;
  const load = events.find((event) => event.type === "machine.load");
  const jumps = since.filter((event) => event.type === "machine.clock");
  const prover = foldProverTrouble(events);
  return [
    // A slow prover also starves the nodes, so it comes first.
    ...(prover ? [prover.text] : []),
    ...stalls(since, wholeMs),
    ...[...Map.groupBy(jumps, ({ machine }) => machine).values()].flatMap((own) => steps(own, scheduled.slotMs)),
    // Count outages of the backend after the judged window too, because the runner still has to read the nodes' state
    // then.
    ...absences(events.filter((event) => event.type === "backend.away").filter(({ seq }) => seq < judgedSeq)),
    ...unwatchedLoad(load),
    ...starvation(since, wholeMs, scheduled.slotMs, load),
  ];
}

/** Turns a failure that the machine may have caused into an inconclusive judgement. A pass still counts. */
export function excused(judgement: Judgement, trouble: readonly string[]): Judgement {
  if (judgement.outcome !== "failed" || trouble.length === 0) return judgement;
  return withFirst(
    { ...judgement, outcome: "inconclusive", summary: excuseText(judgement.summary) },
    "machine",
    trouble,
  );
}

export function excuseText(failure: string): string {
  return `the machine may have caused this: ${failure}`;
}

function absences(events: readonly EventOf<"backend.away">[]): string[] {
  return [...Map.groupBy(events, ({ machines }) => machines === undefined)].map(([isApi, own]) => {
    const who = isApi
      ? "the cluster's API server"
      : `the pods on ${machinesText(own.flatMap(({ machines = [] }) => machines))}`;
    let [total, from] = [0, Number.POSITIVE_INFINITY];
    // The periods may overlap, so don't count the overlapping time twice.
    for (const { t, ms } of own.toReversed()) {
      total += Math.max(0, Math.min(t, from) - (t - ms));
      from = Math.min(from, t - ms);
    }
    return `${who} didn't answer for ${seconds(total)} (until ${seconds(own.at(-1)?.t ?? 0)})`;
  });
}

function machinesText(machines: readonly string[]): string {
  const names = [...new Set(machines)].sort();
  const more = names.length > 3 ? ` and ${names.length - 3} more` : "";
  return `the cluster's machine${names.length === 1 ? "" : "s"} ${names.slice(0, 3).join(", ")}${more}`;
}

function stalls(events: readonly RunEvent[], wholeMs: number): string[] {
  const all = events.filter((event) => event.type === "machine.stalled");
  return [true, false].flatMap((asleep) => {
    const own = all.filter((event) => event.asleep === asleep);
    const total = sumBy(own, ({ ms }) => ms);
    const longest = largest(own.map(({ ms }) => ms));
    if (longest < LONG_STALL_MS && (total < LONG_STALL_MS || total < MAX_STALLED * wholeMs)) return [];
    const how = asleep ? "was asleep" : "stalled";
    const [only, ...others] = own;
    if (only && others.length === 0) return [`this machine ${how} for ${seconds(only.ms)} (until ${seconds(only.t)})`];
    return [`this machine ${how} ${own.length} times, for ${seconds(total)} in total (longest: ${seconds(longest)})`];
  });
}

function steps(events: readonly EventOf<"machine.clock">[], slotMs: number): string[] {
  let offset = 0;
  let furthest: { t: number; offset: number } | undefined;
  for (const event of events) {
    offset += event.stepMs;
    if (!furthest || Math.abs(offset) > Math.abs(furthest.offset)) furthest = { t: event.t, offset };
  }
  if (!furthest || Math.abs(furthest.offset) < MAX_STEP_SLOTS * slotMs) return [];
  const way = furthest.offset > 0 ? "forward" : "back";
  const machine = events[0]?.machine;
  const clock = machine === undefined ? "this machine's clock" : `the clock of ${machinesText([machine])}`;
  return [`${clock} was set ${way} by ${seconds(Math.abs(furthest.offset))} (at ${seconds(furthest.t)})`];
}

function starvation(
  events: readonly RunEvent[],
  wholeMs: number,
  slotMs: number,
  load?: EventOf<"machine.load">,
): string[] {
  const starved = events
    .filter((event) => event.type === "machine.waits")
    .filter(({ percent }) => percent >= STARVED_PERCENT);
  const starvedMs = sumBy(starved, ({ ms }) => ms);
  if (starvedMs < MAX_STARVED_MS || starvedMs < MAX_STARVED_SLOTS * slotMs) return [];
  const percent = Math.round(sumBy(starved, (one) => one.percent * one.ms) / starvedMs);
  const text = `the nodes had too little CPU time: for ${seconds(starvedMs)} of ${seconds(wholeMs)} they waited ${percent} % of the time for a CPU`;
  const machines = starved.flatMap(({ machine }) => machine ?? []);
  if (machines.length > 0) return [`${text} (on ${machinesText(machines)}; raise kubernetes.requests.cpus)`];
  return [text + (load ? loadText(load) : "")];
}

function unwatchedLoad(load: EventOf<"machine.load"> | undefined): string[] {
  if (!load || load.waitedPercent !== undefined) return [];
  if (load.busyPercent + load.stolenPercent < MAX_BUSY_PERCENT) return [];
  return [`the CPUs were fully busy${loadText(load)}`];
}

/** Describes the processor load, the steal time, and how long a CPU quota throttled the run. */
function loadText({ cores, busyPercent, stolenPercent, quotaCpus, heldBackMs = 0 }: EventOf<"machine.load">): string {
  const quota =
    quotaCpus === undefined || heldBackMs === 0
      ? []
      : [`a quota of ${Number(quotaCpus.toFixed(2))} CPUs throttled the run for ${seconds(heldBackMs)}`];
  const stolen = stolenPercent >= 1 ? [`steal time was ${stolenPercent} %`] : [];
  return ` (this machine's ${cores} CPUs were ${[`${busyPercent} % busy`, ...stolen, ...quota].join(", ")})`;
}
