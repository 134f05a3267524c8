import { acting, onLogos, type Phrase, planning, skipping } from "../phrase.ts";
import { wrongSentence } from "../sentence.ts";
import type { Stage } from "../stage.ts";

const BURSTS = "it measures bursts of transactions that the node's Rust harness proves by itself";

/** Step definitions that record what a network does, for a person to study. */
export const DIAGNOSTIC_PHRASES: readonly Phrase[] = [
  acting("I log diagnostic outage summary", async (stage) => {
    const stopped = stage.steps.nodes.filter((node) => !node.shouldRun);
    stage.steps.record(
      "the nodes that are down",
      stopped.map((node) => stage.nameOf(node)),
    );
  }),
  ...onLogos(
    acting("I log diagnostic identities", async (stage) => {
      for (const node of stage.all()) {
        stage.steps.record(stage.nameOf(node), { peerId: node.peerId, blendAddress: node.blendAddress });
      }
    }),
    planning("I observe {int} epoch transitions on node {node}", (_, count, node) => {
      if (count === 0) throw wrongSentence("nothing can be seen in 0 transitions", "Write 1 or more.");
      return (stage) => observe(stage, node, count);
    }),
  ),
  skipping("I record mempool pending counts for {string} workload at {string}", BURSTS),
];

async function observe(stage: Stage, name: string, count: number): Promise<void> {
  const node = stage.node(name);
  const first = await node.epoch();
  for (let epoch = first + 1; epoch <= first + count; epoch++) {
    await stage.steps.expect(node).toReachEpoch(epoch);
    const { height, finalHeight, blocks } = node.chain();
    stage.steps.record(`the chain of ${name} in epoch ${epoch}`, { height, finalHeight, slot: blocks.at(-1)?.slot });
  }
}
