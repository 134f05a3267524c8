import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { resolve } from "node:path";
import test from "node:test";
import { MAIN_PATH } from "../../support/marks.ts";

test("generated files match the code", MAIN_PATH, () => {
  const script = resolve(import.meta.dirname, "../../../scripts/generate.ts");
  const { status, stdout, stderr } = spawnSync(process.execPath, [script, "--check"], { encoding: "utf8" });
  assert.equal(status, 0, stdout + stderr);
});
