import type { Cluster } from "../../model/backend/cluster.ts";
import type { RunEvent } from "../../model/events/events.ts";
import { groupsNow } from "../../model/evidence/folds/peering.ts";
import type { BlockFeed } from "../../model/feed.ts";
import type { Plan } from "../../model/plan.ts";

/** The longest chain among the nodes that a given node can reach. */
export interface CommonChain {
  /** The chain's height when `commonChains` was called. */
  readonly from: number;
  /** Returns true if the chain now contains this block. */
  has(block: string): boolean;
}

interface Network {
  readonly plan: Plan;
  readonly cluster: Cluster;
  readonly feed: BlockFeed;
  readonly events: readonly RunEvent[];
}

/** Returns the chain that each node must follow. If steps have partitioned the network, each partition has its own. */
export function commonChains({ plan, cluster, feed, events }: Network): (node: string) => CommonChain {
  const whole: CommonChain = { from: feed.head().height, has: (block) => feed.isCanonical(block) };
  if (!events.some(({ type }) => type === "node.dialled")) return () => whole;
  const running = cluster.running().map(({ planned }) => planned);
  const groups = groupsNow(events, plan, running).map((group) => group.map(({ name }) => name));
  if (groups.length === 1) return () => whole;
  const chains = groups.map((names) => ({ names, chain: chainAmong(feed, names) }));
  return (node) => chains.find(({ names }) => names.includes(node))?.chain ?? whole;
}

function chainAmong(feed: BlockFeed, names: readonly string[]): CommonChain {
  const head = () => {
    const views = feed.views().filter(({ node }) => names.includes(node));
    const [longest] = views.sort((a, b) => b.height - a.height || (a.tip < b.tip ? -1 : 1));
    return longest && feed.block(longest.tip);
  };
  return {
    from: head()?.height ?? 0,
    has(id) {
      for (let block = head(); block; block = feed.block(block.parent)) if (block.id === id) return true;
      return false;
    },
  };
}
