import { scenario } from "nomos-run";

const ROOT_WINDOW = 12;

/** A private payment names a root of commitments. No block may include the payment once that root has expired. */
export default scenario("expired-root")
  .needs({ nodeKind: "logos" }, "private-notes")
  .topologyWith((t) => t.validators(2))
  .chainWith({ deploymentPatch: { eras: { 0: { cryptarchia: { root_window: ROOT_WINDOW } } } } })
  .wallet("alice", { notes: [1_000_000] })
  .wallet("bob", { notes: [1_000_000] })
  .steps(async ({ nodes: [node], wallets: { alice, bob }, expect }) => {
    // Each block adds the leader's reward to the commitments, and so replaces their root.
    const stale = await alice.prepare.pay(bob, 100);
    await expect(node).toAdvance(ROOT_WINDOW + 2);

    await stale.trySubmit();
    await expect(await bob.pay(alice, 100)).toBeIncluded();
    await expect(stale).not.toBeIncluded({ staysFor: { blocks: 5 } });
  })
  .build();
