import assert from "node:assert/strict";
import test from "node:test";
import { binomialAtMost } from "../../../lib/core/statistics/binomial.ts";
import { SLOW } from "../../support/marks.ts";
import { repeats } from "../../support/repeats.ts";
import { caughtOf, HALF_SPEED, healthySeries, STALLED } from "./series.ts";

test("healthy networks of all sizes pass, and make as many blocks as forecast", SLOW, async () => {
  // Twelve runs try each number of validators with each number of wallets.
  const wanted = repeats({ usual: 12, thorough: 40 });
  const { runs, alarms, blocks, expected, sigma } = await healthySeries(wanted, "healthy");
  assert.equal(runs, wanted);
  assert.deepEqual(alarms, []);
  assert.ok(Math.abs(blocks - expected) < 3 * sigma, `${blocks} blocks, ${expected} expected, sigma ${sigma}`);
});

test("the liveness check detects a chain at half speed as often as its stated power predicts", SLOW, async () => {
  const runs = repeats({ usual: 4, thorough: 10 });
  const { caught, power } = await caughtOf(runs, "half", HALF_SPEED);
  assert.ok(power >= 0.95, `stated power ${power}`);
  assert.ok(binomialAtMost(runs, power, caught) > 1e-3, `${caught} of ${runs} caught at a power of ${power}`);
});

test("the liveness check always detects a stalled chain", async () => {
  const runs = repeats({ few: 1, usual: 2, thorough: 5 });
  assert.equal((await caughtOf(runs, "stalled", STALLED)).caught, runs);
});
