import { scenario } from "nomos-run";

/** A node keeps its mempool over a restart. This needs logos nodes, because embedded ones keep it only in memory. */
export default scenario("pending-over-restart")
  .needs({ nodeKind: "logos" })
  .topologyWith((t) => t.validators(1).slotDuration("60s").activeSlotCoeff(0.6))
  .wallet("alice", { notes: [100_000] })
  .wallet("bob")
  .steps(async ({ nodes: [node], wallets: { alice, bob }, expect }) => {
    // A block has just come, so the next one is a minute away.
    await expect(node).toReachHeight(2);

    const payment = await alice.prepare.pay(bob, 100);
    await payment.submit();
    // The node saves its mempool in the background, a moment after it has answered.
    await expect(payment).toBePending({ staysFor: "5s" });

    await node.restart();
    await expect(payment).toBePending({ within: "30s" });
  })
  .build();
