import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import test from "node:test";
import { fileURLToPath } from "node:url";
import { MAIN_PATH } from "../../support/marks.ts";

test("the tables in docs/background/judgement.md match the code", MAIN_PATH, () => {
  const script = fileURLToPath(new URL("../../../bench/judgement-tables.ts", import.meta.url));
  const { status, stderr } = spawnSync(process.execPath, [script, "--check"], { encoding: "utf8", timeout: 300_000 });
  assert.equal(status, 0, stderr);
});
