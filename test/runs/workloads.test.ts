import assert from "node:assert/strict";
import test from "node:test";
import { scenario } from "../../lib/scenario/builder/scenario.ts";
import { runLocally } from "../support/local-cluster.ts";

test("a run on real processes includes every transaction and reads every blob back", async () => {
  const plan = scenario("processes")
    .topologyWith((t) => t.networkStar().validators(2).executors(1))
    .wallets(30)
    .transactionsWith((txs) => txs.rate(3))
    .daWith((da) => da.channelRate(2).blobRate(1))
    .withRunDuration("40s")
    .build();
  const run = await runLocally(plan, { seed: "processes", profile: "fast" });
  const metricsOf = (kind: string) => run.expectations.find((one) => one.kind === kind)?.figures ?? {};
  const transactions = metricsOf("transaction-inclusion");
  assert.ok(Number(transactions.accepted) > 0, run.why);
  assert.equal(transactions.includedPercent, 100);
  assert.equal(transactions.refused, 0);
  const blobs = metricsOf("data-availability");
  assert.equal(blobs.inscribed, blobs.channels);
  assert.equal(blobs.includedPercent, 100);
  assert.equal(blobs.readBack, blobs.included);
  assert.equal(run.verdict, "passed", run.why);
});
