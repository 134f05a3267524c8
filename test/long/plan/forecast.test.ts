import assert from "node:assert/strict";
import test from "node:test";
import { type Duration, scenario } from "../../../lib/index.ts";
import { settleSlots } from "../../../lib/plan/forecast.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import {
  channelsFor,
  channelsOpened,
  sustainableBlobRate,
} from "../../../lib/workloads/traffic/data-availability/capacity.ts";
import { sustainableTxRate, usersFor } from "../../../lib/workloads/traffic/transactions/load.ts";
import { shippedPlan } from "../../support/scenario-file.ts";
import { simulate } from "../../support/simulate.ts";
import { registry } from "../../unit/plan/registry.ts";

const chaos = await shippedPlan("chaos");

test("the forecast for the chaos scenario has the expected values", () => {
  const { forecast } = resolve(chaos, { drawnSeed: "7" }, registry);
  assert.ok(Math.abs(forecast.p - 0.9) < 1e-9);
  assert.ok(Math.abs(forecast.blockIntervalMs - 2_000 / 0.9) < 1e-6);
  assert.deepEqual(
    [forecast.driveSlots, forecast.settleSlots, forecast.windowSlots, forecast.minimumBlocks],
    [45, 17, 61, 41],
  );
  assert.ok(Math.abs(forecast.expectedBlocks - 61 * 0.9) < 1e-6);
  assert.ok(forecast.powerAtHalfSpeed > 0.999);
  assert.equal(forecast.shortestWindowSlots, 38);
  assert.ok(forecast.naturalConflict < 1e-15);
});

test("the settle stage waits for finality only if a workload or expectation needs it", () => {
  const quiet = scenario("quiet").topologyWith((t) => t.validators(2));
  const { forecast } = resolve(quiet.build(), { drawnSeed: "7" }, registry);
  assert.deepEqual([forecast.driveSlots, forecast.settleSlots, forecast.windowSlots], [30, 17, 46]);
  const { forecast: bare } = resolve(quiet.without("agreement").build(), { drawnSeed: "7" }, registry);
  assert.deepEqual([bare.driveSlots, bare.settleSlots, bare.windowSlots], [30, 0, 29]);
});

test("the run duration that the fair-share warning suggests is long enough", async () => {
  const lasting = (duration: Duration) =>
    scenario("shares")
      .topologyWith((t) => t.networkFull().validators(4))
      .expectFairShare()
      .withRunDuration(duration)
      .build();
  const { warnings } = resolve(lasting("60s"), { drawnSeed: "7" }, registry);
  const [, advised] = /^Use a run of (\d+s) or more/.exec(warnings[0]?.hint ?? "") ?? [];
  assert.ok(advised, JSON.stringify(warnings));
  const { report } = await simulate(lasting(advised as Duration), { seed: "7" });
  assert.equal(report.verdict, "passed", report.why);
});

test("the liveness forecast uses the limits configured in the plan", () => {
  const lax = scenario("lax")
    .topologyWith((t) => t.validators(2))
    .expect("liveness", { power: 0.5, falseAlarm: 0.01 })
    .build();
  const { forecast } = resolve(lax, { drawnSeed: "7" }, registry);
  assert.ok(forecast.shortestWindowSlots < 20);
});

test("the settle stage lasts (k + 2) / p slots plus three standard deviations", () => {
  assert.equal(settleSlots(10, 1), 12);
  assert.equal(settleSlots(10, 0.9), Math.ceil((12 + 3 * Math.sqrt(1.2)) / 0.9));
  assert.equal(settleSlots(40, 0.9), 54);
});

test("the forecast computes the capacity of wallets and channels, and how many a given rate needs", () => {
  assert.equal(sustainableTxRate(20), 20 / 3);
  for (const rate of [0.1, 1, 5, 6.67]) {
    assert.ok(sustainableTxRate(usersFor(rate)) >= rate);
    assert.ok(sustainableTxRate(usersFor(rate) - 1) < rate);
  }
  for (const predictableIds of [true, false]) {
    const chain = { p: 0.9, slots: 45, slotMs: 2_000, predictableIds };
    for (const headroomPercent of [0, 20, 150]) {
      for (const blobRate of [0.2, 3, 17, 100]) {
        const options = { channels: 1, headroomPercent, blobRate, blobSize: 248, pipeline: 4 };
        const channels = channelsFor(options, chain);
        assert.ok(sustainableBlobRate({ ...options, channels }, chain) >= blobRate);
        if (channels > 1) assert.ok(sustainableBlobRate({ ...options, channels: channels - 1 }, chain) < blobRate);
      }
    }
  }
  assert.equal(channelsOpened({ channels: 1, headroomPercent: 20 }), 2);
  assert.equal(channelsOpened({ channels: 10, headroomPercent: 0 }), 10);
});
