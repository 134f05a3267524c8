import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import test, { type TestContext } from "node:test";
import { denoAlone, UNDER_DENO } from "../../support/deno.ts";
import { scenario, scratch } from "../../support/program.ts";

/** Runs the sources under Deno with only these permissions. */
function allowed(t: TestContext, permissions: readonly string[], args: readonly string[]) {
  const cwd = scratch(t);
  const [deno, , , cli] = UNDER_DENO;
  const line = ["run", "--no-prompt", ...permissions, cli, ...args];
  const { status, stdout, stderr } = spawnSync(deno, line, { cwd, env: denoAlone(cwd), encoding: "utf8" });
  return { status, said: stdout + stderr };
}

const ENOUGH_TO_PLAN = ["--allow-env", "--allow-read", "--allow-sys", "--allow-write"];

for (const [i, flag] of ENOUGH_TO_PLAN.entries()) {
  test(`if Deno runs without ${flag}, the error names that flag`, (t) => {
    const { status, said } = allowed(t, ENOUGH_TO_PLAN.slice(0, i), ["plan", scenario("smoke")]);
    assert.equal(status, 3, said);
    assert.match(said, /^error NR-HOST-PERMISSION: Deno denied a permission: Requires \w+ access/);
    assert.match(said, new RegExp(`\\n {2}Run it with ${flag}, or with -A: a run needs all permissions\\.\\n$`));
  });
}

test("a run reports a clear error if Deno denies permission to list processes", (t) => {
  const { status, said } = allowed(t, ENOUGH_TO_PLAN, ["run", scenario("smoke")]);
  assert.equal(status, 3, said);
  assert.match(said, /error NR-HOST-PERMISSION in preflight: Deno denied a permission:/);
  assert.match(said, /Run it with --allow-\w+, or with -A/);
});
