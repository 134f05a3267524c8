import { scenario } from "nomos-run";

/** The hub stops. A leaf restarts with the other leaf's address on its command line, and follows that one. */
export default scenario("restart-with-arguments")
  .needs({ nodeKind: "logos" })
  // The last node has almost no stake, so its chain grows only while it has a peer.
  .topologyWith((t) => t.validators(3).startedBySteps().stake(2, 1).securityParam(30).activeSlotCoeff(0.5))
  .steps(async ({ nodes: [hub, b, c], expect }) => {
    await hub.start();
    await b.start({ peers: [hub] });
    await c.start({ peers: [hub] });
    await expect([hub, b, c]).toReachHeight(2);

    await hub.stop();
    await c.restart({ args: ["--net-initial-peers", b.address] });
    await expect(c).toAdvance(2, { within: "2m" });
    await expect([b, c]).toShareTip({ within: "2m" });
  })
  .build();
