import { scenario } from "nomos-run";

/** Providers from the genesis prove their activity by themselves, so they stay declared and are paid. */
export default scenario("blend-providers-stay-active")
  .needs("blend", "epochs")
  // One node makes nearly all blocks. Behind Blend, two leaders would fork often, and forks lose proofs of activity.
  .topologyWith((t) => t.validators(2).securityParam(4).activeSlotCoeff(0.5).stake(0, 4_000_000))
  .chainWith({
    blend: { providers: 2, layers: 2, inactivityEpochs: 2 },
    epoch: { stakeStabilization: 1, nonceBuffer: 1, nonceStabilization: 1 },
  })
  .steps(async ({ nodes: [a, b], expect }) => {
    const declared = await a.declarations();
    expect(declared, "the declarations of the genesis").toHaveLength(2);
    const first = Math.max(...declared.map(({ activeEpoch }) => activeEpoch));
    const rewards = async () => (await a.blendBalance()) + (await b.blendBalance());
    const before = await rewards();

    await expect([a, b]).toReachEpoch(first + 4);
    // The ledger enters an epoch with its first block.
    await expect(a).toAdvance(1);

    const left = await a.declarations();
    expect(left.length, "the number of declarations").toBeGreaterThan(0);
    for (const { activeEpoch } of left) expect(activeEpoch, "a provider's active epoch").toBeGreaterThan(first);
    // An epoch's reward comes from its fees, and is paid two epochs later.
    await expect(rewards, "the providers' balance").toBeGreaterThan(before);
  })
  .build();
