import assert from "node:assert/strict";
import test from "node:test";
import { scenario } from "../../lib/index.ts";
import { foldFaults } from "../../lib/model/evidence/folds/faults.ts";
import { runVirtually } from "../support/virtual-run.ts";

/** Runs partitions of 4 s at these times, in ms. Returns times relative to the start of the stage `drive`. */
async function partitionsAt(...times: readonly number[]) {
  const written = scenario("partitions")
    .topologyWith((t) => t.networkFull().validators(3))
    .enableNodeControl()
    .chaosWith((chaos) => {
      for (const at of times) chaos.partition({ at: `${at}ms`, for: "4s", targets: "validator-2" });
    })
    .withRunDuration("60s")
    .build();
  const { events } = await runVirtually(written, { seed: "partitions" });
  const from = events.find(({ type }) => type === "fault.planned")?.t ?? 0;
  const faults = foldFaults(events);
  return {
    started: faults.map(({ startedAt }) => Math.round((startedAt ?? Number.NaN) - from)),
    healed: faults.map(({ healedAt }) => Math.round((healedAt ?? Number.NaN) - from)),
    skipped: events.flatMap((event) => (event.type === "fault.skipped" ? event.fault : [])),
  };
}

test("a fault that is due just before the network has recovered waits for the recovery", async () => {
  const [recovered = 0] = (await partitionsAt(5_000)).healed;
  const { started, healed, skipped } = await partitionsAt(5_000, recovered - 10);
  assert.deepEqual(skipped, []);
  assert.equal(started[1], recovered);
  assert.ok(healed.every(Number.isFinite));
});

test("a fault is skipped if waiting would make it overlap the next one", async () => {
  const [recovered = 0] = (await partitionsAt(5_000)).healed;
  const { started, skipped } = await partitionsAt(5_000, recovered - 10, recovered + 3_995);
  assert.deepEqual(skipped, ["chaos 2"]);
  assert.equal(started[2], recovered + 3_995);
});
