import { getOrMake } from "../../core/get-or-make.ts";
import type { HeaderId } from "../../model/chain/types.ts";
import type { EventData, EventOf, EventType, RunEvent } from "../../model/events/events.ts";
import { foldChain, type SeenEvent } from "../../model/evidence/folds/chain.ts";
import { foldIntervals, withCause } from "../../model/evidence/folds/intervals.ts";
import { Timeline } from "../../model/evidence/folds/timeline.ts";
import type { SlotClock } from "../../model/evidence/folds/window.ts";
import type { Span } from "../../model/evidence/span.ts";
import type { Evidence } from "../../model/expectation.ts";
import type { Violation } from "../../model/verdict.ts";
import type { RuleId } from "../all-rules.ts";

export type View = EventOf<"chain.view">;

/** One lifetime of a node's process, from its first answer until it ends. */
export interface Life {
  readonly node: string;
  readonly start: number;
  readonly views: View[];
  /**
   * The node's most recent earlier process that reported a chain. Set only if this process must continue from that
   * state.
   */
  readonly previous: Life | undefined;
  /** All periods in which the node was paused, including those in its earlier and later processes. */
  readonly pauses: readonly Span[];
  online?: EventOf<"node.online">;
  ended?: EventOf<"node.ended">;
  /** The time from which the node's writes were lost in a power cut. */
  volatileFrom?: number | undefined;
  isAltered: boolean;
}

/** The evidence that the rules judge. */
export interface Facts extends Evidence {
  readonly protocol: EventData<"chain.protocol">;
  readonly slots: SlotClock;
  /** True if the run started no node. It then doesn't know their settings, or what their operator does. */
  readonly isAttached: boolean;
  readonly lives: readonly Life[];
  readonly blocks: ReadonlyMap<HeaderId, SeenEvent>;
  readonly timeline: Timeline;
  /** The highest probability with which a healthy network may break a statistical rule. */
  readonly falseAlarm: number;
  /** Returns the events of one type. */
  all<T extends EventType>(type: T): readonly EventOf<T>[];
  /** Returns true if another expectation already reports that the chain is too slow. */
  isPaceReported(): boolean;
  /** Counts cases in which the rule could have been broken. */
  tally(cases?: number): void;
}

/** A rule returns each breach that it finds. Only the first of each kind on each node is shown. */
export type Rule = (facts: Facts) => Iterable<Violation>;

/** Returns null if the run didn't gather evidence for the rules. */
export function factsOf(evidence: Evidence, falseAlarm: number, isPaceReported: () => boolean): Facts | null {
  const all = eventsByType(evidence.events);
  const [protocol] = all("chain.protocol");
  const [slots] = all("chain.scheduled");
  if (!protocol || !slots) return null;
  const isAttached = all("node.started").every(({ by }) => by === "foreign");
  return {
    ...evidence,
    protocol: isAttached ? { isPlanned: false, storesWithinMs: protocol.storesWithinMs } : protocol,
    slots,
    isAttached,
    lives: foldLives(evidence.events),
    blocks: foldChain(evidence.events).blocks,
    timeline: new Timeline(evidence),
    falseAlarm,
    all,
    isPaceReported,
    tally: () => undefined,
  };
}

export function foldLives(events: readonly RunEvent[]): readonly Life[] {
  const lives: Life[] = [];
  const pauses = Map.groupBy(withCause(foldIntervals(events), "paused"), ({ node }) => node);
  const current = new Map<string, Life>();
  const programs = new Map<string, string | undefined>();
  /** The nodes whose next start needn't continue from their previous state. */
  const renewed = new Set<string>();
  /** A power cut can begin before a node has answered for the first time since its start. */
  const volatileFrom = new Map<string, number | undefined>();
  for (const event of events) {
    if (!("node" in event) || typeof event.node !== "string") continue;
    const { node } = event;
    const life = current.get(node);
    if (event.type === "node.wiped" || event.type === "node.restored") renewed.add(node);
    if (event.type === "node.disk") volatileFrom.set(node, event.condition === "volatile" ? event.t : undefined);
    if (event.type === "node.ended" && life && !life.ended) life.volatileFrom = volatileFrom.get(node);
    if (event.type === "node.started") {
      // Don't expect the node to keep its chain if the cluster replaced its pod, which may have a new disk, or if it
      // now runs another program. The check `compatibility` judges that case.
      const program = event.program?.name;
      if (event.by === "foreign" || getOrMake(programs, node, () => program) !== program) renewed.add(node);
      programs.set(node, program);
    }
    if (event.type === "node.answered" && event.start > (life?.start ?? 0)) {
      const last = life?.views.length === 0 ? life.previous : life;
      const previous = renewed.delete(node) ? undefined : last;
      const next = { node, start: event.start, views: [], previous, pauses: pauses.get(node) ?? [], isAltered: false };
      lives.push(next);
      current.set(node, next);
    } else if (life) note(life, event);
  }
  return lives;
}

function note(life: Life, event: RunEvent): void {
  if (event.type === "chain.view") life.views.push(event);
  if (event.type === "node.online") life.online = event;
  if (event.type === "node.altered") life.isAltered = true;
  if (event.type === "node.ended") life.ended ??= event;
}

export function lifeOf({ lives }: Facts, { node, start }: { readonly node: string; readonly start: number }) {
  return lives.find((life) => life.node === node && life.start === start);
}

export function isOnlineAt({ online }: Life, view: View): boolean {
  return online !== undefined && online.seq < view.seq;
}

/** Returns true if this view of the chain comes from the same response that first showed the node as online. */
export function cameWithOnline({ online }: Life, view: View): boolean {
  return online?.seq === view.seq - 1;
}

/** Returns for how long a node ran within a period, in ms. */
export function runningMs({ pauses }: Life, { from, to }: Span): number {
  const paused = pauses.map((pause) => Math.max(0, Math.min(to, pause.to) - Math.max(from, pause.from)));
  return paused.reduce((left, ms) => left - ms, to - from);
}

/** For a process that has ended, returns the last chain view that the node had time to write to disk. */
export function lastStored(life: Life, storesWithinMs: number): View | undefined {
  if (!life.ended || life.isAltered) return undefined;
  const to = life.volatileFrom ?? life.ended.t;
  return life.views.findLast(({ t }) => runningMs(life, { from: t, to }) >= storesWithinMs);
}

/** Yields each pair of consecutive views of one start. */
export function* moves({ views }: Life): Generator<readonly [View, View]> {
  for (const [i, after] of views.entries()) {
    const before = views[i - 1];
    if (before) yield [before, after];
  }
}

/** Returns the ancestor of a block at a height, or the block itself. Undefined if that one wasn't seen. */
export function ancestorAt({ blocks }: Facts, id: HeaderId, height: number): HeaderId | undefined {
  let block = blocks.get(id);
  while (block && block.height > height) block = blocks.get(block.parent);
  return block?.height === height ? block.block : undefined;
}

/** Returns a finding about the node of an event. */
export function breach(
  kind: RuleId,
  { node, t }: { readonly node: string; readonly t: number },
  did: string,
  fields: Violation["fields"],
): Violation {
  return { kind, text: `${node} ${did}`, node, atMs: t, fields };
}

/** Shortens an id for a sentence. The fields of a finding have the whole id. */
export function short(id: HeaderId): string {
  return id.slice(0, 8);
}

/** Returns what a node logged about loading its chain at this start. This needs exactly one such line per start. */
export function loadOf({ all }: Pick<Facts, "all">, { node, start }: Pick<Life, "node" | "start">) {
  const loads = all("chain.logged").find((logged) => logged.node === node)?.loads ?? [];
  const starts = all("node.started").filter((started) => started.node === node);
  const answered = all("node.answered").filter((one) => one.node === node);
  const matching = [starts, answered].find(({ length }) => length === loads.length);
  return loads[matching?.findIndex((one) => one.start === start) ?? -1];
}

export function eventsByType(events: readonly RunEvent[]): Facts["all"] {
  const byType = Map.groupBy(events, ({ type }) => type);
  return <T extends EventType>(type: T) => (byType.get(type) ?? []) as EventOf<T>[];
}
