import type { RunEvent } from "../../model/events/events.ts";
import { foldIntervals, withCause } from "../../model/evidence/folds/intervals.ts";
import type { Span } from "../../model/evidence/span.ts";
import { faultHas, kindNamed } from "../../workloads/faults/kinds.ts";

/** A wipe of one node's disk. It lasts from the start of the fault until the node restarts, which may never happen. */
export interface Wipe extends Span {
  /** Set if the node got a saved state in place of its own. */
  readonly isRestore?: true;
  /** True if nothing is left on the disk. A power cut takes only the newest writes. */
  readonly isEmpty?: boolean;
  readonly node: string;
}

/** Returns one entry for each disk that was wiped, or replaced from a snapshot. A single fault can wipe several. */
export function foldWipes(events: readonly RunEvent[]): readonly Wipe[] {
  const ended = new Map(events.flatMap((event) => (event.type === "fault.ended" ? [[event.fault, event.t]] : [])));
  const restores = events.flatMap((event) =>
    event.type === "node.restored" ? [{ node: event.node, from: event.t, to: event.t, isRestore: true as const }] : [],
  );
  const wipes = events.flatMap((event) =>
    event.type === "fault.started" && faultHas(event.kind, "erasesState")
      ? (event.targets ?? []).map((node) => ({
          node,
          isEmpty: kindNamed(event.kind)?.effect === "wiped",
          from: event.t,
          to: ended.get(event.fault) ?? Number.POSITIVE_INFINITY,
        }))
      : [],
  );
  const called = withCause(foldIntervals(events), "control")
    .filter(({ kind }) => faultHas(kind, "erasesState"))
    .flatMap(({ kind, targets, from, to }) =>
      targets.map((node) => ({ node, isEmpty: kindNamed(kind)?.effect === "wiped", from, to })),
    );
  return [...wipes, ...called, ...restores];
}
