import assert from "node:assert/strict";
import { test } from "node:test";
import { families } from "../../../../lib/search/generate/families.ts";

const WHOLE = { index: 1, count: 1 };

test("only the later trials of a simulated search are grouped into families that share a seed", () => {
  assert.deepEqual([...families(43, true, WHOLE)].slice(31), [[32], [33, 34, 35, 36, 37, 38, 39, 40], [41, 42, 43]]);
  assert.equal([...families(43, false, WHOLE)].length, 43);
});

test("the shards of a search together generate the same families of trials as an unsharded search", () => {
  for (const count of [2, 3, 7, 50]) {
    const parts = Array.from({ length: count }, (_, i) => [...families(101, true, { index: i + 1, count })]);
    const sorted = parts.flat().sort(([a = 0], [b = 0]) => a - b);
    assert.deepEqual(sorted, [...families(101, true, WHOLE)]);
  }
});
