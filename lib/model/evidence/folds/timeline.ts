import type { RunEvent } from "../../events/events.ts";
import type { Evidence } from "../../expectation.ts";
import { faultHas } from "../../traits.ts";
import { awayTimes, isUnplannedSilence, type Span } from "./away.ts";
import { linkFaults } from "./stake-alive.ts";

/** The effects that a fault can have. Accepting invalid input isn't listed, because no fault excuses that. */
export type Effect =
  /** A node answers late, with an error or not at all. */
  | "failed-request"
  /** A node lacks blocks or transactions that others have, so it may refuse what builds on them. */
  | "stale-state"
  /** A message between any two nodes gets lost or is late. Every absent node and every impaired link counts. */
  | "lost-message";

/** A node may answer badly for this long after a fault has hit it, in ms. */
export const AFTERMATH_MS = 10_000;
/** A node's exit is recorded within this time. */
const EXIT_SEEN_MS = 2_000;
/** A node that its machine ends, such as for lack of memory, can be in trouble for this long before. */
const TROUBLED_MS = 30_000;
/** Connections survive a silence shorter than this, so a node that was only busy loses no messages. */
const CONNECTION_KEPT_MS = 10_000;

interface Disturbance extends Span {
  readonly effects: readonly Effect[];
  /** The affected nodes; undefined if every node can be affected. */
  readonly nodes?: readonly string[] | undefined;
}

const OF_PROCESS: readonly Effect[] = ["failed-request", "stale-state"];

/** Tells checks what the faults of a run can excuse. A fault excuses only what it can cause. */
export class Timeline {
  readonly #all: readonly Disturbance[];

  constructor({ events, plan }: Pick<Evidence, "events" | "plan">) {
    const absences = [...awayTimes(events, plan.topology.nodes, Infinity).values()].flatMap((own) =>
      own.filter((one) => one.to - one.from >= CONNECTION_KEPT_MS || !isUnplannedSilence(one, own)),
    );
    this.#all = [
      ...injected(events),
      ...events.flatMap(startOrStop),
      ...[...absences, ...linkFaults(events, Infinity)].map(
        ({ from, to }): Disturbance => ({ from, to, effects: ["lost-message"] }),
      ),
    ];
  }

  /** Returns true if a disturbance with this effect overlaps the period. Without `node`, it may affect any node. */
  explains(effect: Effect, { from, to }: Span, node?: string): boolean {
    const hits = ({ nodes }: Disturbance) => node === undefined || (nodes?.includes(node) ?? true);
    return this.#all.some((one) => one.from <= to && one.to >= from && one.effects.includes(effect) && hits(one));
  }
}

/** Returns the faults and pauses. Each lasts until its nodes have recovered, and a little longer. */
function injected(events: readonly RunEvent[]): Disturbance[] {
  const all: Disturbance[] = [];
  const open = new Map<string, { to: number }>();
  const begin = (name: string, from: number, nodes: Disturbance["nodes"], effects: readonly Effect[]) => {
    const one = { from, to: Infinity, nodes, effects };
    all.push(one);
    open.set(name, one);
  };
  const end = (name: string, t: number) => {
    const one = open.get(name);
    if (one) one.to = t + AFTERMATH_MS;
    open.delete(name);
  };
  for (const event of events) {
    if (event.type === "fault.started") {
      begin(event.fault, event.t, event.targets, faultHas(event.kind, "sparesRequests") ? ["stale-state"] : OF_PROCESS);
    }
    if (event.type === "fault.healed") end(event.fault, event.t);
    if (event.type === "node.paused" && event.paused)
      begin(`pause of ${event.node}`, event.t, [event.node], OF_PROCESS);
    if (event.type === "node.paused" && !event.paused) end(`pause of ${event.node}`, event.t);
  }
  return all;
}

function startOrStop(event: RunEvent): Disturbance[] {
  const { t } = event;
  const before = (node: string, ms: number) => [{ from: t - ms, to: t, nodes: [node], effects: OF_PROCESS }];
  // A node refuses requests while it shuts down.
  if (event.type === "node.stopped") return before(event.node, event.ms + EXIT_SEEN_MS);
  if (event.type === "node.ended" && event.cause) return before(event.node, TROUBLED_MS);
  if (event.type === "node.ended" && event.expected && !event.allowed) return before(event.node, EXIT_SEEN_MS);
  if (event.type === "node.started" && event.start > 1)
    return [{ from: t, to: t + AFTERMATH_MS, nodes: [event.node], effects: OF_PROCESS }];
  return [];
}
