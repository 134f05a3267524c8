import assert from "node:assert/strict";
import test from "node:test";
import { scratch } from "../../../support/program.ts";
import { unstableParts } from "../support/builds.ts";

// test/soak/reproducible-builds.ts compiles more often, and compares whole releases.
test("V8 produces identical code caches in two builds of the same program", async (t) => {
  assert.deepEqual(await unstableParts(scratch(t), 2), []);
});
