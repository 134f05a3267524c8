import { scenario } from "nomos-run";

/** The exact fee is enough, and one unit less is not. This needs logos nodes, because embedded ones charge no fees. */
export default scenario("exact-fee")
  .needs({ nodeKind: "logos" }, "open-notes")
  .topologyWith((t) => t.validators(1))
  .wallet("alice", { notes: [10_000] })
  .wallet("bob", { notes: [10_000] })
  .wallet("miser", { notes: [10_000] })
  .steps(async ({ wallets: { alice, bob, miser }, expect }) => {
    const short = await miser.pay(miser, 1_000, { fee: { shortBy: 1 } });
    const first = await alice.pay(alice, 1_000, { fee: "exact" });
    const second = await bob.pay(bob, 1_000, { fee: "exact" });
    expect(short.fee, "the miser's fee").toBe(first.fee - 1);

    await expect([first, second]).toBeIncluded();
    await expect(alice).toHaveBalance(10_000 - first.fee);
    await expect(bob).toHaveBalance(10_000 - second.fee);

    await expect(short).not.toBeIncluded({ staysFor: "30s" });
    await expect(short).not.toBePending({ within: "60s" });
    await expect(miser).toHaveBalance(10_000);
  })
  .build();
