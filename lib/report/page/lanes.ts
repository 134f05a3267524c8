import type { History, NodeHistory } from "../../expectations/diagnosis/history.ts";
import { Climb, commonRises } from "../../model/evidence/folds/climb.ts";
import type { Absence } from "../../model/evidence/folds/timeline.ts";
import { NOTICE_MS } from "../../model/evidence/graces.ts";
import type { Span } from "../../model/evidence/span.ts";
import { buildText } from "../../model/programs.ts";
import type { Lane } from "./data.ts";

/**
 * Returns the periods in which each node lagged. Each lasts from when the network reached a height until the node
 * reached it.
 */
export function lagsOf({ nodes, end }: History): ReadonlyMap<string, readonly Span[]> {
  const reached = new Map(nodes.map((node) => [node.name, reachedBy(node)]));
  const common = commonRises(reached);
  return new Map(
    [...reached].map(([name, own]) => {
      // Measure a node's lag only from its first block, so that a node that joins late isn't behind before it exists.
      const first = own.rises[0]?.t;
      if (first === undefined) return [name, []];
      const spans = common.map(({ t, lowest }) => ({ from: Math.max(t, first), to: own.reachedAt(lowest) ?? end }));
      return [name, spans.filter(({ from, to }) => to > from)];
    }),
  );
}

function reachedBy({ heights }: NodeHistory): Climb {
  const climb = new Climb();
  for (const [t, height] of heights) climb.add(height, t);
  return climb;
}

/**
 * Returns the timeline rows of all nodes and services: first those blamed for a failure, then by time down or behind.
 */
export function lanesOf(
  history: History,
  lags: ReturnType<typeof lagsOf>,
  culprits: readonly string[],
): readonly Lane[] {
  // Some lag is normal: a block needs time to reach a node, and an observer needs time to notice that.
  const usualMs = Math.max(history.slotMs, NOTICE_MS);
  const lanes = [...history.nodes, ...(history.services ?? [])].map(({ name, absences, programs }): Lane => {
    const behind = merged((lags.get(name) ?? []).filter(({ from, to }) => to - from > usualMs));
    const spans = [
      ...behind.map((span) => ({ ...span, state: "behind" as const })),
      // Put the absences last, because later spans are drawn over earlier ones.
      ...absences
        .filter((absence) => !isExplained(absence, absences))
        .map(({ cause, from, to }) => ({
          from,
          to,
          state: cause === "ended" && from === 0 ? ("starting" as const) : cause,
        })),
    ];
    return {
      node: name,
      spans: spans.filter(({ from, to }) => to > from),
      ...(programs && { programs: programSpans(programs, history.end) }),
    };
  });
  const rank = ({ node }: Lane) => (culprits.includes(node) ? culprits.indexOf(node) : culprits.length);
  const trouble = new Map(lanes.map((lane) => [lane, troubleMs(lane)]));
  return lanes.sort((a, b) => rank(a) - rank(b) || (trouble.get(b) ?? 0) - (trouble.get(a) ?? 0));
}

function programSpans(starts: NonNullable<NodeHistory["programs"]>, end: number): NonNullable<Lane["programs"]> {
  const changes = starts.filter(({ name }, i) => name !== starts[i - 1]?.name);
  return changes.map((start, i) => ({
    from: start.t,
    to: changes[i + 1]?.t ?? end,
    label: buildText(start),
    sha256: start.sha256,
  }));
}

/**
 * Returns true if a node didn't answer because it was down or paused. Allows a tolerance, because the start of such a
 * silence is only an estimate.
 */
function isExplained({ cause, from, to }: Absence, all: readonly Absence[]): boolean {
  const covers = (other: Absence) =>
    other.from <= from + 2 * NOTICE_MS && to >= other.from && to <= other.to + NOTICE_MS;
  return (
    cause === "silent" && all.some((other) => (other.cause === "ended" || other.cause === "paused") && covers(other))
  );
}

function troubleMs({ spans }: Lane): number {
  const troubles = spans.filter(({ state }) => state !== "starting").sort((a, b) => a.from - b.from);
  return merged(troubles).reduce((sum, { from, to }) => sum + to - from, 0);
}

/** Joins spans that overlap. They must be sorted by their start. */
function merged(spans: readonly Span[]): readonly Span[] {
  const joined: Span[] = [];
  for (const { from, to } of spans) {
    const last = joined.at(-1);
    if (last && from <= last.to) joined[joined.length - 1] = { from: last.from, to: Math.max(last.to, to) };
    else joined.push({ from, to });
  }
  return joined;
}
