import { scenario } from "nomos-run";

export default scenario("save")
  .topologyWith((t) => t.validators(2))
  .wallet("alice", { notes: [500] })
  .wallet("bob")
  .steps(async ({ nodes, wallets: { alice, bob }, expect, snapshots }) => {
    await expect(await alice.pay(bob, 70)).toBeIncluded();
    await expect(nodes).toReachHeight(8);
    await snapshots.save("paid", { to: "snapshot" });
  })
  .build();
