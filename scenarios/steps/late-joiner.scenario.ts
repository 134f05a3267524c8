import { scenario } from "nomos-run";

/** A node joins a running network. A payment that it is given reaches a node that it never dialled. */
export default scenario("late-joiner")
  .topologyWith((t) => t.validators(3).startedBySteps())
  .wallet("alice", { notes: [100_000, 100_000] })
  .wallet("bob")
  .steps(async ({ nodes: [a, b, c], wallets: { alice, bob }, expect }) => {
    await a.start();
    await b.start({ peers: [a] });
    await expect([a, b]).toReachHeight(5);

    await c.start({ peers: [a] });
    const payment = await alice.pay(bob, 10, { via: c });

    await expect(payment).toBeIncluded({ on: b });
    await expect(bob).toHaveBalance(10);
  })
  .build();
