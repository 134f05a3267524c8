import { scenario } from "nomos-run";

/** Nodes join one after another, and each downloads the chain from the one before it. */
export default scenario("initial-download")
  .topologyWith((t) => t.validators(5).startedBySteps().securityParam(30).activeSlotCoeff(0.5))
  .steps(async ({ nodes: [a, companion, b, c, d], expect }) => {
    await a.start();
    await companion.start({ peers: [a] });

    for (const [node, source, height] of [
      [b, a, 1],
      [c, b, 2],
      [d, c, 3],
    ] as const) {
      await expect(source).toReachHeight(height);
      await node.start({ downloadFrom: [source] });
      await expect(node).toBeOnline({ within: "30s" });
    }

    await expect([a, companion, b, c, d]).toReachHeight(4);
    await expect([a, companion, b, c, d]).toBeWithinBlocks(1);
  })
  .build();
