import assert from "node:assert/strict";
import { test } from "node:test";
import { RepeatTime } from "../../../../lib/search/explore/repeat-time.ts";

test("a repeat that will probably give a finding still fits after other repeats have used their share", () => {
  const time = new RepeatTime();
  time.spend("more", 240);
  assert.deepEqual([time.fits("alone", 20, 1_000), time.fits("strict", 200, 1_000)], [false, true]);
});

test("only the first repeat that will probably give a finding may exceed its share", () => {
  const time = new RepeatTime();
  assert.equal(time.fits("strict", 400, 1_000), true);
  time.spend("strict", 400);
  assert.deepEqual([time.fits("strict", 1, 1_000), time.fits("more", 250, 1_000)], [false, true]);
});

test("less urgent repeats wait until trials have had their share of the elapsed time", () => {
  const time = new RepeatTime();
  time.spend("calm", 100);
  assert.deepEqual([time.isDue("more", 300), time.isDue("more", 400), time.isDue("strict", 0)], [false, true, true]);
});
