import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { globSync } from "node:fs";
import { basename, join } from "node:path";
import test from "node:test";
import { ACTIONLINT, ZIZMOR } from "./actionlint.ts";

const cwd = join(import.meta.dirname, "../../..");

for (const [linter, ...flags] of [[ACTIONLINT], [ZIZMOR, "--offline", "--pedantic", "--strict-collection"]] as const) {
  test(`${basename(linter)} accepts this repository's workflows`, () => {
    const workflows = globSync(".github/workflows/*.yml", { cwd });
    assert.notDeepEqual(workflows, []);
    const { status, stdout, stderr } = spawnSync(linter, [...flags, ...workflows], { cwd, encoding: "utf8" });
    assert.equal(status, 0, stdout + stderr);
  });
}
