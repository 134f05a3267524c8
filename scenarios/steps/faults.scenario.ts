import { scenario } from "nomos-run";

/** A node that is cut off falls behind, and catches up afterwards. */
export default scenario("faults-as-steps")
  .topologyWith((t) => t.validators(3).networkFull().securityParam(30))
  .allowFaults("partition")
  .steps(async ({ nodes: [a, b, c], expect, faults }) => {
    await expect([a, b, c]).toShareTip({ minHeight: 2 });

    await faults.partition({ targets: c }, async () => {
      await expect([a, b]).toAdvance(2);
      await expect([a, c]).not.toShareTip();
    });
    await expect([a, b, c]).toShareTip();

    await faults.kill({ targets: b, for: "5s" });
    await expect([a, b, c]).toBeWithinBlocks(1);
  })
  .build();
