import { scenario } from "nomos-run";

/** Two nodes provide Blend, and two edge nodes send their blocks through them. All end up on one chain. */
export default scenario("blend-edge-nodes")
  .needs("blend")
  .topologyWith((t) => t.validators(4).networkStar())
  .chainWith({ blend: { providers: 2 } })
  .steps(async ({ nodes, expect }) => {
    await expect(nodes).toBeWithinBlocks(1, { minHeight: 10 });
    await expect(nodes).toShareFinalBlock();
  })
  .build();
