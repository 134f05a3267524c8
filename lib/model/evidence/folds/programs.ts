import type { EventOf, ProgramBuild, RunEvent } from "../../events/events.ts";
import type { Span } from "../span.ts";
import type { Draft } from "./start.ts";

/** One start of a node with a named program. It lasts until the process ends, or for ever. */
export interface ProgramStart extends Span {
  readonly node: string;
  /** Counts the starts of the node, from 1. */
  readonly start: number;
  readonly program: ProgramBuild;
  /** The node's previous start. */
  readonly earlier: ProgramStart | undefined;
  /** The views of its chain that the node showed, in order. */
  readonly views: readonly EventOf<"chain.view">[];
  readonly ended?: EventOf<"node.ended">;
}

/** Returns all starts in order, up to the event `untilSeq`. There are none if the plan names no programs. */
export function foldProgramStarts(events: readonly RunEvent[], untilSeq = Infinity): readonly ProgramStart[] {
  const starts: ProgramStart[] = [];
  const latest = new Map<string, Draft<ProgramStart> & { views: EventOf<"chain.view">[] }>();
  for (const event of events) {
    if (event.seq > untilSeq) break;
    if (event.type === "node.started" && event.program) {
      const { node, program, t } = event;
      const start = { node, start: event.start, program, earlier: latest.get(node), from: t, to: Infinity, views: [] };
      latest.set(node, start);
      starts.push(start);
    }
    if (event.type === "chain.view") latest.get(event.node)?.views.push(event);
    if (event.type === "node.ended") Object.assign(latest.get(event.node) ?? {}, { to: event.t, ended: event });
  }
  return starts;
}

/** A start in which the node runs a different program than before. */
export type ProgramChange = ProgramStart & { readonly earlier: ProgramStart };

export function isChange(start: ProgramStart): start is ProgramChange {
  return start.earlier !== undefined && start.earlier.program.name !== start.program.name;
}
