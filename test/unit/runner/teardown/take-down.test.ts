import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { takeDown } from "../../../../lib/runner/teardown/take-down.ts";
import { scratch } from "../../../support/program.ts";

test("taking down a run with a corrupt run.json reports the damaged file instead of an internal error", async (t) => {
  const folder = scratch(t);
  const at = join(folder, "run.json");
  writeFileSync(at, '{"v":1,');
  await assert.rejects(takeDown("no-such-run", folder, {}), { code: "NR-EVIDENCE-ALTERED", at });
});
