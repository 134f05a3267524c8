import type { EventOf, RunEvent } from "../../events/events.ts";
import type { ChainEvidence } from "./chain.ts";

type Blocks = ChainEvidence["blocks"];
type View = EventOf<"chain.view">;

/** A node's switch to another branch. */
export interface Reorganisation {
  readonly node: string;
  readonly t: number;
  /** The number of blocks that the node rolled back. */
  readonly depth: number;
}

/** Returns the reorganisations that observers saw up to the event `untilSeq`, in chronological order. */
export function foldReorganisations(
  events: readonly RunEvent[],
  blocks: Blocks,
  untilSeq: number,
): readonly Reorganisation[] {
  const views = new Map<string, View>();
  const found: Reorganisation[] = [];
  for (const event of events) {
    if (event.seq > untilSeq) break;
    if (event.type !== "chain.view") continue;
    const depth = blocksRolledBack(views.get(event.node), event, blocks);
    if (depth > 0) found.push({ node: event.node, t: event.t, depth });
    views.set(event.node, event);
  }
  return found;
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
