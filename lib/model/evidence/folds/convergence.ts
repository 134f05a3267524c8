import { getOrMake } from "../../../core/get-or-make.ts";
import { smallest } from "../../../core/statistics/extremes.ts";
import type { HeaderId } from "../../chain/types.ts";
import type { EventOf, RunEvent } from "../../events/events.ts";
import { type FaultLife, foldFaults, isFaultEvent } from "./faults.ts";

/** The end of a fault, and the time until all nodes shared a chain again. */
export interface Convergence {
  readonly fault: FaultLife;
  /** The time at which the fault was undone, such as by restarting the process, in ms on the run's clock. */
  readonly endedAt: number;
  /** Time when all nodes first shared a chain again; null if that was never seen. */
  readonly sharedAt: number | null;
  /**
   * The time before convergence in which the nodes disagreed only because their branches were equally long, in ms. This
   * time doesn't count against the time limit for convergence.
   */
  readonly tiedMs: number;
  /**
   * True if another fault began before the nodes had converged and before the time limit was up. Convergence is then
   * judged after that later fault instead.
   */
  readonly isOvertaken: boolean;
  /** Nodes that had not converged when they were last observed. */
  readonly apart: readonly Apart[];
}

/** A node that was on a different branch from the others, or too far behind. */
export interface Apart {
  readonly node: string;
  readonly tip: HeaderId | null;
  readonly height: number;
}

/** Filtering by type first is faster, because most events of a run are irrelevant here. */
const FOLLOWED: ReadonlySet<RunEvent["type"]> = new Set([
  "node.started",
  "node.ended",
  "block.seen",
  "chain.view",
  "window.closed",
]);

type View = EventOf<"chain.view">;

/**
 * Measures how long the nodes took to converge after each effective fault, up to the event `untilSeq`. They have
 * converged when every running node has reported a tip on the highest node's branch, at or above the height that the
 * network had when the fault ended.
 * @param withinMs the time limit; `apart` isn't updated after it
 * @param keepsTies true if nodes rightly stay on different branches of equal height, as with first-seen ties
 */
export function foldConvergence(
  events: readonly RunEvent[],
  withinMs: number,
  untilSeq: number,
  keepsTies = false,
): readonly Convergence[] {
  const judged = events.filter((event) => event.seq <= untilSeq && (FOLLOWED.has(event.type) || isFaultEvent(event)));
  const faults = foldFaults(judged).filter(({ effectiveAt }) => effectiveAt !== null);
  const endOf = endsIn(judged);
  const ends = new Map<FaultLife, RunEvent>();
  for (const fault of faults) {
    const end = endOf(fault);
    if (end) ends.set(fault, end);
  }
  const shared = firstShared(judged, new Set(ends.values()), withinMs, keepsTies);
  return [...ends].map(([fault, end]) => {
    const later = faults.filter((other) => other !== fault && (ends.get(other)?.t ?? Number.POSITIVE_INFINITY) > end.t);
    const { sharedAt, tiedMs, apart } = shared.get(end) ?? { sharedAt: null, tiedMs: 0, apart: [] };
    const inTime = Math.min(sharedAt ?? Number.POSITIVE_INFINITY, end.t + withinMs + tiedMs);
    const isOvertaken = later.some(({ startedAt }) => (startedAt ?? 0) < inTime);
    return { fault, endedAt: end.t, sharedAt, tiedMs, apart, isOvertaken };
  });
}

/** Finds the event that undid a fault: `fault.ended`, or else the restart of its target, or else `fault.healed`. */
function endsIn(events: readonly RunEvent[]): (fault: FaultLife) => RunEvent | undefined {
  const ended = new Map<string, RunEvent>();
  const healed = new Map<string, RunEvent>();
  const started = new Map<string, EventOf<"node.started">[]>();
  for (const event of events) {
    if (event.type === "fault.ended") ended.set(event.fault, event);
    if (event.type === "fault.healed") healed.set(event.fault, event);
    if (event.type === "node.started" && event.by === "fault") getOrMake(started, event.node, () => []).push(event);
  }
  return ({ fault, target, startedAt }) =>
    ended.get(fault) ?? started.get(target)?.find(({ t }) => t >= (startedAt ?? 0)) ?? healed.get(fault);
}

/** State of the network after a fault's end. */
interface Aftermath {
  /** Height of the network when the fault ended. */
  readonly least: number;
  sharedAt: number | null;
  tiedMs: number;
  /** True while all nodes on other branches are at the same height as the highest branch. */
  isTied: boolean;
  apart: readonly Apart[];
}

/** Finds when the nodes first converged after each of these events, and which nodes still lagged at the time limit. */
function firstShared(
  events: readonly RunEvent[],
  ends: ReadonlySet<RunEvent>,
  withinMs: number,
  keepsTies: boolean,
): ReadonlyMap<RunEvent, Aftermath> {
  const ancestry = new Ancestry();
  const views = new Map<string, View | null>();
  const all = new Map<RunEvent, Aftermath>();
  const open = new Map<RunEvent, Aftermath>();
  let before = 0;
  /** The last known height of the network. It keeps its value while no node is up. */
  let height = 0;
  for (const event of events) {
    for (const after of open.values()) if (after.isTied) after.tiedMs += event.t - before;
    before = event.t;
    if (event.type === "node.ended" || ends.has(event)) height = highestOf(views.values())?.height ?? height;
    if (event.type === "block.seen") ancestry.learn(event);
    if (event.type === "node.started") views.set(event.node, null);
    if (event.type === "node.ended") views.delete(event.node);
    if (event.type === "chain.view") views.set(event.node, event);
    if (ends.has(event)) {
      const after: Aftermath = { least: height, sharedAt: null, tiedMs: 0, isTied: false, apart: [] };
      all.set(event, after);
      open.set(event, after);
    }
    // Nodes report only changes. If they share a chain when the fault ends, the next report may be many slots away.
    if (open.size > 0 && (event.type === "chain.view" || event.type === "node.ended" || ends.has(event))) {
      const highest = highestOf(views.values());
      const isElsewhere = (view: View | null) => !view || !highest || !ancestry.leadsTo(view.tip, highest.tip);
      const elsewhere = new Set([...views].flatMap(([node, view]) => (isElsewhere(view) ? [node] : [])));
      const lowest = smallest([...views.values()].map((view) => view?.height ?? 0));
      const areTies = keepsTies && [...elsewhere].every((node) => views.get(node)?.height === highest?.height);
      for (const [end, after] of open) {
        after.isTied = areTies && lowest >= after.least;
        if (elsewhere.size === 0 && lowest >= after.least) {
          after.sharedAt = event.t;
          after.apart = [];
          open.delete(end);
        } else if (event.t <= end.t + withinMs + after.tiedMs || after.apart.length === 0) {
          after.apart = [...views]
            .filter(([node, view]) => elsewhere.has(node) || (view?.height ?? 0) < after.least)
            .map(([node, view]) => ({ node, tip: view?.tip ?? null, height: view?.height ?? 0 }));
        }
      }
    }
  }
  return all;
}

function highestOf(views: Iterable<View | null>): View | null {
  let highest: View | null = null;
  for (const view of views) if (view && view.height > (highest?.height ?? -1)) highest = view;
  return highest;
}

interface Ancestor {
  readonly parent: HeaderId;
  readonly height: number;
  /** Skip pointer to a much lower ancestor. */
  readonly skip: HeaderId;
}

/** An index of blocks that finds ancestors in logarithmic time, even on very long branches. */
class Ancestry {
  readonly #blocks = new Map<HeaderId, Ancestor>();

  learn({ block, parent, height }: EventOf<"block.seen">): void {
    this.#blocks.set(block, { parent, height, skip: this.#ancestorAt(parent, skipHeight(height)) ?? parent });
  }

  /** Returns whether `block` is `tip` or one of its ancestors. */
  leadsTo(block: HeaderId, tip: HeaderId): boolean {
    if (block === tip) return true;
    const known = this.#blocks.get(block);
    return known !== undefined && this.#ancestorAt(tip, known.height) === block;
  }

  #ancestorAt(tip: HeaderId, height: number): HeaderId | undefined {
    let id = tip;
    for (let at = this.#blocks.get(id); at; at = this.#blocks.get(id)) {
      if (at.height <= height) return at.height === height ? id : undefined;
      const skipped = this.#blocks.get(at.skip);
      id = skipped && skipped.height >= height ? at.skip : at.parent;
    }
    return undefined;
  }
}

/**
 * Returns the height of the ancestor that a block's skip pointer refers to. It follows Bitcoin Core's
 * `CBlockIndex::BuildSkip` (src/chain.cpp): the number of steps to any ancestor is about the number of binary digits of
 * its distance.
 */
function skipHeight(height: number): number {
  const withoutLowestOne = (n: number) => n & (n - 1);
  if (height < 2) return 0;
  return height % 2 === 1 ? withoutLowestOne(withoutLowestOne(height - 1)) + 1 : withoutLowestOne(height);
}
