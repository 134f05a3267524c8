import { scenario } from "nomos-run";

/** All nodes start again from the saved state of one. The wallets have their notes, and can pay again. */
export default scenario("snapshot-of-payments")
  .topologyWith((t) => t.validators(4).networkChain())
  .wallet("alice", { notes: [1_000_000] })
  .wallet("bob")
  .wallet("carol")
  .wallet("dave")
  .steps(async ({ nodes, wallets: { alice, bob, carol, dave }, expect, snapshots }) => {
    const [first] = nodes;
    const others = [bob, carol, dave];
    await alice.split(10, 50_000);
    await expect(alice).toHaveNotes(11);
    for (const wallet of others) await alice.pay(wallet, 1_000);
    await expect(others).toHaveNotes(1);
    await expect(nodes).toShareTip({ minHeight: 5 });

    await Promise.all(nodes.map((node) => node.stop()));
    const saved = await snapshots.save("paid");
    for (const node of nodes) await node.restore(saved.of(first));
    for (const node of nodes) await node.start();
    await expect(nodes).toReachHeight(5, { within: "30s" });
    await expect(alice).toHaveNotes(11);
    await expect(others).toHaveNotes(1);

    for (const wallet of others) await alice.pay(wallet, 1_000);
    await expect(others).toHaveNotes(2);
  })
  .build();
