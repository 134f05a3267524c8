import { join } from "node:path";
import test from "node:test";
import { scenario } from "../../../lib/index.ts";
import { simulate } from "../../support/simulate.ts";
import { assertPassed } from "../../support/steps.ts";

test("embedded nodes continue the chain of a snapshot that version 0.1.0 saved", async () => {
  const later = scenario("later")
    .topologyWith((t) => t.validators(2))
    .wallet("alice", { notes: [500] })
    .wallet("bob")
    .fromSnapshot(join(import.meta.dirname, "../../batch/released/48b3128f/snapshot"))
    .steps(async ({ nodes, wallets: { alice, bob }, expect }) => {
      // Bob has only the money that he got before the snapshot.
      await expect(await bob.pay(alice, 20)).toBeIncluded();
      await expect(nodes).toReachHeight(12);
    });
  assertPassed(await simulate(later.build(), { seed: "fixture" }));
});
