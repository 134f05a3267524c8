import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { it, type TestContext } from "node:test";
import { pathToFileURL } from "node:url";
import { waitFor } from "../../../lib/core/wait.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { markedProcesses } from "../../support/chain-fixture.ts";
import { nomosRun, readReport, scratch } from "../../support/program.ts";

const EXAMPLES = resolve(import.meta.dirname, "../../../examples");

/**
 * Exports the example as a user does, and installs its packages. The installed nomos-run package only re-exports the
 * checkout's library.
 */
async function example(t: TestContext): Promise<string> {
  const cwd = scratch(t);
  assert.equal((await nomosRun(t, ["docs", "examples/vitest", "--to", "."], { cwd })).code, 0);
  const copy = join(cwd, "examples/vitest");
  const modules = join(copy, "node_modules");
  mkdirSync(join(modules, "nomos-run"), { recursive: true });
  mkdirSync(join(modules, "@types"));
  for (const name of [".bin", "vitest"]) symlinkSync(join(EXAMPLES, "vitest/node_modules", name), join(modules, name));
  symlinkSync(resolve(EXAMPLES, "../node_modules/@types/node"), join(modules, "@types/node"));
  const library = pathToFileURL(resolve(EXAMPLES, "../lib/index.ts"));
  writeFileSync(join(modules, "nomos-run/index.js"), `export * from "${library.href}";`);
  writeFileSync(join(modules, "nomos-run/package.json"), JSON.stringify({ type: "module", exports: "./index.js" }));
  return copy;
}

/** Checks the example against the declarations that users get. With the sources, tsc would check all of lib again. */
async function assertCompiles(t: TestContext, cwd: string): Promise<void> {
  const kit = scratch(t);
  const init = await nomosRun(t, ["init"], { cwd: kit });
  assert.equal(init.code, 0, init.stderr);
  const paths = { "nomos-run": [join(kit, ".nomos/node_modules/nomos-run/lib/index.d.ts")] };
  writeFileSync(join(cwd, "declared.json"), JSON.stringify({ extends: "./tsconfig.json", compilerOptions: { paths } }));
  const tsc = resolve(EXAMPLES, "../node_modules/.bin/tsc");
  const types = spawnSync(tsc, ["-p", "declared.json", "--checkers", "1"], { cwd, encoding: "utf8" });
  assert.equal(types.status, 0, types.stdout);
}

const runsIn = (folder: string): string[] => {
  try {
    return readdirSync(join(folder, ".nomos-run/runs"));
  } catch {
    // Nothing has run there yet.
    return [];
  }
};

it("the vitest example compiles, passes and leaves nothing behind", async (t) => {
  const cwd = await example(t);
  await assertCompiles(t, cwd);
  const { status, stdout, stderr } = spawnSync(
    join(cwd, "node_modules/.bin/vitest"),
    ["run", "--reporter=json", "--outputFile=report.json"],
    {
      cwd,
      encoding: "utf8",
    },
  );
  assert.equal(status, 0, stdout + stderr);
  const told = JSON.parse(readFileSync(join(cwd, "report.json"), "utf8")) as { numPassedTests: number };
  assert.equal(told.numPassedTests, 1);
  const [runId = ""] = runsIn(cwd);
  const { inventory } = readReport(join(cwd, ".nomos-run/runs", runId));
  // Five resources: the processes of three nodes, one more for a node's second start, and the reservation of their
  // addresses.
  assert.deepEqual([inventory.created, inventory.removed], [5, 5]);
  assert.deepEqual(markedProcesses(runId), []);
});

it("killing vitest during a test leaves no node running", async (t) => {
  const cwd = await example(t);
  const vitest = spawn(join(cwd, "node_modules/.bin/vitest"), ["run"], { cwd, stdio: "ignore", detached: true });
  const group = -(vitest.pid ?? 0);
  const seen = (what: string, done: (lines: readonly string[]) => boolean) =>
    waitFor({
      clock: systemClock,
      what,
      timeoutMs: 90_000,
      intervalMs: 50,
      look() {
        const [runId] = runsIn(cwd);
        const lines = runId === undefined ? [] : markedProcesses(runId);
        return done(lines) ? { done: true, value: runId } : { done: false, seen: lines.join("; ") };
      },
    });
  await seen("the network", (lines) => lines.length >= 4);
  process.kill(group, "SIGKILL");
  await seen("all of the run's processes to exit", (lines) => lines.length === 0);
});
