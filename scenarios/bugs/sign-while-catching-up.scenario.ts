import { scenario } from "nomos-run";

const HEIGHT = 20;

/**
 * Clients ask new nodes for signatures while those nodes catch up. The wallet of `3ae4ba9f4` reads no block while it signs.
 * It can then take a block as final that it doesn't have yet, and panics with `WalletState at LIB must exist`.
 *
 * Each newcomer is one chance. A signature must take longer than the download of a few blocks, as a real proof does.
 */
export default scenario("sign-while-catching-up")
  .needs("real-nodes", "open-notes")
  .topologyWith((t) => t.validators(13).startedBySteps().stake(0, 1_000_000).securityParam(2).activeSlotCoeff(0.5))
  .steps(async ({ nodes: [leader, ...newcomers], expect, ctx }) => {
    await leader.start();
    await expect(leader).toReachHeight(HEIGHT);

    for (const node of newcomers) {
      await node.start();
      await expect(node).toBeOnline();
      await node.connect(leader);
      const body = { tx_hash: "00".repeat(32), pks: [node.feeKey] };
      while (node.chain().height < HEIGHT) {
        await node.post("/wallet/sign/zk", body);
        // Each request first brings the wallet up to date, so the wallet needs some time without one.
        await ctx.clock.sleep(30, ctx.signal);
      }
      await node.stop();
    }
  })
  .build();
