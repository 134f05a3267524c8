import { scenario } from "nomos-run";

/** Two nodes start before the genesis and wait for it. A third starts after the first block. All get one chain. */
export default scenario("delayed-genesis")
  .topologyWith((t) => t.validators(3).startedBySteps())
  .chainWith({ genesisIn: "60s" })
  .steps(async ({ nodes: [a, b, c], expect }) => {
    await a.start();
    await b.start({ peers: [a] });
    await expect([a, b]).toAwaitGenesis({ staysFor: "40s" });

    await expect(a).toReachHeight(1);
    await c.start({ peers: [a] });
    await expect([a, b, c]).toShareTip({ minHeight: 2 });
  })
  .build();
