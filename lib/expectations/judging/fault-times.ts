import type { RunEvent } from "../../model/events/events.ts";
import type { Span } from "../../model/evidence/folds/away.ts";
import { isFaultEvent } from "../../model/evidence/folds/faults.ts";
import { fullOccupancy } from "../../model/evidence/folds/stake-alive.ts";
import type { Start } from "../../model/evidence/folds/start.ts";
import type { Evidence } from "../../model/expectation.ts";
import type { PlannedNode } from "../../model/plan.ts";
import { FAULT_KINDS } from "../../workloads/faults/kinds.ts";
import { hitsServices } from "../../workloads/faults/services.ts";

/** The kinds of fault whose targets have no process for a while. */
const STOPPING: ReadonlySet<string> = new Set(
  Object.entries(FAULT_KINDS).flatMap(([kind, { takesDown }]) => (takesDown === "stopped" ? [kind] : [])),
);

/** Returns the period from the start of each planned fault until the network recovered from it. */
export function faultTimes(
  events: readonly RunEvent[],
  nodes: readonly PlannedNode[],
): readonly (Span & { readonly stopsAll: boolean })[] {
  const overAt = new Map<string, number>();
  for (const { type, fault, t } of events.filter(isFaultEvent)) {
    const isOver = type === "fault.healed" || type === "fault.unhealed" || type === "fault.ineffective";
    if (isOver && !overAt.has(fault)) overAt.set(fault, t);
  }
  return events
    .filter((event) => event.type === "fault.started")
    .filter(({ targets = [] }) => !hitsServices({ targets }, nodes))
    .map(({ fault, kind, targets, t }) => ({
      from: t,
      to: overAt.get(fault) ?? Number.POSITIVE_INFINITY,
      stopsAll: STOPPING.has(kind) && targets?.length === nodes.length,
    }));
}

/** After a fault, it takes this many blocks until what it lost has been sent again and included. */
const RESEND_BLOCKS = 6;
/** If faults hold up more than this share of the sends, the run has tested too little of its load. */
const MOST_HELD_UP = 1 / 3;

interface Sends<Send> {
  /** All but those that were left out. */
  readonly judged: readonly Send[];
  /** Those that could start on time, because they weren't due in an outage, and no fault held them up. */
  readonly paced: readonly Send[];
  /** A fact for the summary, if any were left out. */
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
  const { events, plan } = evidence;
  const faults = faultTimes(events, plan.topology.nodes);
  const outages = faults.filter(({ stopsAll }) => stopsAll);
  // A send may still be under way a slot after it was due.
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
