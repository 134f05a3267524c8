import { scenario } from "nomos-run";

/** Two groups grow separate chains, until one more node connects to both. */
export default scenario("two-chains-meet")
  // One group must give up its whole chain, so no block may be final before they meet.
  .topologyWith((t) => t.validators(8).startedBySteps().securityParam(100).activeSlotCoeff(0.5))
  // The founders hold most of the stake, so both chains grow soon.
  .topologyWith((t) => t.stake(0, 10_000).stake(4, 5_000))
  .steps(async ({ nodes: [a1, companion, a2, a3, b1, b2, b3, bridge], expect }) => {
    await a1.start();
    await companion.start({ peers: [a1] });
    await expect(a1).toReachHeight(1);
    await a2.start({ peers: [a1] });
    await a3.start({ peers: [a2] });
    await expect(a1).toReachHeight(3);

    await b1.start();
    await b2.start({ peers: [b1] });
    await b3.start({ peers: [b2] });
    await expect(b1).toReachHeight(1);
    await expect([a1, b1]).not.toShareTip();

    await bridge.start({ peers: [a3, b3] });
    await expect([a1, companion, a2, a3, b1, b2, b3, bridge]).toBeWithinBlocks(1, { minHeight: 5 });
  })
  .build();
