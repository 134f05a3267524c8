import type { HeaderId } from "../../chain/types.ts";
import type { EventOf } from "../../events/events.ts";
import { shared } from "./shared.ts";

/** A block as recorded when an observer first saw it. */
export type SeenEvent = EventOf<"block.seen">;

/** The blocks that a run observed. */
export interface ChainEvidence {
  /** Every block that any node reported, on any branch. */
  readonly blocks: ReadonlyMap<HeaderId, SeenEvent>;
  /**
   * The canonical chain at the end, lowest block first. If the run never saw some of its blocks, the list starts above
   * the highest of those.
   */
  readonly canonical: readonly SeenEvent[];
  isCanonical(id: HeaderId): boolean;
}

type View = EventOf<"chain.view">;

/**
 * Returns the chain as it was after the event `untilSeq`. As in the block feed, the canonical chain is the longest one
 * that a running node shows; between equally long chains, the smaller tip id decides. When no node is running any more,
 * the last canonical chain counts.
 */
export const foldChain = shared((events, untilSeq): ChainEvidence => {
  const blocks = new Map<HeaderId, SeenEvent>();
  const views = new Map<string, View>();
  let lastToEnd: View | undefined;
  for (const event of events) {
    if (event.seq > untilSeq) break;
    if (event.type === "block.seen" && !blocks.has(event.block)) blocks.set(event.block, event);
    if (event.type === "chain.view") views.set(event.node, event);
    if (event.type === "node.ended") {
      lastToEnd = views.get(event.node) ?? lastToEnd;
      views.delete(event.node);
    }
  }
  const head = best(views) ?? lastToEnd;
  const canonical = head ? branchOf(blocks, head.tip) : [];
  const ids = new Set(canonical.map(({ block }) => block));
  return { blocks, canonical, isCanonical: (id) => ids.has(id) };
});

function best(views: ReadonlyMap<string, View>): View | undefined {
  let found: View | undefined;
  for (const view of views.values()) {
    if (!found || view.height > found.height || (view.height === found.height && view.tip < found.tip)) found = view;
  }
  return found;
}

/** Returns the branch that ends at `tip`, lowest block first. It reaches back only as far as blocks were seen. */
export function branchOf(blocks: ReadonlyMap<HeaderId, SeenEvent>, tip: HeaderId): SeenEvent[] {
  const branch: SeenEvent[] = [];
  for (let block = blocks.get(tip); block; block = blocks.get(block.parent)) branch.push(block);
  return branch.reverse();
}
