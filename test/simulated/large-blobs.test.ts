import assert from "node:assert/strict";
import test from "node:test";
import { scenario } from "../../lib/scenario/builder/scenario.ts";
import { runVirtually } from "../support/virtual-run.ts";

test("large blobs are read back sequentially, and small ones concurrently", async () => {
  const moments = async (blobSize: number) => {
    const plan = scenario("blobs")
      .topologyWith((t) => t.networkFull().validators(2).executors(1))
      .daWith((da) => da.channelRate(1).blobRate(0.5).blobSize(blobSize))
      .withRunDuration("20s")
      .build();
    const { events, verdict, why } = await runVirtually(plan, { seed: "1" });
    assert.equal(verdict, "passed", why);
    const reads = events.filter((event) => event.type === "blob.read").map(({ t }) => t);
    assert.ok(reads.length >= 4, `${reads.length} blobs`);
    return new Set(reads).size / reads.length;
  };
  assert.equal(await moments(1_100_000), 1);
  assert.ok((await moments(248)) < 1);
});
