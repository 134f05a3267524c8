import assert from "node:assert/strict";
import test from "node:test";
import { killSeries } from "../../../process/host/guardian/harness.ts";
import { MAIN_PATH } from "../../../support/marks.ts";
import { repeats } from "../../../support/repeats.ts";

const KILLS = repeats({ few: 6, usual: 24, thorough: 100 });

test(`${KILLS} runners killed at random moments leave nothing behind`, MAIN_PATH, async (t) => {
  const seed = "kill-series";
  const { booted, usualMs, slowestMs } = await killSeries({ count: KILLS, parallel: 6, seed });
  t.diagnostic(`${booted} of ${KILLS} had booted; the slowest clean-up took ${slowestMs.toFixed(0)} ms`);
  assert.ok(usualMs < 5_000, `half of the clean-ups took ${usualMs.toFixed(0)} ms or longer`);
  assert.ok(booted >= 0.3 * KILLS, `only ${booted} of ${KILLS} were killed after their boot`);
});
