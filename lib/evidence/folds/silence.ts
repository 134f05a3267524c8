import type { RunEvent } from "../../model/events.ts";
import type { PlannedNode } from "../../model/plan.ts";
import { awayTimes, isUnplannedSilence, NOTICE_MS, type Span } from "./away.ts";
import type { Window } from "./window.ts";

/** A period of the judged window in which a node didn't answer, although the run had neither stopped nor paused it. */
export interface Silence extends Span {
  readonly node: string;
  /** The error of the first request that failed. */
  readonly why: string;
  /** True if the node was still silent when the window closed. */
  readonly isOpen: boolean;
}

/** Returns the unplanned silences, the longest first. Each counts from the time at which it was noticed. */
export function foldSilences(
  events: readonly RunEvent[],
  nodes: readonly PlannedNode[],
  { openedAt, closedAt, closedSeq }: Window,
): readonly Silence[] {
  const failures = events.filter((event) => event.type === "node.reachable").filter(({ reachable }) => !reachable);
  const silences = [...awayTimes(events, nodes, closedSeq)].flatMap(([node, absences]) =>
    absences
      .filter((absence) => isUnplannedSilence(absence, absences) && absence.to > openedAt)
      .map(({ from, to }) => ({
        node,
        from: Math.max(openedAt, from + NOTICE_MS),
        to: Math.min(closedAt, to),
        why: failures.find((one) => one.node === node && one.t - NOTICE_MS === from)?.why ?? "no answer",
        isOpen: to > closedAt,
      })),
  );
  return silences.sort((a, b) => b.to - b.from - (a.to - a.from));
}
