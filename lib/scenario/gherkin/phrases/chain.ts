import { must } from "../../../core/errors.ts";
import type { StepNode } from "../../../workloads/steps/nodes/step-node.ts";
import { acting, type Phrase, planning } from "../phrase.ts";
import { within, wrongSentence } from "../sentence.ts";
import type { Stage } from "../stage.ts";

export const CHAIN_PHRASES: readonly Phrase[] = [
  acting("node {node} is at height {int} in {int} seconds", reachHeight),
  acting("node {node} alone reaches height {int} in {int} seconds", reachHeight),
  planning("I record node {node} height as {string}", (cast, node, name) => {
    cast.marks.add(`height ${name}`);
    return (stage) => stage.record(`height ${name}`, stage.node(node).chain().height);
  }),
  planning(
    "node {node} reaches {int} blocks beyond recorded height {string} in {int} seconds",
    (cast, node, blocks, name, seconds) => {
      const mark = cast.mark("height", name);
      return (stage) => reachHeight(stage, stage.node(node), must(stage.marks.get(mark), mark) + blocks, seconds);
    },
  ),
  acting("all nodes converged to within {int} blocks in {int} seconds", (stage, blocks, seconds) =>
    converge(stage, 0, blocks, seconds),
  ),
  acting("all nodes have at least {int} blocks and converged to within {int} blocks in {int} seconds", converge),
  acting("all nodes agree on LIB in {int} seconds", (stage, seconds) => shareFinalBlock(stage, 0, seconds)),
  acting("all nodes share the same LIB at or above height {int} in {int} seconds", shareFinalBlock),

  planning("the configured genesis time has not passed for {int} seconds", (cast, seconds) => {
    if (!cast.hasGenesisTime) {
      throw wrongSentence("the scenario sets no time of genesis", 'Add "the chain starts 60 seconds from now".');
    }
    return (stage) => stage.steps.expect(stage.all()).toAwaitGenesis({ staysFor: within(seconds).within });
  }),

  acting("I query cryptarchia info for all nodes", async (stage) => {
    for (const node of stage.all()) {
      const { height, tip, finalHeight, lib } = node.chain();
      stage.steps.record(`the chain of ${stage.nameOf(node)}`, { height, tip, finalHeight, lib });
    }
  }),
];

function reachHeight({ steps }: Stage, node: StepNode, height: number, seconds: number): Promise<void> {
  return steps.expect(node).toReachHeight(height, within(seconds));
}

function shareFinalBlock(stage: Stage, minHeight: number, seconds: number): Promise<void> {
  return stage.steps.expect(stage.all()).toShareFinalBlock({ minHeight, ...within(seconds) });
}

/**
 * Waits for the nodes to converge. Unlike `toBeWithinBlocks`, this requires every chain to contain the tip of the
 * shortest chain.
 */
function converge(stage: Stage, minHeight: number, blocks: number, seconds: number): Promise<void> {
  const nodes = stage.all();
  const look = () => {
    const chains = nodes.map((node) => ({ node, ...node.chain() }));
    const lowest = Math.min(...chains.map(({ height }) => height));
    const highest = Math.max(...chains.map(({ height }) => height));
    const branches = [...Map.groupBy(chains, (chain) => chain.blocks.find(({ height }) => height === lowest)?.id)];
    const behind = chains.filter(({ height }) => height < Math.max(minHeight, highest - blocks));
    const apart = branches.sort(([, a], [, b]) => b.length - a.length).slice(1);
    const wrong = behind.length > 0 ? behind : apart.flatMap(([, branch]) => branch);
    const names = wrong.map(({ node }) => stage.nameOf(node)).join(", ");
    const heights = lowest === highest ? `all are at height ${lowest}` : `their heights are ${lowest} to ${highest}`;
    const seen =
      wrong.length === 0 ? heights : `${heights}; ${behind.length > 0 ? "too low" : "on another branch"}: ${names}`;
    return { holds: wrong.length === 0, seen, nodes: wrong.map(({ node }) => node.name) };
  };
  const verb = `be on one chain at height ${minHeight} or more, at most ${blocks} apart`;
  return stage.steps.until({ subject: "all nodes", verb, nodes, look }, within(seconds));
}
