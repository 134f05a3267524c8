import { endsProcess } from "../../model/evidence/folds/control-faults.ts";
import type { IntervalOf } from "../../model/evidence/folds/intervals.ts";
import type { Start } from "../../model/evidence/folds/start.ts";
import { Timeline } from "../../model/evidence/folds/timeline.ts";
import type { Span } from "../../model/evidence/span.ts";
import type { Evidence } from "../../model/expectation.ts";
import { fullOccupancy } from "../../model/stake.ts";
import { faultHas, kindNamed } from "../../workloads/faults/kinds.ts";
import { hitsServices } from "../../workloads/faults/members.ts";

/** Returns true if a fault of its process or disk may have made a node answer late, with an error or not at all. */
export function mayFailRequests(timeline: Timeline, span: Span, node: string): boolean {
  return timeline.hitting(span, node).some((one) => !("kind" in one) || !faultHas(one.kind, "sparesRequests"));
}

interface FaultTime extends Span {
  readonly stopsAll: boolean;
}

/** Returns the period from the start of each planned fault until the network recovered from it. */
export function faultTimes(evidence: Pick<Evidence, "events" | "plan">): readonly FaultTime[] {
  const { nodes } = evidence.plan.topology;
  return new Timeline(evidence)
    .of("fault")
    .filter(({ targets = [] }) => !hitsServices({ targets }, nodes))
    .map(({ from, to, kind, targets }) => ({
      from,
      to,
      stopsAll: kindNamed(kind)?.takesDown === "stopped" && targets?.length === nodes.length,
    }));
}

/** Returns the faults of nodes that control calls have caused. Each lasts until its nodes have recovered. */
export function calledFaults(evidence: Pick<Evidence, "events" | "plan">): readonly IntervalOf<"control">[] {
  return new Timeline(evidence)
    .of("control")
    .filter((fault) => !hitsServices(fault, evidence.plan.topology.nodes))
    .map((fault) => ({ ...fault, to: fault.recoveredAt ?? fault.to }));
}

function calledTimes(evidence: Evidence): readonly FaultTime[] {
  const faults = calledFaults(evidence);
  const stops = faults.filter(endsProcess);
  // Each control call stops only one node, so an outage of all nodes begins with the last of several calls.
  const outages = stops.flatMap(({ from, fromSeq }) => {
    const down = stops.filter((one) => one.fromSeq <= fromSeq && fromSeq < one.toSeq);
    if (new Set(down.flatMap(({ targets }) => targets)).size < evidence.plan.topology.nodes.length) return [];
    return { from, to: Math.min(...down.map(({ to }) => to)), stopsAll: true };
  });
  // A node that a call has stopped permanently excuses nothing afterwards, because the network must go on without it.
  return [...faults.map(({ from, to }) => ({ from, to: to < Infinity ? to : from, stopsAll: false })), ...outages];
}

/** After a fault, lost transactions and blobs need this many blocks to be sent again and included. */
const RESEND_BLOCKS = 6;
/** If faults hold up more than this share of the sends, the run has tested too little of its load. */
const MOST_HELD_UP = 1 / 3;

interface Sends<Send> {
  /** The sends that are judged: all except those that were left out. */
  readonly judged: readonly Send[];
  /** The sends that could start on time, because they weren't due in an outage, and no fault held them up. */
  readonly paced: readonly Send[];
  /** Notes for the summary on the sends that were left out, if there are any. */
  readonly facts: readonly string[];
}

/**
 * Leaves out the sends that no node took because a planned fault had stopped all of them. These say nothing about the
 * nodes or the generator.
 */
export function outsideOutages<Send extends Start>(
  evidence: Evidence,
  sends: readonly Send[],
  wasTaken: (send: Send) => boolean,
): Sends<Send> {
  const { plan } = evidence;
  const faults = [...faultTimes(evidence), ...calledTimes(evidence)];
  const outages = faults.filter(({ stopsAll }) => stopsAll);
  // Count a send that was due up to a slot before the outage too, because it may still have been under way.
  const isInOutage = ({ intended }: Send) =>
    outages.some(({ from, to }) => from - plan.consensus.slotMs <= intended && intended <= to);
  const judged = sends.filter((send) => !isInOutage(send) || wasTaken(send));
  const left = sends.length - judged.length;
  const facts = left === 0 ? [] : [`${left} more found no node during a planned outage of all nodes`];
  const due = sends.filter((send) => !isInOutage(send));
  const afterMs = (RESEND_BLOCKS * plan.consensus.slotMs) / fullOccupancy(evidence);
  const isHeldUp = ({ missed, wasBlocked, intended }: Send) =>
    missed !== null && wasBlocked && faults.some(({ from, to }) => from <= intended && intended <= to + afterMs);
  const paced = due.filter((send) => !isHeldUp(send));
  const heldUp = due.length - paced.length;
  if (heldUp === 0 || heldUp > MOST_HELD_UP * due.length) return { judged, paced: due, facts };
  return { judged, paced, facts: [...facts, `${heldUp} not sent, because faults held up the earlier ones`] };
}
