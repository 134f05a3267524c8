import { getOrMake } from "../../../core/get-or-make.ts";
import { largest } from "../../../core/statistics/extremes.ts";
import type { HeaderId } from "../../chain/types.ts";
import { foldChain, type SeenEvent } from "./chain.ts";
import { Climb } from "./climb.ts";
import { shared } from "./shared.ts";

/** Blocks that were seen to become final. */
export interface FinalityEvidence {
  /**
   * One chain per node. If a node reverts final blocks, a second chain is recorded for it, so that the reversal shows
   * up as a conflict between the two.
   */
  readonly chains: readonly FinalChain[];
  /** Returns when a height was first at or below some node's LIB, in ms; undefined when it never was. */
  finalAt(height: number): number | undefined;
}

/** Follows every node's LIB over the stream, up to the event `untilSeq`. */
export const foldFinality = shared((events, untilSeq): FinalityEvidence => {
  const { blocks } = foldChain(events, untilSeq);
  const current = new Map<string, Map<number, HeaderId>>();
  const chains: FinalChain[] = [];
  const final = new Climb();
  const stopped = new Set<string>();
  let era = 0;
  for (const event of events) {
    if (event.seq > untilSeq) break;
    if (event.type === "node.ended") stopped.add(event.node);
    if (event.type === "node.started") stopped.delete(event.node);
    if (event.type === "node.restored") {
      // A restore may roll the network back, so only the nodes that keep running must keep their final blocks. Stopped
      // nodes report their final blocks anew when they start.
      era++;
      for (const node of stopped) current.delete(node);
      for (const [node, known] of current) {
        const kept = new Map(known);
        current.set(node, kept);
        chains.push({ node, era, blocks: kept });
      }
    }
    if (event.type !== "chain.view") continue;
    const known = current.get(event.node);
    const chain = known && agrees(known, blocks, event.lib) ? known : new Map<number, HeaderId>();
    if (chain !== known) {
      current.set(event.node, chain);
      chains.push({ node: event.node, ...(era > 0 && { era }), blocks: chain });
    }
    enter(chain, blocks, event.lib);
    const height = blocks.get(event.lib)?.height ?? event.libHeight;
    if (height !== null) final.add(height, event.t);
  }
  return { chains, finalAt: (height) => final.reachedAt(height) };
});

/** Returns whether the chain of the new LIB contains the blocks that the node finalised before. */
function agrees(
  chain: ReadonlyMap<number, HeaderId>,
  blocks: ReadonlyMap<HeaderId, SeenEvent>,
  lib: HeaderId,
): boolean {
  for (let block = blocks.get(lib); block; block = blocks.get(block.parent)) {
    const known = chain.get(block.height);
    if (known !== undefined) return known === block.block;
  }
  return true;
}

/** Records the LIB and its ancestors, down to the first one that is already recorded. */
function enter(chain: Map<number, HeaderId>, blocks: ReadonlyMap<HeaderId, SeenEvent>, lib: HeaderId): void {
  for (let block = blocks.get(lib); block && !chain.has(block.height); block = blocks.get(block.parent)) {
    chain.set(block.height, block.block);
  }
}

/** Blocks that one node was seen to finalise: ids by height. */
interface FinalChain {
  readonly node: string;
  /**
   * The number of restores from a snapshot, on any node, before this chain was recorded; absent if there were none. A
   * restore may roll back the network's final blocks.
   */
  readonly era?: number;
  readonly blocks: ReadonlyMap<number, HeaderId>;
}

/** The lowest height at which nodes have different final blocks. */
export interface Divergence {
  readonly height: number;
  /** The conflicting blocks with the nodes that finalised them, sorted by number of nodes and then by id. */
  readonly blocks: readonly { readonly id: HeaderId; readonly nodes: readonly string[] }[];
}

/**
 * Returns the lowest height at which two nodes have different final blocks, or null. Ignores heights that a node was
 * not seen to finalise.
 */
export function findDivergence(chains: readonly FinalChain[]): Divergence | null {
  return [...Map.groupBy(chains, ({ era }) => era).values()].flatMap((inEra) => divergenceIn(inEra) ?? [])[0] ?? null;
}

function divergenceIn(chains: readonly FinalChain[]): Divergence | null {
  const heights = new Set(chains.flatMap(({ blocks }) => [...blocks.keys()]));
  for (const height of [...heights].sort((a, b) => a - b)) {
    const holders = new Map<HeaderId, string[]>();
    for (const { node, blocks } of chains) {
      const id = blocks.get(height);
      if (id !== undefined) getOrMake(holders, id, () => []).push(node);
    }
    if (holders.size < 2) continue;
    const blocks = [...holders].map(([id, nodes]) => ({ id, nodes }));
    return { height, blocks: blocks.sort((a, b) => b.nodes.length - a.nodes.length || (a.id < b.id ? -1 : 1)) };
  }
  return null;
}

/** Returns the height of each chain's last final block, or 0 if it has none. */
export function finalHeights(chains: readonly FinalChain[]): readonly number[] {
  return chains.map(({ blocks }) => largest(blocks.keys(), 0));
}
