/** Builds the same sources again and again. Needs what the tests in test/needs/release need. */

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { release, unstableParts } from "../needs/release/support/builds.ts";
import { scratch } from "../support/program.ts";

const TIMES = 12;

test(`V8 produces identical code caches in ${TIMES} builds of the same program`, async (t) => {
  assert.deepEqual(await unstableParts(scratch(t), TIMES), []);
});

test("a release is byte-for-byte identical wherever it is built", (t) => {
  const lab = scratch(t);
  const [one, other] = [release(join(lab, "one")), release(join(lab, "another/place"))];
  const names = readdirSync(one).toSorted();
  assert.ok(names.includes("SHA256SUMS"));
  assert.deepEqual(readdirSync(other).toSorted(), names);
  for (const name of names) assert.ok(readFileSync(join(one, name)).equals(readFileSync(join(other, name))), name);
});
