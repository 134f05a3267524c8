import { scenario } from "nomos-run";

// A node claims the rewards for three of its blocks at the same time. It needs logos nodes.
export default scenario("leader-rewards")
  .needs({ nodeKind: "logos" }, "open-notes")
  .topologyWith((t) => t.validators(1).securityParam(6).activeSlotCoeff(0.5))
  .chainWith({ epoch: { stakeStabilization: 1, nonceBuffer: 1, nonceStabilization: 1 } })
  .steps(async ({ nodes: [node], expect }) => {
    await expect(node).toReachEpoch(2);
    const claims = await Promise.all([node.claimReward(), node.claimReward(), node.claimReward()]);
    expect(new Set(claims.map(({ id }) => id)).size, "the number of different claims").toBe(3);
    await expect(claims).toBeIncluded();
    expect(await claims[0].events(), "a claim's events").toMatchObject([{ type: "LeaderRewardClaimed" }]);
  })
  .build();
