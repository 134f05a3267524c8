import { getOrMake } from "../../../core/get-or-make.ts";
import { counted, names } from "../../../model/evidence/text.ts";
import type { NodeView } from "../../../model/feed.ts";
import { readWhole } from "../../../plan/read.ts";
import type { Check, WaitOptions } from "../check.ts";
import { argument } from "../failure.ts";
import type { Sight } from "../sight.ts";
import type { StepTools } from "../tools.ts";
import { allViews, eachView, finalHeight, nodesText, viewOf } from "./views.ts";

/** Options of a wait that compares nodes. */
export interface CompareOptions extends WaitOptions {
  /**
   * The height that the nodes must also reach. The default is 1, so that agreeing on the genesis block isn't enough.
   */
  readonly minHeight?: number;
}

/** Waits for the chains of nodes. */
export interface ChainWaits {
  /**
   * Waits until each node's chain has at least this height.
   * @example await expect(nodes).toReachHeight(10, { within: "60s" });
   */
  toReachHeight(height: number, options?: WaitOptions): Promise<void>;
  /**
   * Waits until each node's chain is this many blocks longer than it is now.
   * @example await expect(node).toAdvance(3);
   */
  toAdvance(blocks: number, options?: WaitOptions): Promise<void>;
  /**
   * Waits until each node has a final block at this height or above.
   * @example await expect(nodes).toFinalizeHeight(5);
   */
  toFinalizeHeight(height: number, options?: WaitOptions): Promise<void>;
  /**
   * Waits until all nodes have the same tip.
   * @example await expect(nodes).toShareTip();
   */
  toShareTip(options?: CompareOptions): Promise<void>;
  /**
   * Waits until all nodes have the same last final block, whose height must be at least `minHeight`.
   * @example await expect(nodes).toShareFinalBlock({ minHeight: 5 });
   */
  toShareFinalBlock(options?: CompareOptions): Promise<void>;
  /**
   * Waits until the chains of all nodes share a block that is at most this many blocks below the highest tip.
   * Each node must also reach the height in the option `minHeight`, which is 1 by default.
   * @example await expect(nodes).toBeWithinBlocks(2);
   */
  toBeWithinBlocks(blocks: number, options?: CompareOptions): Promise<void>;
}

/**
 * Nodes with different tips may need this many new blocks to agree: the first tells them what they missed, and the
 * others resolve ties between branches.
 */
const MEETING_BLOCKS = 4;

export function chainWaits(tools: StepTools, nodes: readonly string[], check: Check): ChainWaits {
  const { k } = tools.ctx.plan.consensus;
  const subject = nodesText(nodes);
  const heightOf = (name: string) => {
    const view = viewOf(tools, name);
    return "tip" in view ? view.height : 0;
  };
  // A node that is behind may learn what it missed only from the next block.
  const blocksUntil = (height: number) => Math.max(0, height - Math.min(...nodes.map(heightOf))) + 1;
  const at = ({ node, height }: NodeView) => `${node} is at height ${height}`;

  const compare = (
    verb: string,
    options: CompareOptions | undefined,
    look: (views: readonly NodeView[], minHeight: number) => Sight,
    depth = 0,
  ) => {
    const minHeight = argument(readWhole("minHeight", options?.minHeight ?? 1, 0));
    return check({
      subject,
      verb: minHeight > 1 ? `${verb} at height ${minHeight} or more` : verb,
      nodes,
      blocks: blocksUntil(minHeight + depth) + MEETING_BLOCKS + depth,
      options,
      ownOptions: ["minHeight"],
      look: () =>
        allViews(tools, nodes, (views) => {
          const sight = look(views, minHeight);
          return !sight.holds && haveSplit(tools, views) ? { ...sight, needs: "step" } : sight;
        }),
    });
  };

  return {
    toReachHeight(height, options) {
      argument(readWhole("toReachHeight", height, 0));
      const look = () =>
        eachView(tools, nodes, (view) => {
          const needs = finalHeight(tools, view) >= height ? "step" : undefined;
          return { holds: view.height >= height, seen: at(view), needs };
        });
      return check({ subject, verb: `reach height ${height}`, nodes, blocks: blocksUntil(height), options, look });
    },

    toAdvance(blocks, options) {
      argument(readWhole("toAdvance", blocks, 1));
      const first = new Map<string, number>();
      const look = () =>
        eachView(tools, nodes, (view) => {
          const from = getOrMake(first, view.node, () => view.height);
          return { holds: view.height >= from + blocks, seen: `${at(view)}, and began at ${from}` };
        });
      const verb = `advance by ${counted(blocks, "block")}`;
      return check({ subject, verb, nodes, blocks: blocks + 1, options, look });
    },

    toFinalizeHeight(height, options) {
      argument(readWhole("toFinalizeHeight", height, 0));
      const look = () =>
        eachView(tools, nodes, (view) => {
          const final = finalHeight(tools, view);
          const holds = final >= height;
          return { holds, seen: `${at(view)}, and final up to ${final}`, needs: holds ? "step" : undefined };
        });
      const verb = `finalize height ${height}`;
      return check({ subject, verb, nodes, blocks: blocksUntil(height + k), options, look });
    },

    toShareTip: (options) =>
      compare("share a tip", options, (views, minHeight) =>
        sharing(
          views.map(({ node, tip, height }) => ({ node, id: tip, height })),
          minHeight,
        ),
      ),

    toShareFinalBlock(options) {
      const finalOf = (view: NodeView) => ({ node: view.node, id: view.lib, height: finalHeight(tools, view) });
      return compare("share a final block", options, (views, least) => sharing(views.map(finalOf), least), k);
    },

    toBeWithinBlocks(blocks, options) {
      argument(readWhole("toBeWithinBlocks", blocks, 0));
      const verb = `be within ${counted(blocks, "block")} of each other`;
      return compare(verb, options, (views, minHeight) => near(tools, views, blocks, minHeight));
    },
  };
}

/** Returns true if the last final blocks of the nodes are on different branches, which no later block can join. */
function haveSplit({ ctx: { feed } }: StepTools, views: readonly NodeView[]): boolean {
  const finals = [...new Set(views.map(({ lib }) => lib))].flatMap((lib) => feed.block(lib) ?? []);
  const [highest, ...others] = finals.sort((a, b) => b.height - a.height);
  let block = highest;
  return others.some(({ id, height }) => {
    while (block && block.height > height) block = feed.block(block.parent);
    return block !== undefined && block.id !== id;
  });
}

/** Checks whether all nodes show the same block. The nodes that differ from the majority are blamed. */
function sharing(shown: readonly { node: string; id: string; height: number }[], minHeight: number): Sight {
  const groups = [...Map.groupBy(shown, ({ id }) => id).values()].sort((a, b) => b.length - a.length);
  const texts = groups.map((group) => {
    const block = `${group[0]?.id.slice(0, 8)} at height ${group[0]?.height}`;
    return `${nodesText(group.map(({ node }) => node))} ${group.length === 1 ? "has" : "have"} ${block}`;
  });
  const blamed = groups.length > 1 ? groups.slice(1).flat() : shown;
  return {
    holds: groups.length === 1 && shown.every(({ height }) => height >= minHeight),
    seen: texts.join(", "),
    nodes: blamed.map(({ node }) => node),
  };
}

/** Equal heights on different chains don't count, so distances are measured from the last block that all share. */
function near({ ctx: { feed } }: StepTools, views: readonly NodeView[], blocks: number, minHeight: number): Sight {
  const heights = views.map(({ height }) => height);
  const [lowest, highest] = [Math.min(...heights), Math.max(...heights)];
  const base = Math.max(0, highest - blocks);
  const ancestor = ({ tip }: NodeView) => {
    let block = feed.block(tip);
    while (block && block.height > base) block = feed.block(block.parent);
    return block?.id;
  };
  const behind = views.filter(({ height }) => height < Math.max(base, minHeight)).map(({ node }) => node);
  const span = lowest === highest ? `all are at height ${lowest}` : `their heights are ${lowest} to ${highest}`;
  if (behind.length > 0) return { holds: false, seen: `${span}; too low: ${names(behind)}`, nodes: behind };
  const branches = [...Map.groupBy(views, ancestor).values()].sort((a, b) => b.length - a.length);
  const apart = branches.slice(1).flatMap((branch) => branch.map(({ node }) => node));
  if (apart.length === 0) return { holds: true, seen: span };
  return { holds: false, seen: `${span}; on another branch: ${names(apart)}`, nodes: apart };
}
