/** A trial that is stuck in an endless loop must not outlive its search. */
import assert from "node:assert/strict";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { eventually } from "../support/eventually.ts";
import { nomosRun, scratch, start } from "../support/program.ts";
import { writeBuggy, writeStuck } from "../support/search.ts";

for (const signal of ["SIGINT", "SIGKILL"] as const) {
  test(`a stuck worker ends after its search gets ${signal}`, async (t) => {
    const cwd = scratch(t);
    const { child, finished } = start(t, ["explore", writeStuck(cwd), "--jobs", "1"], { cwd });
    await eventually("the loop", () => assert.ok(existsSync(join(cwd, "stuck"))));
    child.kill(signal);
    const stat = `/proc/${readFileSync(join(cwd, "stuck"), "utf8")}/stat`;
    await eventually("its end", () => assert.ok(!existsSync(stat) || readFileSync(stat, "utf8").includes(") Z ")));
    const { stdout } = await finished;
    if (signal === "SIGINT") assert.match(stdout, /first error +trial 1: a run didn't end when it was told to/);
  });
}

test("a search ends soon after its time budget even if a saved scenario hangs", { timeout: 300_000 }, async (t) => {
  const cwd = scratch(t);
  mkdirSync(join(cwd, "bug.failures"));
  writeStuck(join(cwd, "bug.failures"));
  const file = writeBuggy(cwd, { kind: "panic-in-task" }, 3);
  const { code, stdout } = await nomosRun(t, ["explore", file, "--budget", "1s", "--jobs", "1"], { cwd });
  assert.equal(code, 3, stdout);
  assert.match(stdout, /stuck\.scenario\.ts: .*endless\s+loop/s);
});
