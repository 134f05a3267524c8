/** Turns events into the intervals in which something disturbed a run. Checks query them through the timeline. */

import { getOrMake } from "../../../core/get-or-make.ts";
import type { EventOf, RunEvent } from "../../events/events.ts";
import { GRACES, NOTICE_MS } from "../graces.ts";
import type { Span } from "../span.ts";
import { type ControlFault, ControlFaults } from "./control-faults.ts";

/** Nodes are starved, and can miss their slots, when they wait for a processor for this percentage of the time. */
export const STARVED_PERCENT = 50;

/** A disturbance of the run. Several disturbances can affect a node at the same time. */
type Disturbance =
  /** The node has no process. */
  | { readonly cause: "stopped"; readonly node: string }
  /** The node has exited or was never started, and hasn't answered a request since. */
  | { readonly cause: "ended"; readonly node: string }
  /** The node is about to end. */
  | { readonly cause: "ending"; readonly node: string }
  | { readonly cause: "paused"; readonly node: string }
  /**
   * The node doesn't answer requests. `why` is the error of the first request that failed, and `noticedAt` is the time
   * of that failure.
   */
  | { readonly cause: "silent"; readonly node: string; readonly why: string; readonly noticedAt: number }
  | { readonly cause: "clock"; readonly node: string; readonly offsetMs: number }
  | { readonly cause: "links"; readonly conditions: EventOf<"links.set">["conditions"] }
  /**
   * A planned fault is active. Its interval lasts until the affected nodes have recovered, or until the run stops
   * waiting for that.
   */
  | {
      readonly cause: "fault";
      readonly fault: string;
      readonly kind: string;
      readonly targets: readonly string[] | undefined;
      /** The time from which the fault can do no more harm. Absent if it was never undone, or never healed. */
      readonly harmlessAt?: number | undefined;
    }
  /** A fault that a control call caused lasts until it is undone. */
  | ({ readonly cause: "control" } & ControlFault)
  /** The runner's machine stood still. */
  | { readonly cause: "stalled" }
  /** The nodes had too little CPU time. */
  | { readonly cause: "starved"; readonly isInCluster: boolean }
  /** The runner couldn't reach the pods. */
  | { readonly cause: "backend" }
  /** A machine's clock was set, which shifts every later slot. */
  | { readonly cause: "machine-clock" };

/** A disturbance, with the sequence numbers of its first and last event. An unknown start or end is infinite. */
export type Interval = Disturbance & Span & { readonly fromSeq: number; readonly toSeq: number };
export type IntervalOf<Cause extends Interval["cause"]> = Extract<Interval, { readonly cause: Cause }>;

const readers = new WeakMap<readonly RunEvent[], IntervalReader>();

/**
 * Returns the intervals in the order of their ends. Events are only ever appended, so each is read once, however often
 * the checks of a live run ask.
 */
export function foldIntervals(events: readonly RunEvent[]): readonly Interval[] {
  return getOrMake(readers, events, () => new IntervalReader()).read(events);
}

export function withCause<Cause extends Interval["cause"]>(
  intervals: readonly Interval[],
  ...causes: readonly Cause[]
): IntervalOf<Cause>[] {
  return intervals.filter((one): one is IntervalOf<Cause> => causes.includes(one.cause as Cause));
}

/** Returns the intervals of a node that has never been started. */
export function neverStarted(node: string): Interval[] {
  const always = { from: -Infinity, to: Infinity, fromSeq: -Infinity, toSeq: Infinity };
  return [
    { cause: "stopped", node, ...always },
    { cause: "ended", node, ...always },
  ];
}

class IntervalReader {
  readonly #closed: Interval[] = [];
  /** The open intervals by cause and subject, such as `paused validator-0`. */
  readonly #open = new Map<string, Interval>();
  readonly #nodes = new Set<string>();
  readonly #ineffective = new Set<string>();
  readonly #undone = new Set<string>();
  readonly #controlFaults = new ControlFaults();
  #read = 0;

  read(events: readonly RunEvent[]): readonly Interval[] {
    for (const event of events.slice(this.#read)) {
      if (isOfNode(event)) this.#takeOfNode(event);
      else this.#take(event);
      this.#controlFaults.take(event);
    }
    this.#read = events.length;
    return [...this.#closed, ...this.#open.values(), ...this.#controlFaults.all.map(controlInterval)];
  }

  #takeOfNode(event: NodeEvent): void {
    const { node, t } = event;
    if (!this.#nodes.has(node)) for (const one of neverStarted(node)) this.#open.set(`${one.cause} ${node}`, one);
    this.#nodes.add(node);
    const end = (...causes: readonly Interval["cause"][]) => {
      for (const cause of causes) this.#end(event, `${cause} ${node}`);
    };
    switch (event.type) {
      case "node.started":
        return end("stopped");
      case "node.answered":
        return end("ended", "silent");
      case "node.stopped":
        return this.#past(event, event.ms + GRACES.exit.ms, { cause: "ending", node });
      case "node.ended":
        if (event.cause) this.#past(event, GRACES.failing.ms, { cause: "ending", node });
        else if (event.expected && !event.allowed) this.#past(event, GRACES.exit.ms, { cause: "ending", node });
        this.#begin(event, node, { cause: "stopped", node });
        this.#begin(event, node, { cause: "ended", node });
        return end("paused", "silent");
      case "node.paused":
        return event.paused ? this.#begin(event, node, { cause: "paused", node }) : end("paused");
      case "node.reachable":
        if (event.reachable) return end("silent");
        return this.#begin(event, node, { cause: "silent", node, why: event.why, noticedAt: t }, t - NOTICE_MS);
      case "node.clock":
        end("clock");
        if (event.offsetMs !== 0) this.#begin(event, node, { cause: "clock", node, offsetMs: event.offsetMs });
    }
  }

  #take(event: RunEvent): void {
    switch (event.type) {
      case "links.set":
        this.#end(event, "links all");
        if (event.conditions.length > 0) this.#begin(event, "all", { cause: "links", conditions: event.conditions });
        return;
      case "fault.started":
        return this.#begin(event, event.fault, {
          cause: "fault",
          fault: event.fault,
          kind: event.kind,
          targets: event.targets,
        });
      case "fault.healed":
      case "fault.unjudged":
        return this.#end(event, `fault ${event.fault}`, { harmlessAt: event.t });
      case "fault.unhealed":
        return this.#end(event, `fault ${event.fault}`);
      case "fault.ineffective":
        this.#end(event, `fault ${event.fault}`);
        return this.#noteHarmless(event, this.#ineffective);
      case "fault.ended":
        return this.#noteHarmless(event, this.#undone);
      case "machine.stalled":
        return this.#past(event, event.ms, { cause: "stalled" });
      case "machine.waits":
        if (event.percent < STARVED_PERCENT) return;
        return this.#past(event, event.ms, { cause: "starved", isInCluster: event.machine !== undefined });
      case "backend.away":
        return this.#past(event, event.ms, { cause: "backend" });
      case "machine.clock":
        return this.#begin(event, "any", { cause: "machine-clock" }, event.t - NOTICE_MS);
    }
  }

  #begin({ t, seq }: RunEvent, subject: string, what: Disturbance, from = t): void {
    getOrMake(this.#open, `${what.cause} ${subject}`, () => ({
      ...what,
      from,
      to: Infinity,
      fromSeq: seq,
      toSeq: Infinity,
    }));
  }

  #end({ t, seq }: RunEvent, key: string, outcome?: { readonly harmlessAt: number }): void {
    const open = this.#open.get(key);
    if (open) this.#closed.push({ ...open, ...outcome, to: t, toSeq: seq });
    this.#open.delete(key);
  }

  /**
   * A fault that had no effect needs no recovery. It counts as harmless once it has been both reported as ineffective
   * and undone, in either order.
   */
  #noteHarmless({ fault, t }: EventOf<"fault.ineffective" | "fault.ended">, faults: Set<string>): void {
    faults.add(fault);
    if (!this.#ineffective.has(fault) || !this.#undone.has(fault)) return;
    for (const [i, one] of this.#closed.entries())
      if (one.cause === "fault" && one.fault === fault) this.#closed[i] = { ...one, harmlessAt: t };
  }

  /** Adds an interval that is known only at its end. */
  #past({ t, seq }: RunEvent, ms: number, what: Disturbance): void {
    this.#closed.push({ ...what, from: t - ms, to: t, fromSeq: seq, toSeq: seq });
  }
}

function controlInterval(fault: ControlFault): Interval {
  const { call, undone } = fault;
  const { t: to = Infinity, seq: toSeq = Infinity } = undone ?? {};
  return { cause: "control", ...fault, from: call.t, to, fromSeq: call.seq, toSeq };
}

const OF_NODES = [
  "node.started",
  "node.answered",
  "node.stopped",
  "node.ended",
  "node.paused",
  "node.reachable",
  "node.clock",
] as const;
type NodeEvent = EventOf<(typeof OF_NODES)[number]>;
const TYPES_OF_NODES: ReadonlySet<string> = new Set(OF_NODES);

function isOfNode(event: RunEvent): event is NodeEvent {
  return TYPES_OF_NODES.has(event.type);
}
