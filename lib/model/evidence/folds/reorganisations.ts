import { largest } from "../../../core/statistics/extremes.ts";
import type { HeaderId } from "../../chain/types.ts";
import type { RunEvent } from "../../events/events.ts";
import type { Evidence } from "../../expectation.ts";
import { between, type Measured } from "../measured.ts";
import { foldApplied, isApplied } from "./applied.ts";
import type { ChainEvidence } from "./chain.ts";
import { foldLeaders } from "./leaders.ts";
import { slotStart, type Window } from "./window.ts";

/** A block's place in the tree. */
interface Link {
  readonly parent: HeaderId;
  readonly height: number;
}
type Links = ReadonlyMap<HeaderId, Link>;

/** A node's switch to another branch. */
export interface Reorganisation {
  readonly node: string;
  readonly t: number;
  /** The number of blocks that the node rolled back. */
  readonly depth: number;
}

/**
 * Returns the reorganisations that observers saw up to the event `untilSeq`, in chronological order. A node's stream
 * shows each of its tips, whereas polls miss those that last only a moment.
 */
export function foldReorganisations(
  events: readonly RunEvent[],
  blocks: ChainEvidence["blocks"],
  untilSeq: number,
): readonly Reorganisation[] {
  const links = withStreamed(events, blocks);
  const applied = foldApplied(events);
  const tips = new Map<string, HeaderId>();
  const found: Reorganisation[] = [];
  for (const event of events) {
    if (event.seq > untilSeq) break;
    if (event.type !== "chain.view" && !isApplied(event)) continue;
    const { node, tip, t } = event;
    // Take each tip only from its first line. A poll or a second stream may show it after the node has left it.
    const first = applied.get(tip)?.get(node);
    if (first?.tip === tip && first !== event) continue;
    const depth = blocksRolledBack(tips.get(node), tip, links);
    if (depth > 0) found.push({ node, t, depth });
    tips.set(node, tip);
  }
  return found;
}

/** Adds the blocks that only streams have shown. */
function withStreamed(events: readonly RunEvent[], blocks: Links): Links {
  const links = new Map(blocks);
  for (const [block, [first]] of foldApplied(events)) {
    const parent = first?.[1].parent ?? "";
    const below = links.get(parent);
    if (below && !links.has(block)) links.set(block, { parent, height: below.height + 1 });
  }
  return links;
}

/** Returns the depth of a reorganisation. Losing blocks without switching branches, as after a wipe, doesn't count. */
function blocksRolledBack(before: HeaderId | undefined, after: HeaderId, links: Links): number {
  let [old, now] = [links.get(before ?? ""), links.get(after)];
  if (old && now && now.height < old.height) return 0;
  let depth = 0;
  while (old && now && old !== now) {
    if (now.height <= old.height) {
      old = links.get(old.parent);
      depth++;
    }
    now = links.get(now.parent);
  }
  return depth;
}

/**
 * Counts the reorganisations of the window by depth. A node may have had any block of a contested height as its tip for
 * a moment, unless its stream tells. Each such tip can hide two reorganisations, but none that is deeper than the
 * longest abandoned branch.
 */
export function measureReorganisations(
  { events, plan }: Pick<Evidence, "events" | "plan">,
  { blocks, isCanonical }: ChainEvidence,
  window: Window,
) {
  const depths = foldReorganisations(events, blocks, window.closedSeq)
    .filter(({ t }) => t >= window.openedAt)
    .map(({ depth }) => depth);
  const links = withStreamed(events, blocks);
  const applied = foldApplied(events);
  const isInWindow = (id: HeaderId) => {
    const block = blocks.get(id);
    const [line] = applied.get(id)?.values() ?? [];
    const t = block ? slotStart(window, block.slot) : (line?.t ?? foldLeaders(events).get(id)?.at ?? window.openedAt);
    return t >= window.openedAt && t <= window.closedAt;
  };
  const lengths = new Map<HeaderId, number>();
  // Parents come before their children.
  for (const [id, { parent }] of links) if (!isCanonical(id)) lengths.set(id, 1 + (lengths.get(parent) ?? 0));
  const contested = [...Map.groupBy(links, ([, { height }]) => height).values()]
    .flatMap((rivals) => (rivals.length > 1 ? rivals.map(([id]) => id) : []))
    .filter(isInWindow);
  // A block that only its leader's log names may lie on any branch.
  const unplaced = [...foldLeaders(events).keys()].filter((id) => !links.has(id) && isInWindow(id));
  const nodes = plan.topology.nodes.length;
  const untold = [...contested, ...unplaced].reduce((count, id) => count + nodes - (applied.get(id)?.size ?? 0), 0);
  const longest =
    untold === 0
      ? 0
      : largest(
          contested.map((id) => lengths.get(id) ?? 0),
          0,
        ) + unplaced.length;
  const counted = (from: number, to: number): Measured => {
    const seen = depths.filter((depth) => depth >= from && depth <= to).length;
    // A reorganisation may have been deeper than it looked.
    const least = longest > to ? Math.max(0, seen - untold) : seen;
    return between(least, seen, longest >= from ? seen + 2 * untold : seen, "polled");
  };
  const deepest = largest(depths, 0);
  return {
    reorgsDepth1: counted(1, 1),
    reorgsDepth2: counted(2, 2),
    reorgsDeeper: counted(3, Infinity),
    deepestReorg: between(deepest, deepest, longest, "polled"),
  };
}
