import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { describe, type TestContext } from "node:test";
import { runTestFiles } from "../../../../scripts/lib/run-test-files.ts";
import { scratch } from "../../../support/program.ts";

function fileWith(t: TestContext, text: string): string {
  const file = join(scratch(t), "a.test.mjs");
  writeFileSync(file, `import test from "node:test";\n${text}`);
  return file;
}

const ENDLESS = {
  "a timer that nothing clears": 'test("last", () => void setInterval(() => undefined, 1_000));',
  "a test that waits forever, and ignores SIGTERM":
    'process.on("SIGTERM", () => undefined); test("last", () => new Promise(() => setInterval(() => undefined, 1_000)));',
  "a test that blocks the event loop": 'test("last", () => { for (;;); });',
  "a child process that never exits":
    'import { spawnSync } from "node:child_process"; test("last", () => void spawnSync("sleep", ["600"]));',
};

describe("the time limit", { concurrency: true, timeout: 120_000 }, () => {
  for (const [what, text] of Object.entries(ENDLESS)) {
    test(`kills a test file with ${what}`, async (t) => {
      const file = fileWith(t, `test("first", () => undefined);\n${text}`);
      // On a slow machine, the file may not reach its last test within the first limit.
      for (const limitMs of [5_000, 15_000, 45_000]) {
        const { failures } = await runTestFiles([file], { limitMs });
        const [failure = "none", ...others] = failures;
        assert.deepEqual(others, []);
        assert.ok(failure.startsWith(`${file} did not end within ${limitMs / 1_000} s; the last test was: `), failure);
        if (failure.endsWith(": last")) return;
      }
      assert.fail("the file didn't reach its last test");
    });
  }
});

test("finishes even if a leftover process keeps stderr open", { timeout: 60_000 }, (t) => {
  const file = fileWith(
    t,
    `import { spawn } from "node:child_process";
const stdio = ["ignore", "ignore", "inherit"];
test("good", () => spawn("sleep", ["60"], { detached: true, stdio }).unref());`,
  );
  const runner = `import { runTestFiles } from ${JSON.stringify(import.meta.resolve("../../../../scripts/lib/run-test-files.ts"))};
console.log((await runTestFiles([${JSON.stringify(file)}], { limitMs: 50_000 })).passed);`;
  const args = ["--input-type=module", "--eval", runner];
  const { status, stdout } = spawnSync(process.execPath, args, { encoding: "utf8", timeout: 50_000 });
  assert.deepEqual([status, stdout], [0, "1\n"]);
});

test("reports each test, and a failure outside of tests", { timeout: 60_000 }, async (t) => {
  const mixed = fileWith(
    t,
    `test.describe("suite", () => {
  test("good", () => undefined);
  test("left out", { skip: "no need" }, () => undefined);
  test("bad", () => { throw new Error("broken"); });
});`,
  );
  const limitMs = 50_000;
  const { passed, skipped, failures } = await runTestFiles([mixed], { limitMs });
  assert.deepEqual([passed, skipped, failures.length], [1, ["left out: no need"], 1]);
  assert.match(failures[0] ?? "", /^bad \(.*a\.test\.mjs:5\)\nError: broken/);

  const good = fileWith(t, 'test("good", () => undefined);');
  assert.deepEqual(await runTestFiles([good, good], { limitMs }), { passed: 1, skipped: [], failures: [] });
  const crashes = fileWith(t, 'test("good", () => undefined); nowhere();');
  const crashed = await runTestFiles([crashes], { limitMs });
  assert.match(crashed.failures.join("\n"), /nowhere is not defined/);
  const ends = fileWith(t, 'test("good", () => undefined); process.on("exit", () => { process.exitCode = 7; });');
  assert.match((await runTestFiles([ends], { limitMs })).failures.join("\n"), /^\S+a\.test\.mjs ended with 7/);
});

const UNCAUGHT = {
  exception: "setImmediate(() => { throw new Error('lost'); })",
  rejection: "Promise.reject(new Error('lost'))",
};

for (const [what, error] of Object.entries(UNCAUGHT)) {
  test(`an uncaught ${what} fails its test, or the file if it comes from untracked work`, async (t) => {
    const head = `import { setTimeout as sleep } from "node:timers/promises";
import { untracked } from ${JSON.stringify(import.meta.resolve("../../../../scripts/lib/error-tracking.ts"))};
const work = async () => { void ${error}; await new Promise(setImmediate); await sleep(100); };
`;
    const tracked = fileWith(t, `${head}test("first", () => untracked(() => sleep(10)));\ntest("bad", work);`);
    const named = await runTestFiles([tracked], { limitMs: 50_000 });
    assert.deepEqual([named.passed, named.failures.length], [1, 1]);
    assert.match(named.failures[0] ?? "", /^bad \(.*a\.test\.mjs:6\)\nError: lost/);

    const untracked = fileWith(t, `${head}test("simulates", () => untracked(work));`);
    const { passed, failures } = await runTestFiles([untracked], { limitMs: 50_000 });
    assert.deepEqual([passed, failures.length], [1, 1]);
    assert.match(failures[0] ?? "", /a\.test\.mjs ended with 1\nError: lost\n {4}at /);
  });
}

test("untracked work skips the async hook, even if several files share a process", { timeout: 60_000 }, async (t) => {
  const text = `import assert from "node:assert/strict";
import { untracked } from ${JSON.stringify(import.meta.resolve("../../../../scripts/lib/error-tracking.ts"))};
// An async hook adds properties to each promise.
const isTracked = () => new Promise(setImmediate).then(() => Reflect.ownKeys(Promise.resolve()).length > 0);
test("hook", async () => assert.deepEqual([await isTracked(), await untracked(isTracked)], [true, false]));`;
  const results = await runTestFiles([fileWith(t, text), fileWith(t, text)], { limitMs: 50_000 });
  assert.deepEqual(results, { passed: 2, skipped: [], failures: [] });
});

test("a file that can't be loaded fails the files that share its process", { timeout: 60_000 }, async (t) => {
  const good = fileWith(t, 'test("good", () => undefined);');
  for (const broken of ["nowhere();", 'import "./nowhere.mjs";']) {
    const { failures } = await runTestFiles([good, fileWith(t, broken)], { limitMs: 50_000 });
    assert.match(failures.join("\n"), /nowhere/);
  }
});

test("lowers the priority of a test's process and of its session on request", { timeout: 60_000 }, async (t) => {
  const file = fileWith(
    t,
    `import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { getPriority } from "node:os";
test("nice", () => {
  assert.equal(getPriority(), 10);
  const canSet = process.getuid() === 0 && existsSync("/proc/self/autogroup");
  if (canSet) assert.match(readFileSync("/proc/self/autogroup", "utf8"), / nice 10$/m);
});`,
  );
  const { passed, failures } = await runTestFiles([file], { limitMs: 50_000, lowPriority: true });
  assert.deepEqual([passed, failures], [1, []]);
});
