import { largest } from "../../../core/statistics/extremes.ts";
import type { RunEvent } from "../../events/events.ts";
import type { Evidence } from "../../expectation.ts";
import { GRACES, NOTICE_MS } from "../graces.ts";
import { joined, type Span, touch } from "../span.ts";
import { holdsProcess } from "./control-faults.ts";
import { foldIntervals, type Interval, type IntervalOf, neverStarted, withCause } from "./intervals.ts";
import type { Window } from "./window.ts";

/**
 * The effects of a fault that checks must tolerate. Accepting invalid input isn't listed, because no fault can justify
 * that.
 */
export type Effect =
  /** A node lacks blocks or transactions that others have, so it may refuse what builds on them. */
  | "stale-state"
  /** A message between any two nodes gets lost or is late. Every absent node and every impaired link counts. */
  | "lost-message";

/** A period in which a node was unavailable, and why. Several can apply at the same time. */
export interface Absence extends Span {
  readonly cause: "ended" | "paused" | "silent" | "clock";
}

/** A period of the judged window in which a node didn't answer, although the run had neither stopped nor paused it. */
export interface Silence extends Span {
  readonly node: string;
  /** The error of the first request that failed. */
  readonly why: string;
  /** True if the node was still silent when the window closed. */
  readonly isOpen: boolean;
}

/** Connections survive a silence shorter than this, so a node that was only busy loses no messages. */
const CONNECTION_KEPT_MS = 10_000;

/** A period in which a disturbance may have left a node without blocks or transactions that other nodes have. */
interface StaleTime extends Span {
  readonly cause: Interval;
  /** The affected nodes; undefined if every node can be affected. */
  readonly nodes?: readonly string[] | undefined;
}

type NodeAbsence = IntervalOf<Absence["cause"]>;

/**
 * Tells checks which faults and machine problems disturbed a run and when, so that they can tolerate the effects. A
 * check tolerates only those effects that the disturbance can really cause.
 */
export class Timeline {
  readonly #events: readonly RunEvent[];
  readonly #nodes: readonly string[];
  readonly #intervals: readonly Interval[];
  #absences: ReadonlyMap<string, readonly NodeAbsence[]> | undefined;
  #staleTimes: readonly StaleTime[] | undefined;
  #lossyTimes: readonly Span[] | undefined;

  /** @param untilSeq the last event that counts. Intervals that are still open then get an infinite end */
  constructor({ events, plan }: Pick<Evidence, "events" | "plan">, untilSeq = Infinity) {
    const all = foldIntervals(events);
    const known = new Set(withCause(all, "ended").map(({ node }) => node));
    this.#events = events;
    this.#nodes = plan.topology.nodes.map(({ name }) => name);
    this.#intervals = [...all, ...this.#nodes.filter((node) => !known.has(node)).flatMap(neverStarted)]
      .filter(({ fromSeq }) => fromSeq <= untilSeq)
      .map((one) => (one.toSeq <= untilSeq ? one : { ...one, to: Infinity, toSeq: Infinity }));
  }

  /** Returns the intervals with these causes, in the order of their ends. */
  of<Cause extends Interval["cause"]>(...causes: readonly Cause[]): IntervalOf<Cause>[] {
    return withCause(this.#intervals, ...causes);
  }

  /** Returns true if a disturbance with this effect touches the period. Without `node`, it may affect any node. */
  explains(effect: Effect, span: Span, node?: string): boolean {
    if (effect === "stale-state") return this.hitting(span, node).length > 0;
    this.#lossyTimes ??= [...this.#nodes.flatMap((one) => this.lossyAbsencesOf(one)), ...this.of("links")];
    return this.#lossyTimes.some((one) => touch(one, span));
  }

  /** Returns the disturbances that hit a node in this period, or shortly before. Without `node`, any node counts. */
  hitting(span: Span, node?: string): Interval[] {
    const hits = ({ nodes }: StaleTime) => node === undefined || (nodes?.includes(node) ?? true);
    this.#staleTimes ??= this.#intervals.flatMap(staleTimes);
    return this.#staleTimes.filter((one) => touch(one, span) && hits(one)).map(({ cause }) => cause);
  }

  /** Returns the absences in which a node may have lost messages or connections. */
  lossyAbsencesOf(node: string): readonly NodeAbsence[] {
    const all = this.absencesOf(node);
    return all.filter((one) => one.to - one.from >= CONNECTION_KEPT_MS || !isUnplannedSilence(one, all));
  }

  /** Returns when a node was down, paused, unresponsive or had a wrong clock. It is down until it first responds. */
  absencesOf(node: string): readonly NodeAbsence[] {
    if (!this.#absences) {
      const blind = blindTimes(this.#events);
      const isUnseen = (one: Interval) =>
        one.cause === "silent" && blind.some(({ from, to }) => from <= one.from && one.to <= to);
      const seen = this.of("ended", "paused", "silent", "clock").filter((one) => !isUnseen(one));
      this.#absences = Map.groupBy(seen.map(withCatchUp), (one) => one.node);
    }
    return this.#absences.get(node) ?? [];
  }

  /**
   * Returns the absences that a fault or an exit explains. If a node never answers again after the run has started or
   * resumed it, the fault explains only the beginning of that silence.
   */
  plannedAbsencesOf(node: string): readonly NodeAbsence[] {
    const all = this.absencesOf(node);
    const due = () => {
      const held = this.of("stopped", "paused").filter((one) => one.node === node);
      return largest(held.map(({ to }) => to)) + GRACES.returning.ms;
    };
    return all
      .filter((one) => !isUnplannedSilence(one, all))
      .map((one) => (one.cause !== "clock" && one.to === Infinity ? { ...one, to: due() } : one));
  }

  /**
   * Returns the unplanned silences, the longest first. Each counts from the time at which it was noticed. One that was
   * noticed during a requested stop is left to `clean-stop`.
   */
  silences({ openedAt, closedAt }: Window): readonly Silence[] {
    const stops = this.#events.filter((event) => event.type === "node.stopped");
    const isOfStop = (one: IntervalOf<"silent">) =>
      stops.some(({ node, t, ms }) => node === one.node && t - ms <= one.noticedAt && one.noticedAt <= t);
    return this.#nodes
      .map((node) => this.absencesOf(node))
      .flatMap((own) => withCause(own, "silent").filter((one) => isUnplannedSilence(one, own)))
      .filter((one) => one.to > openedAt && !isOfStop(one))
      .map(({ node, noticedAt, to, why }) => ({
        node,
        from: Math.max(openedAt, noticedAt),
        to: Math.min(closedAt, to),
        why,
        isOpen: to > closedAt,
      }))
      .sort((a, b) => b.to - b.from - (a.to - a.from));
  }

  /** Returns true if no fault has been in force since this time, and no node has come or gone. */
  isCalmSince(t: number): boolean {
    const changes = this.of("ended", "silent").flatMap((one) => [
      one.cause === "silent" ? one.noticedAt : one.from,
      one.to,
    ]);
    return (
      this.of("fault", "paused", "clock", "links", "stalled").every(({ to }) => to < t) &&
      changes.every((at) => at < t || at === Infinity)
    );
  }

  /** Returns the nodes that have come back from a fault or an exit after this event. */
  recoveredAfter(seq: number): ReadonlySet<string> {
    const over = this.of("fault", "paused", "clock", "links", "ended").filter(
      ({ toSeq }) => seq < toSeq && toSeq < Infinity,
    );
    return new Set(
      over.flatMap((one) => {
        if (one.cause === "links") return one.conditions.map(({ to }) => to);
        return one.cause === "fault" ? (one.targets ?? []) : one.node;
      }),
    );
  }
}

function staleTimes(one: Interval): StaleTime[] {
  const { from, to } = one;
  const answersAt = to + GRACES.answers.ms;
  switch (one.cause) {
    case "fault":
      return [{ from, to: (one.harmlessAt ?? Infinity) + GRACES.answers.ms, cause: one, nodes: one.targets }];
    case "control":
      // Skip control calls that stop or pause a node. The node's `stopped` and `paused` intervals already cover them,
      // with more exact times.
      if (holdsProcess(one)) return [];
      return [{ from, to: Math.max(to, one.recoveredAt ?? to) + GRACES.answers.ms, cause: one, nodes: one.targets }];
    case "paused":
      return [{ from, to: answersAt, cause: one, nodes: [one.node] }];
    case "ending":
      return [{ from, to, cause: one, nodes: [one.node] }];
    case "stopped":
      // A node's first start doesn't count as a fault.
      return from === -Infinity ? [] : [{ from: to, to: answersAt, cause: one, nodes: [one.node] }];
    default:
      return [];
  }
}

/**
 * Extends the interval of a clock fault by the offset. After a clock that was ahead is corrected, the node makes no
 * progress until the real time has caught up.
 */
export function withCatchUp<One extends Interval>(one: One): One {
  return one.cause === "clock" ? { ...one, to: one.to + Math.max(0, one.offsetMs) } : one;
}

/**
 * Returns true for a silence that nothing explains: it began while the node was neither paused, starting nor ending.
 * @param all all absences of the same node
 */
export function isUnplannedSilence({ cause, from, to }: Absence, all: readonly Absence[]): boolean {
  if (cause !== "silent") return false;
  const onset = { from, to: from + NOTICE_MS };
  const explains = (other: Absence) => (other.cause === "paused" || other.cause === "ended") && touch(other, onset);
  const isStopping = to - from <= GRACES.stopping.ms && all.some((one) => one.cause === "ended" && one.from === to);
  return !isStopping && !all.some(explains);
}

/** Returns the periods in which the runner couldn't reach the pods. Nodes only appear unresponsive during these. */
export function blindTimes(events: readonly RunEvent[]): readonly Span[] {
  // Start each period early, because the start of a node's silence is backdated, and requests to the node may fail
  // before the outage is noticed.
  const outages = withCause(foldIntervals(events), "backend");
  return joined(outages.map(({ from, to }) => ({ from: from - 2 * NOTICE_MS, to: to + GRACES.apiServer.ms })));
}
