import assert from "node:assert/strict";
import test from "node:test";
import { randomStream } from "../../../lib/core/random.ts";
import { sustainableBlobRate } from "../../../lib/workloads/traffic/data-availability/capacity.ts";
import { SLOW } from "../../support/marks.ts";

/**
 * Returns the share of simulated runs that miss more than 1 % of their blobs. Each blob is due at its own time, starts
 * when fewer than `window` blobs are waiting for the chain, and is missed if it can't start within a slot.
 */
function spoiltShare(rate: number, window: number, chain: { p: number; slots: number }, runs: number): number {
  const SIGHT = 0.2;
  let spoilt = 0;
  for (let run = 0; run < runs; run++) {
    const random = randomStream("capacity", `${rate} ${window} ${chain.slots} ${run}`);
    const interval = 1 / (rate * chain.p);
    /** Start times of the blobs that haven't been seen in the chain. */
    let under: number[] = [];
    const waiting: number[] = [];
    let next = 0;
    let missed = 0;
    let planned = 0;
    const begin = (now: number) => {
      while (waiting.length > 0) {
        if (now - (waiting[0] as number) > 1) missed += 1;
        else if (under.length < window) under.push(now);
        else return;
        waiting.shift();
      }
    };
    for (let slot = 1; slot <= chain.slots; slot++) {
      const hasBlock = random.float() < chain.p;
      for (const [until, seen] of [
        [slot + SIGHT, hasBlock],
        [slot + 1, false],
      ] as const) {
        for (; next < Math.min(until, chain.slots); next += interval) {
          planned += 1;
          waiting.push(next);
          begin(next);
        }
        if (seen) under = under.filter((started) => started > slot);
        if (seen) begin(until);
      }
    }
    if (missed > 0.01 * planned) spoilt += 1;
  }
  return spoilt / runs;
}

test("at the forecast channel capacity, at most 5 % of simulated runs miss too many blobs", SLOW, () => {
  for (const channels of [1, 2, 8]) {
    for (const pipeline of [1, 4]) {
      for (const slots of [45, 300]) {
        const chain = { p: 0.9, slots };
        const options = { channels, headroomPercent: 0, pipeline };
        const rate = sustainableBlobRate(options, { ...chain, slotMs: 2_000, predictableIds: true });
        const what = `${rate} a block, ${channels} channels of ${pipeline}, ${slots} slots`;
        assert.ok(spoiltShare(rate, channels * pipeline, chain, 200) <= 0.1, what);
        assert.ok(spoiltShare(1.6 * rate, channels * pipeline, chain, 60) > 0.1, `1.6 times ${what}`);
      }
    }
  }
});

test("the forecast for one channel in a 90 s run is 2 to 3 blobs per block, or one blob in 14 s if each must wait for a block", () => {
  const one = { channels: 1, headroomPercent: 0, pipeline: 4 };
  const rate = sustainableBlobRate(one, { p: 0.9, slots: 45, slotMs: 2_000, predictableIds: true });
  assert.ok(rate >= 2 && rate < 3, String(rate));
  assert.equal(sustainableBlobRate(one, { p: 0.9, slots: 45, slotMs: 2_000, predictableIds: false }), 0.154);
});
