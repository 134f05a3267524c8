import { awayTimes } from "../evidence/folds/away.ts";
import type { ChainEvidence } from "../evidence/folds/chain.ts";
import { commonTimes, reachedTimes } from "../evidence/folds/staleness.ts";
import type { Window } from "../evidence/folds/window.ts";
import { duration } from "../evidence/text.ts";
import type { EventOf, RunEvent } from "../model/events.ts";
import type { PlannedNode } from "../model/plan.ts";
import type { NodeHistory } from "./history.ts";

type Blocks = ChainEvidence["blocks"];
type View = EventOf<"chain.view">;

/** Builds the history of each node, up to the end of the window. */
export function foldNodes(
  events: readonly RunEvent[],
  nodes: readonly PlannedNode[],
  blocks: Blocks,
  window: Window,
): readonly NodeHistory[] {
  const byNode = Map.groupBy(events, (event) => ("node" in event ? event.node : null));
  const away = awayTimes(events, nodes, window.closedSeq);
  const reached = reachedTimes(events, nodes, window.closedSeq);
  const common = commonTimes(reached);
  return nodes.map(({ name, stake }) => {
    const own = byNode.get(name) ?? [];
    const views = own.filter((event) => event.type === "chain.view").filter(({ seq }) => seq <= window.closedSeq);
    return {
      name,
      stake,
      starts: own.filter(({ type }) => type === "node.started").length,
      steps: own.flatMap((event) => stepOf(event).map((text) => ({ t: event.t, text }))),
      // JSON has no infinity.
      absences: (away.get(name) ?? []).map(({ cause, from, to }) => ({
        cause,
        from: Math.max(0, from),
        to: Math.min(to, window.closedAt),
      })),
      heights: views
        .filter(({ height, libHeight }, i) => height !== views[i - 1]?.height || libHeight !== views[i - 1]?.libHeight)
        .map(({ t, height, libHeight }) => [t, height, libHeight] as const),
      reorganisations: views.flatMap((view, i) => {
        const depth = blocksRolledBack(views[i - 1], view, blocks);
        return depth === 0 ? [] : [[view.t, depth] as const];
      }),
      lag: longestLag(reached.get(name) ?? [], common, window),
    };
  });
}

function stepOf(event: RunEvent): readonly string[] {
  switch (event.type) {
    case "node.started":
      return [`started (${event.handle})`];
    case "node.answered":
      return ["answered for the first time since its start"];
    case "node.ended":
      return [`ended: ${event.why}`];
    case "node.paused":
      return [event.paused ? "was paused" : "was resumed"];
    case "node.reachable":
      return [event.reachable ? "answered again" : `stopped answering: ${event.why}`];
    case "node.clock":
      return [
        event.offsetMs === 0
          ? "had its clock corrected"
          : `had its clock skewed by ${duration(Math.abs(event.offsetMs))}`,
      ];
    case "node.contradiction":
      return [`reported its ${event.about} as ${event.said}, but its blocks show ${event.seen}`];
    default:
      return [];
  }
}

/** Returns the depth of a reorganisation. Losing blocks without switching branches, as after a wipe, doesn't count. */
function blocksRolledBack(before: View | undefined, after: View, blocks: Blocks): number {
  if (!before || after.height < before.height) return 0;
  let [old, now] = [blocks.get(before.tip), blocks.get(after.tip)];
  let depth = 0;
  while (old && now && old !== now) {
    if (now.height <= old.height) {
      old = blocks.get(old.parent);
      depth++;
    }
    now = blocks.get(now.parent);
  }
  return depth;
}

function longestLag(reached: readonly number[], common: readonly number[], window: Window): NodeHistory["lag"] {
  let longest: NodeHistory["lag"] = null;
  for (const [height, from] of common.entries()) {
    const to = reached[height] ?? window.closedAt;
    if (from >= window.openedAt && to - from > (longest ? longest.to - longest.from : 0))
      longest = { from, to, height };
  }
  return longest;
}
