import type { Span } from "../evidence/folds/away.ts";
import { isFaultEvent } from "../evidence/folds/faults.ts";
import type { Start } from "../evidence/folds/start.ts";
import { FAULT_KINDS } from "../faults/kinds.ts";
import { hitsServices } from "../faults/services.ts";
import type { RunEvent } from "../model/events.ts";
import type { Evidence } from "../model/expectation.ts";
import type { PlannedNode } from "../model/plan.ts";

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

interface Sends<Send> {
  /** All but those that were left out. */
  readonly judged: readonly Send[];
  /** Those that could start on time, because they weren't due in an outage. */
  readonly paced: readonly Send[];
  /** A fact for the summary, if any were left out. */
  readonly facts: readonly string[];
}

/**
 * Leaves out the sends that no node took because a planned fault had stopped all of them. These say nothing about the
 * nodes or the generator.
 */
export function outsideOutages<Send extends Start>(
  { events, plan }: Evidence,
  sends: readonly Send[],
  wasTaken: (send: Send) => boolean,
): Sends<Send> {
  const outages = faultTimes(events, plan.topology.nodes).filter(({ stopsAll }) => stopsAll);
  // A send may still be under way a slot after it was due.
  const isInOutage = ({ intended }: Send) =>
    outages.some(({ from, to }) => from - plan.consensus.slotMs <= intended && intended <= to);
  const judged = sends.filter((send) => !isInOutage(send) || wasTaken(send));
  const left = sends.length - judged.length;
  const facts = left === 0 ? [] : [`${left} more found no node during a planned outage of all nodes`];
  return { judged, paced: sends.filter((send) => !isInOutage(send)), facts };
}
